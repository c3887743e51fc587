import Cryptography
import MailValues
import MessageFormat
import TestSupport
import Testing

@testable import MailAuthentication

@Suite("ARC sealing")
struct ARCSealerTests {
    private static let key = SigningKey.generate(.ed25519)

    /// One hop, which appends a line. Returns why it did not seal.
    @discardableResult
    private func pass(
        _ scene: inout Scene, as domain: String = "a.test", prepending field: String = ""
    ) async -> String? {
        let (key, now) = (
            DKIMSigningKey(domain: domain, selector: "arc", key: Self.key), Timestamp(seconds: 9)
        )
        scene.publish(key.recordName, [key.record])
        let zone = scene.zone
        let sealer = await ARCSealer(
            validating: MessageContent([Array(scene.text.utf8)]), resolver: ZoneResolver { $0 = zone },
            now: now)
        scene.text = field + scene.text + "footer\r\n"
        let changed = MessageContent([Array(scene.text.utf8)])
        if let obstacle = sealer.obstacle(in: changed) { return obstacle }
        let results = AddedField("Authentication-Results", "mx;\nspf=pass;\narc=pass")
        let fields = await sealer.fields(for: changed, results: results, key: key, now: now) ?? []
        scene.text = String(decoding: fields.flatMap(\.octets), as: UTF8.self) + scene.text
        return nil
    }

    @Test("the seal covers the changed message, and continues a stranger's chain", arguments: [0, 2])
    func chain(earlier: Int) async {
        var scene = Scene()
        scene.sign()
        for _ in 0..<earlier { await pass(&scene, as: "b.test") }
        await pass(&scene)
        let results = "mx; spf=pass; arc=\(earlier == 0 ? "none" : "pass")"
        #expect(await scene.check().arc == .valid(sealer: "a.test", results: results))
        #expect(
            scene.text.hasPrefix("ARC-Seal: i=\(earlier + 1);") && scene.text.contains(":dkim-signature:"))
    }

    @Test("a broken chain is sealed with cv=fail, and only once", arguments: [false, true])
    func broken(byDNS: Bool) async {
        var scene = Scene()
        await pass(&scene, as: "b.test")
        if byDNS { scene.fail("arc._domainkey.b.test") } else { scene.text += "more\r\n" }
        await pass(&scene)
        #expect(scene.text.hasPrefix("ARC-Seal: i=2; a=ed25519-sha256; cv=fail;"))
        #expect(await pass(&scene) == "an earlier seal has cv=fail")
    }

    @Test(
        "these messages get no seal",
        arguments: [
            ("ARC-Seal: i=50\r\nFrom: a@a.test", "", "50 ARC sets"), ("To: a", "", "no From"),
            ("From: a@a.test", "ARC-Seal: i=1\r\n", "a milter"),
        ])
    func obstacles(header: String, added: String, reason: String) async {
        var scene = Scene()
        scene.text = header + "\r\n\r\n"
        #expect(await pass(&scene, prepending: added)?.contains(reason) == true)
    }
}
