import MailValues
import MessageFormat
import TestSupport
import Testing

@testable import MailAuthentication

@Suite("Authentication-Results")
struct AuthenticationResultsTests {
    @Test("the field lists each result, and text from the sender cannot add one")
    func field() async {
        var scene = Example.scene
        scene.client = "2001:db8::1"
        scene.publish("a.test", ["v=spf1 \";\r\nspf=pass"])
        scene.publish("_dmarc.example.com", ["v=DMARC1; p=reject"])
        let expected = """
            Authentication-Results: mx.test;
             iprev=permerror reason="the client has no PTR record"
             policy.iprev="2001:db8::1";
             spf=permerror reason="the SPF record of a.test has an invalid term: ????spf?pass"
             smtp.mailfrom=a.test;
             dkim=pass header.d=football.example.com header.s=brisbane header.b="/gCrinpc";
             dkim=pass header.d=football.example.com header.s=test header.b=F45dVWDf;
             dmarc=pass header.from=football.example.com policy.dmarc=reject

            """
        let field = await scene.check().field(serviceID: "mx.test").octets[...].text
        #expect(field == expected.replacing("\n", with: "\r\n"))
    }

    @Test("a reason has a maximum length")
    func longReason() {
        #expect(Outcome(.fail, times(999, "x")).reason.count == Outcome.reasonOctetsLongest)
    }

    static let names: [([String], Outcome.Status)] = [
        ([], .permerror), (["x.test"], .fail), (["down.test", "x.test"], .temperror),
        (["down.test", "a.test"], .pass),
        (Array(repeating: "x.test", count: 9) + ["a.test"], .pass),
        (Array(repeating: "x.test", count: 10) + ["a.test"], .fail),
    ]

    @Test("iprev passes if one of the first ten names resolves to the client", arguments: names)
    func iprev(names: [String], status: Outcome.Status) async {
        var scene = Scene()
        let client = IPAddress(scene.client)!
        scene.zone.names[client] = names
        scene.zone.addresses["a.test"] = [client]
        #expect(await scene.check().iprev.status == status)
    }

    @Test("a forger's slow SPF domain does not hide the DMARC failure")
    func deadline() async {
        var scene = Scene()
        scene.sender = "x@down.test"
        scene.publish("_dmarc.a.test", ["v=DMARC1; p=reject"])
        let (names, asked) = AsyncStream<String>.makeStream()
        let task = Task { [scene] in
            await scene.check { name in
                asked.yield(name)
                while name == "down.test" && !Task.isCancelled { await Task.yield() }
            }
        }
        _ = await names.contains("_dmarc.test")
        task.cancel()
        let results = await task.value
        #expect(results.spf.outcome == Outcome(.temperror, "the DNS lookup of down.test timed out"))
        #expect(results.dmarc.outcome.status == .fail)
    }
}
