import AdminProtocol
import ClusterInterface
import ClusterSharing
import FilterPolicy
import FilterValues
import SpamModel
import Testing

@testable import FilterService

@Suite("Learning without being taught")
struct AutomaticLessonTests {
    private static let (ann, carla) = ("ann@example.org", "carla@club.example")
    private static let offer = "We ship garden furniture of teak and rattan to your warehouse, order today"
    private static let trap = Finding("relay.trap", weight: 5, evidence: "")
    private static let virus = Finding("virus.found", weight: 20, evidence: "", hardReason: .virus)
    private static let forged = SenderFinding.forgedOwnDomain.finding("")

    private static func points(_ weight: Double, _ name: String = "rule") -> Finding {
        Finding(name, weight: weight, evidence: "")
    }

    @Test(
        "own mail is learnt if a person wrote it to somebody who exists",
        arguments: [
            ("", carla, "", points(5.15, "model.content"), true),
            ("", "nobody@club.example", "", points(0), false),
            ("", carla, "Auto-Submitted: auto-generated\r\n", points(0), false),
            ("", carla, "Subject: Fwd: Offer\r\n", points(0), false), ("", carla, "", points(3), false),
            ("from-own-mail: false", carla, "", points(0), false),
            ("history: off", carla, "", points(0), true),
        ])
    func ownMail(settings: String, to: String, fields: String, finding: Finding, teaches: Bool) async throws {
        let site = try HistoryScene(settings)
        await site.send(from: Self.carla)
        await site.send(from: Self.ann, to: to, fields, finding: [finding])
        #expect(site.teachers == [])
        site.wait(days: 1)
        await site.send(from: Self.carla)
        #expect(site.teachers == (teaches ? ["sent by ann@example.org"] : []))
    }

    @Test(
        "a sender that is restricted, at once or within the hour, teaches nothing", arguments: [true, false])
    func restricted(atOnce: Bool) async throws {
        let site = try HistoryScene()
        await site.send(from: Self.carla, "Message-ID: <1@club.example>\r\n")
        site.restrict(atOnce)
        await site.send(from: Self.ann, to: Self.carla, atOnce ? "In-Reply-To: <1@club.example>\r\n" : "")
        site.restrict(!atOnce)
        site.wait(days: 1)
        let names = await site.send(from: Self.carla).names
        #expect(site.teachers == [] && names.contains("known.correspondent") != atOnce)
    }

    @Test(
        "spam is learnt from a proof, and never from the score alone",
        arguments: [
            ("", [trap], "trap"), ("", [virus, points(3)], "virus"),
            ("", [forged, points(3)], "forged sender"),
            ("", [virus], nil), ("", [forged], nil), ("", [points(99)], nil),
            ("from-proven-spam: false", [trap], nil),
        ] as [(String, [Finding], String?)])
    func spam(settings: String, findings: [Finding], teacher: String?) async throws {
        let site = try HistoryScene(settings)
        await site.send(from: "x@shop.example", finding: findings, isAuthenticated: false)
        #expect(site.teachers == [teacher].compactMap { $0 })
    }

    @Test("automatic lessons give few points, none to a correspondent, and stay undone")
    func effect() async throws {
        let site = try HistoryScene()
        await site.send(from: Self.ann, to: Self.carla)
        await site.send(from: "x@shop.example", text: Self.offer, finding: [Self.trap])
        await site.filter.learning.train()
        #expect(await site.send(from: "y@other.example", text: Self.offer).sheet.score == 3)
        #expect(await site.send(from: Self.carla, text: Self.offer).names.contains("learned.site") == false)
        _ = try await site.filter.learn(LearnRequest(.undo, by: "trap"), by: "root") { _, _ in nil }
        await site.send(from: "x@shop.example", text: Self.offer, finding: [Self.trap])
        #expect(site.teachers == [] && site.filter.learning.model == .empty)
    }

    @Test(
        "one network, and all networks together, add a bounded number of lessons a day, apart from those of people"
    )
    func limits() async throws {
        let (site, most) = (try HistoryScene(), AutomaticTeacher.lessonsPerDay)
        for number in 0...most.each { await site.send(from: "x\(number)@a.example", finding: [Self.trap]) }
        #expect(site.teachers.count == most.each)
        for number in 0...most.total {
            await site.send(from: "x\(number)@b.example", finding: [Self.trap], client: "10.0.\(number).1")
        }
        #expect(site.teachers.count == most.total && site.filter.learning.taught?.count == 0)
    }

    @Test("a lesson of a later version is reported and kept")
    func laterVersion() async throws {
        let site = try HistoryScene()
        site.filter.learning.taught?.set([0x30, 2], for: 1)
        await site.filter.learning.train()
        #expect(site.filter.problems.count == 1 && site.filter.learning.taught?[1]?.value == [0x30, 2])
    }
}
