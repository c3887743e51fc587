import DNSRecords
import Testing

@testable import MailAuthentication

@Suite("DKIM")
struct DKIMTests {
    private static let tags = "v=1; d=a.test; s=s; h=from"
    private static func unknownTags(_ count: Int) -> String { (1...count).map { "; x\($0)=" }.joined() }

    private func expect(_ scene: Scene, _ expected: [Outcome.Status]) async {
        let outcomes = await scene.check().dkim.map(\.outcome)
        #expect(outcomes.map(\.status) == expected, "\(outcomes) for \(scene.text)")
    }

    static let signatures: [(Outcome.Status, [String])] = [
        (
            .pass,
            [
                tags, "v = 1;\r\n d=A.test; s=s; h=From : from : absent",
                "\(tags); i=x@sub.a.test; q=dns/txt",
                "\(tags); c=simple/relaxed; l=6", "\(tags); x=700", tags + unknownTags(TagList.tagsMost - 7),
            ]
        ),
        (
            .neutral,
            [
                "v=1; d=\(times(DNSName.tagOctetsLongest, "ü")); s=s; h=from", "v=2; d=a.test; s=s; h=from",
                "v=1; s=s; h=from", "v=1; d=a.test; h=from",
                "v=1; d=a.test; s=s",
                "\(tags); d=a.test", "\(tags);", "\(tags); i=@nota.test", "\(tags); c=",
                "\(tags); c=simple/x",
                "\(tags); l=-1", "\(tags); q=http", "\(tags); t=2000; x=2000",
                tags + unknownTags(TagList.tagsMost - 6),
            ]
        ),
        (.fail, ["\(tags); l=5", "\(tags); l=7", "\(tags); l=\(times(76, "9"))", "\(tags):subject"]),
        (.policy, ["\(tags); x=699"]),
        (.permerror, ["v=1; d=a.test; s=s; h=subject", "v=1; d=a.test; s=gone; h=from"]),
        (.temperror, ["v=1; d=a.test; s=down; h=from"]),
    ]

    @Test("the tags of a signature are checked", arguments: signatures)
    func signature(status: Outcome.Status, samples: [String]) async {
        for tags in samples {
            var scene = Scene()
            scene.fail("down._domainkey.a.test")
            scene.sign(tags)
            await expect(scene, [status])
        }
    }

    static let keys: [([String], Outcome.Status)] = [
        (["v=DKIM1; h=sha1:sha256; s=email; t=y; KEY;"], .pass), (["x", "x", "KEY"], .pass),
        (["x", "x", "x", "KEY"], .permerror), (["KEY; v=DKIM1"], .permerror), (["KEY; h=sha1"], .permerror),
        (["KEY; s=web"], .permerror), (["KEY; t=s"], .permerror), (["k=ed25519; p="], .permerror),
        (["k=ed25519; p=AAAA"], .permerror), ([Example.rsaKey], .permerror), ([Example.ed25519Key], .fail),
    ]

    @Test("a key is used only as its record allows", arguments: keys)
    func key(records: [String], status: Outcome.Status) async {
        var scene = Scene()
        scene.publish("s._domainkey.a.test", records.map { $0.replacing("KEY", with: Scene.keyRecord) })
        scene.sign("\(Self.tags); i=@sub.a.test")
        await expect(scene, [status])
    }

    static let changes: [(String, String, [Outcome.Status])] = [
        ("Hi.", "Hi.", [.pass, .pass]), ("Subject: Is", "SUBJECT :\r\n\tIs", [.pass, .pass]),
        ("To:", "To: earlier\r\nTo:", [.pass, .pass]), ("Date:", "To: later\r\nDate:", [.fail, .fail]),
        ("From:", "From: x@a.test\r\nFrom:", [.fail, .fail]), ("lost", "won", [.fail, .fail]),
        ("rsa-sha256", "rsa-sha1", [.pass, .policy]), ("s=test", "s=short", [.pass, .policy]),
    ]

    @Test("the example of RFC 8463 passes unless its signed parts change", arguments: changes)
    func example(old: String, new: String, expected: [Outcome.Status]) async {
        var scene = Example.scene
        scene.text.replace(old, with: new)
        await expect(scene, expected)
    }

    @Test("a second From field that is not signed prevents a pass")
    func secondAuthor() async {
        var scene = Scene()
        scene.text = "From: boss@a.test\r\n" + scene.text
        scene.sign()
        await expect(scene, [.policy])
    }

    @Test("only the first ten signatures are verified", arguments: [0, 1, 5])
    func many(extra: Int) async {
        var scene = Scene()
        for _ in 0..<(DKIMCheck.signaturesMost + extra) { scene.sign() }
        await expect(scene, Array(repeating: .pass, count: 10) + (extra > 0 ? [.policy] : []))
    }

    @Test("text after the signed length is reported, and an unreadable body is not a failure")
    func laterPieces() async {
        var scene = Scene()
        scene.sign("\(Self.tags); l=6")
        let start = [Array(scene.text.utf8)]
        let longer = await scene.check(
            MessageContent(start, laterPieces: 0..<2) { _ in Array("ad\r\n".utf8) })
        #expect(longer.dkim[0].outcome == Outcome(.policy, "the last 8 bytes of the body are not signed"))
        let lost = await scene.check(
            MessageContent(start, laterPieces: 0..<1) { _ in throw CancellationError() })
        #expect(lost.dkim[0].outcome.status == .temperror)
    }
}
