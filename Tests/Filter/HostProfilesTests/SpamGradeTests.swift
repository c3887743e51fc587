import FilterValues
import HostProfiles
import Testing

struct SpamGradeTests {
    /// The model has the rest of the score. `over` is the score's distance from the threshold.
    static let cases: [(over: Double, findings: [Finding], grade: SpamGrade)] = [
        (0.2, [], .none),
        (1.7, [finding("file.page", 1.5)], .none),
        (2.2, [finding("file.encrypted-archive", 2, "file.packing")], .none),
        (5, [finding("header.bare", 2.5, "header-form"), finding("helo.localhost", 2, "helo")], .none),
        (9, [finding("learned.spam", 10, "learned")], .none),
        (1, [finding("subject.discount", 1.5), finding("link.shows-other", 0.6)], .none),
        (-0.1, [finding("offer.pills", 3.5)], .none),
        (1, [finding("phish.pressure", 2, "phishing"), finding("phish.document", 2, "phishing")], .doubtful),
        (1, [finding("phish.pressure", 2), finding("link.wordpress", 2.5)], .clear),
        (0, [finding("offer.pills", 3.5)], .clear),
        (0, [Finding("offer.pills", weight: 3.5, evidence: "", isWatched: true)], .none),
    ]

    static func finding(_ name: String, _ weight: Double, _ cause: String? = nil) -> Finding {
        Finding(name, weight: weight, evidence: "", cause: cause)
    }

    @Test(
        "the form of a message and a model just over the threshold show nothing", arguments: cases, [4.0, 7])
    func grade(_ row: (over: Double, findings: [Finding], grade: SpamGrade), threshold: Double) {
        #expect(
            SpamGrade(score: threshold + row.over, findings: row.findings, threshold: threshold) == row.grade)
    }

    @Test(
        "the model alone counts far above the threshold",
        arguments: [
            (7.4, true, SpamGrade.none), (7.5, true, .doubtful), (10, false, .doubtful), (10, true, .clear),
        ])
    func model(score: Double, isStopped: Bool, grade: SpamGrade) {
        #expect(
            SpamGrade(
                score: score, findings: [Self.finding("model.content", score)], threshold: 5,
                isStopped: isStopped) == grade)
    }
}
