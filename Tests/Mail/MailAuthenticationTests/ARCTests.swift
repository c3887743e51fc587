import MessageFormat
import Testing

@testable import MailAuthentication

@Suite("ARC")
struct ARCTests {
    /// One set for each item of `seals`, oldest first. The fields are written in their relaxed form.
    private func scene(_ seals: [String]) -> Scene {
        var scene = Scene()
        scene.publish("s._domainkey.b.test", [Scene.keyRecord])
        scene.fail("s._domainkey.down.test")
        var sealed = ""
        for (instance, tags) in zip(1..., seals) {
            let results = "arc-authentication-results:i=\(instance); hop\(instance); spf=pass\r\n"
            scene.sign("i=\(instance); d=a.test; s=s; h=from", name: "arc-message-signature")
            sealed += results + scene.text.prefix { $0 != "\r\n" } + "\r\n"
            var seal = "arc-seal:i=\(instance); a=ed25519-sha256; s=s; \(tags); b="
            seal += Scene.signature(sealed + seal) + "\r\n"
            sealed += seal
            scene.text = seal + results + scene.text
        }
        return scene
    }

    private static let first = "d=b.test; cv=none"
    private static let next = "d=a.test; cv=pass"

    static let chains: [([String], ARCResult)] = [
        ([], .notSealed), (["d=a.test; cv=none"], .valid(sealer: "a.test", results: "hop1; spf=pass")),
        (["d=a.test; cv=none", "d=b.test; cv=pass"], .untrusted(sealer: "b.test")),
        ([first] + Array(repeating: next, count: 49), .valid(sealer: "a.test", results: "hop50; spf=pass")),
        (
            [first] + Array(repeating: next, count: 50),
            .notValid(Outcome(.fail, "there are more than 50 ARC sets"))
        ),
        ([next], .notValid(Outcome(.fail, "seal 1 does not confirm the chain before it"))),
        (
            [first, "d=a.test; cv=fail"],
            .notValid(Outcome(.fail, "seal 2 does not confirm the chain before it"))
        ),
        (
            ["\(first); h=from", next],
            .notValid(Outcome(.fail, "the signature's h tag is missing or invalid"))
        ),
        (["d=c.test; cv=none", next], .notValid(Outcome(.fail, "there is no key at s._domainkey.c.test"))),
    ]

    @Test("a chain counts if all seals are valid and the newest is trusted", arguments: chains)
    func chain(seals: [String], expected: ARCResult) async {
        #expect(await scene(seals).check().arc == expected)
    }

    static let changes: [(String, String, String)] = [
        ("body", "spam", "the body"), ("x@a.test", "y@a.test", "a signed header"),
        ("hop1", "hop9", "a signed header"),
        ("i=1;", "i=2;", "an ARC set is missing"), ("results:i=2", "x:", "an ARC set is incomplete"),
        ("h=from", "h=from:arc-seal", "the signature's h"),
    ]

    @Test("a change after sealing breaks the chain", arguments: changes)
    func change(old: String, new: String, reason: String) async {
        var scene = scene([Self.first, Self.next])
        scene.text.replace(old, with: new)
        let line = await scene.check().lines.last ?? ""
        #expect(line.hasPrefix("arc=fail (\(reason)"))
    }

    @Test("a DNS error is temperror in the result and fail in the header")
    func dnsError() async {
        let results = await scene(["d=down.test; cv=none", Self.next]).check()
        #expect(results.lines[4].hasPrefix("arc=temperror"))
        #expect(results.field(serviceID: "mx").octets[...].text.contains("arc=fail"))
    }
}
