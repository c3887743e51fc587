import FilterValues
import MailValues
import MessageAnalysis
import Testing

@testable import SpamModel

@Suite("Lessons and the learned model")
struct LearningTests {
    private static let offer =
        "We ship garden furniture of teak and rattan to your warehouse, order 4711 today"
    private static let minutes = "The committee met on Tuesday and agreed to move the library upstairs"

    private func features(
        _ body: String, from: String = "x@shop.example", fields: String = ""
    ) -> LessonFeatures {
        let view = MessageView(MessageOctets(Array("\(fields)From: \(from)\r\n\r\n\(body)\r\n".utf8)))
        let context = MailContext(receivedAt: Timestamp(seconds: 0))
        return LessonFeatures(MessageFeatures(view, context: context), view)
    }

    private func lesson(_ features: LessonFeatures, isSpam: Bool, score: Double) -> [UInt64: Lesson] {
        [features.identity: Lesson(features, isSpam: isSpam, score: score, by: "ann", subject: "")]
    }

    @Test("a lesson in the first stored form opens, also with a field of a later version")
    func storedForm() throws {
        let octets: [UInt8] = [
            0x0A, 0x06, 0x01, 0x02, 0x03, 0xFF, 0xFF, 0xFE, 0x0A, 0x00, 0x0A, 0x03, 0x00, 0x00, 0x07, 0x0A,
            0x00, 0x0A, 0x00, 0x0A, 0x03, 0x00, 0x00, 0x08, 0x10, 0x01, 0x1D, 0x00, 0x00, 0x20, 0x40, 0x22,
            0x03, 0x61, 0x6E, 0x6E, 0x2A, 0x02, 0x48, 0x69,
        ]
        let lesson = try #require(Lesson(octets: octets))
        let groups: [[UInt32]] = [[0x010203, 0xFFFFFE], [], [7], [], [], [8]]
        #expect(
            lesson
                == Lesson(LessonFeatures(groups: groups), isSpam: true, score: 2.5, by: "ann", subject: "Hi"))
        #expect(lesson.octets == octets + [0x30, 1] && Lesson(octets: octets + [0x78, 1]) == lesson)
        #expect(
            Lesson(octets: octets + [0x30, 2]) == nil && Lesson(octets: octets + [0x38, 9])?.sender == 9)
        #expect(Lesson(octets: []) == nil && Lesson(octets: Array(octets.dropLast())) == nil)
    }

    @Test("a message keeps the name under which its lesson is stored")
    func storedName() {
        #expect(Lesson.name(features(Self.offer).identity) == "aa6eca84750adb1f")
    }

    @Test("the features of version 1 stay as the releases stored them")
    func releasedFeatures() {
        let fields = "Subject: Re: Gr\u{FC}\u{DF}e, 20% OFF!\r\nContent-Type: text/html; charset=utf-8\r\n"
        let body =
            "<p>\(Self.offer) \u{20AC}5 \u{4E2D}\u{6587} <a href='https://a.example/x?y=1'>caf\u{E9}</a><img src=x>"
        let groups = features(body, from: "Teak Shop <x@shop.example>", fields: fields).groups
        let sums: [UInt32] = groups.map { $0.reduce(0, &+) }
        #expect(sums == [203_223_127, 153_038_297, 57_173_192, 19_926_197, 75_871_440, 26_233_543])
    }

    @Test("automatic lessons give few points, and never contradict those of people")
    func automatic() {
        let (offer, similar) = (features(Self.offer), features(Self.offer + " please"))
        let trapped = lesson(offer, isSpam: true, score: -900)
        let alone = LearnedModel(taught: [:], answered: [:], automatic: trapped)
        #expect(
            alone.finding(for: similar)?.name == "learned.site" && alone.finding(for: similar)?.weight == 3)
        let own = LearnedModel(
            taught: [:], answered: [:], automatic: lesson(offer, isSpam: false, score: 900))
        #expect(
            own.finding(for: similar)?.weight == -3
                && own.finding(for: similar, automaticWithin: 0...3) == nil)
        let taught = lesson(features(Self.offer + " please now"), isSpam: false, score: 5)
        #expect(
            LearnedModel(taught: taught, answered: [:], automatic: trapped).finding(for: similar)
                == LearnedModel(taught: taught, answered: [:]).finding(for: similar))
    }

    @Test("added header fields and other digits give the same lesson; another author or link does not")
    func identity() {
        let identity = features(Self.offer).identity
        #expect(features(Self.offer, fields: "Received: by mx\r\nX-Spam-Flag: YES\r\n").identity == identity)
        #expect(features(Self.offer.replacing("4711", with: "1234")).identity == identity)
        #expect(features(Self.offer, from: "y@shop.example").identity != identity)
        #expect(features("https://a.example/").identity != features("https://b.example/").identity)
    }

    @Test("texts, scores and keys of a lesson are bounded")
    func limits() throws {
        let keys = [UInt32](repeating: 1, count: LessonFeatures.keysPerGroupMost + 1)
        let long = String(repeating: "é", count: Lesson.textLongest + 1)
        let features = LessonFeatures(groups: Array(repeating: keys, count: 7))
        let lesson = try #require(
            Lesson(octets: Lesson(features, isSpam: true, score: .nan, by: long, subject: long).octets))
        #expect(lesson.features.groups == Array(repeating: Array(keys.dropLast()), count: 6))
        #expect(lesson.score == 0 && lesson.by == long.dropLast() && lesson.subject == lesson.by)
    }

    @Test("similar mail gets bounded points, other mail none, and a person's word overrides an answer")
    func points() throws {
        let (spam, good) = (features(Self.offer), features(Self.minutes, from: "carla@club.example"))
        let model = LearnedModel(
            taught: lesson(spam, isSpam: true, score: -900),
            answered: lesson(spam, isSpam: false, score: 0).merging(lesson(good, isSpam: false, score: 900)) {
                $1
            })
        #expect(model.finding(for: spam)?.name == "learned.spam")
        #expect(model.finding(for: features(Self.offer + " please"))?.weight == 6)
        let answered = try #require(model.finding(for: good))
        #expect(answered.name == "learned.words" && answered.weight == -8)
        #expect(model.finding(for: features("Dinner at eight?", from: "bob@home.example")) == nil)
        #expect(LearnedModel.empty.finding(for: spam) == nil)
    }

    /// A text of 40 words: the first half from 100 words that all mail uses, the rest from 400 words of its topic.
    private func text(_ number: Int, topic: UInt32) -> LessonFeatures {
        let words = (0..<40).map { index -> UInt32 in
            let mixed = UInt32(
                truncatingIfNeeded: (number &* 40 &+ index) &* (number &+ index &+ 7) &* 2_654_435_761 >> 11)
            return index < 20 ? mixed % 100 : 1000 * topic + mixed % 400
        }
        return LessonFeatures(groups: [Set(words).sorted(), [], [], [], [], []])
    }

    private func model(spam: Int, good: Int, spamScore: Double) -> LearnedModel {
        let lessons = (0..<spam + good).flatMap {
            lesson(text($0, topic: $0 < spam ? 1 : 2), isSpam: $0 < spam, score: $0 < spam ? spamScore : -1)
        }
        return LearnedModel(taught: Dictionary(lessons.map { ($0.key, $0.value) }) { $1 }, answered: [:])
    }

    private func points(_ model: LearnedModel, topic: UInt32) -> [Double] {
        (1000..<1020).map { model.finding(for: text($0, topic: topic))?.weight ?? 0 }
    }

    @Test("lessons that were judged correctly also separate new spam from new good mail")
    func usualMail() {
        let model = model(spam: 70, good: 130, spamScore: 12)
        #expect(points(model, topic: 1).allSatisfy { $0 > 1 })
        #expect(points(model, topic: 2).allSatisfy { $0 < -2 })
    }

    @Test("lessons of only one kind give no points for the words that all mail uses", arguments: [0, 200])
    func oneKind(spam: Int) {
        let model = model(spam: spam, good: 200 - spam, spamScore: 0)
        #expect(points(model, topic: 3).allSatisfy { $0 == 0 })
        #expect(points(model, topic: spam > 0 ? 1 : 2).allSatisfy { $0 != 0 })
    }
}
