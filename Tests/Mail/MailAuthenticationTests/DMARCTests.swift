import Synchronization
import Testing

@testable import MailAuthentication

@Suite("DMARC")
struct DMARCTests {
    /// The author domain, the domain for which SPF passes, the records by domain, and the status with the policy.
    static let cases: [(String, String, [String: String], String)] = [
        ("a.test", "a.test", [:], "none"),
        ("A.test", "a.test", ["a.test": "p=Reject; junk; pct=0"], "pass reject"),
        ("a.test", "nota.test", ["a.test": "p=reject; sp=none"], "fail reject"),
        ("a.test", "b.test", ["a.test": "p=reject; t=y"], "fail quarantine"),
        ("a.test", "b.test", ["a.test": "p=quarantine; t=y"], "fail none"),
        ("a.test", "b.test", ["a.test": "p=x"], "permerror"),
        ("a.test", "b.test", ["a.test": "p=reject; sp=x; rua=mailto:r@a.test"], "fail none"),
        ("a.test", "b.test", ["a.test": "p=reject|p=none"], "none"),
        ("a.test", "x.a.test", ["a.test": "p=none; aspf=s"], "fail none"),
        ("y.a.test", "x.a.test", ["a.test": "p=none; sp=reject; adkim=s"], "pass reject"),
        ("y.a.test", "b.test", ["a.test": "p=none; sp=quarantine; np=reject"], "fail reject"),
        ("y.a.test", "y.a.test", ["a.test": "p=none; sp=quarantine; np=reject"], "pass quarantine"),
        ("y.x.a.test", "a.test", ["a.test": "p=reject", "x.a.test": "p=none"], "pass reject"),
        ("y.x.a.test", "a.test", ["a.test": "p=reject", "x.a.test": "p=none; psd=n"], "fail none"),
        ("a.test", "x.a.test", ["a.test": "p=reject", "x.a.test": "p=none; psd=n"], "fail reject"),
        ("a.test", "b.test", ["test": "p=reject; psd=y"], "fail reject"),
        ("y.a.test", "x.a.test", ["test": "p=reject; psd=y", "a.test": "p=none"], "pass none"),
        ("bücher.test", "xn--bcher-kva.test", ["xn--bcher-kva.test": "p=none"], "pass none"),
        ("a.test, y@b.test", "a.test", ["a.test": "p=reject"], "permerror"),
        ("a.test\r\nFrom: y@b.test", "a.test", ["a.test": "p=reject"], "permerror"),
        ("a.test", "a.test", ["a.test": "SERVFAIL"], "temperror"),
        ("a.test", "a.test", ["a.test": "p=reject", "test": "SERVFAIL"], "pass reject"),
        ("a.test", "x.a.test", ["a.test": "p=reject", "x.a.test": "SERVFAIL"], "temperror"),
        ("down.test", "down.test", ["down.test": "p=reject"], "temperror"),
        ("a.test", "down.test", ["a.test": "p=reject", "down.test": "SERVFAIL"], "fail reject"),
    ]

    @Test("the tree walk finds the policy and decides alignment", arguments: cases)
    func policy(author: String, sender: String, records: [String: String], expected: String) async {
        var scene = Scene()
        (scene.text, scene.sender) = ("From: x@\(author)\r\n\r\n", "x@\(sender)")
        scene.publish(sender, ["v=spf1 all"])
        for (domain, text) in records {
            let ignored = ["p=none; v=DMARC1", "v=dmarc1; p=none"]
            scene.publish("_dmarc.\(domain)", ignored + text.split(separator: "|").map { "v=DMARC1; \($0)" })
            if text == "SERVFAIL" { scene.fail("_dmarc.\(domain)") }
        }
        let result = await scene.check().dmarc
        let found = result.outcome.status.rawValue + (result.policy.map { " \($0.rawValue)" } ?? "")
        #expect(found == expected)
    }

    @Test(
        "a subdomain's signature counts if it is valid and alignment is relaxed", arguments: ["r", "s"],
        ["", "x"])
    func signature(mode: String, added: String) async {
        var scene = Scene()
        scene.publish("_dmarc.a.test", ["v=DMARC1; p=reject; adkim=\(mode)"])
        scene.publish("s._domainkey.x.a.test", [Scene.keyRecord])
        scene.sign("v=1; d=x.a.test; s=s; h=from")
        scene.text += added
        let expected: Outcome.Status = mode == "r" && added.isEmpty ? .pass : .fail
        #expect(await scene.check().dmarc.outcome.status == expected)
    }

    @Test("a domain with many labels costs eight lookups")
    func longDomain() async {
        var scene = Scene()
        scene.text = "From: x@\(times(99, "a."))test\r\n\r\n"
        let labelCounts = Mutex<[Int]>([])
        _ = await scene.check { name in
            if name.hasPrefix("_dmarc.") { labelCounts.withLock { $0.append(name.count { $0 == "." }) } }
        }
        let found = labelCounts.withLock { $0 }
        #expect(found == [100, 7, 6, 5, 4, 3, 2, 1])
    }
}
