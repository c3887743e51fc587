import DNSRecords
import MailValues
import TestSupport
import Testing

@testable import MailAuthentication

@Suite("SPF")
struct SPFTests {
    private static func scene(_ terms: String) -> Scene {
        var scene = Scene()
        let client = IPAddress(scene.client)!
        scene.publish("a.test", ["v=spf10 -all", "V=SPF1 \(terms)"])
        for (name, terms) in ["yes.test": "+all", "no.test": "-all", "bad.test": "x", "helo.test": "~all"] {
            scene.publish(name, ["v=spf1 \(terms)"])
        }
        scene.publish("two.test", ["v=spf1", "v=spf1 all"])
        scene.zone.addresses = [
            "mx.a.test": [client], "a.test": [IPAddress("192.0.2.2")!, IPAddress("2001:db8::2")!],
        ]
        scene.zone.names[client] = ["down.test", "forged.test", "mx.a.test"]
        for (name, count) in ["a.test": 1, "ten.test": 10, "eleven.test": 11] {
            scene.zone.mx[name] = (1...count).map {
                MXRecord(preference: UInt16($0), exchange: $0 == count ? "mx.a.test" : "void.test")
            }
        }
        return scene
    }

    static let records: [(Outcome.Status, [String])] = [
        (
            .pass,
            [
                "ALL", "ip4:192.0.2.3 -all", "ip4:0.0.0.0/0", "a/31", "a/24//64", "a:MX.a.test.", "mx", "ptr",
                "exists:a.test", "include:yes.test", "redirect=yes.test", "x-y=%{d}  all ", "all a:down.test",
                "mx:ten.test", times(10, "a ") + "all", times(2, "a:void.test ") + "all",
                "x=\(times(SPFMacroString.octetsLongest, "x")) all",
            ]
        ),
        (
            .fail,
            [
                "a -all", "-include:yes.test", "redirect=no.test", "redirect=yes.test -all",
                "-all exp=down.test",
            ]
        ),
        (.softfail, ["include:no.test ~all"]),
        (
            .neutral,
            [
                "", "?all", "ip6:::/0", "ip6:::ffff:192.0.2.3", "a//0", "ptr:forged.test", "ptr:x.a.test",
                "a:x..test",
            ]
        ),
        (
            .temperror,
            [
                "a:down.test all", "mx:down.test", "exists:down.test", "include:down.test -all",
                "redirect=down.test",
            ]
        ),
        (
            .permerror,
            [
                "all x", "all:a.test", "all/8", "+", "a:", "a:test", "a:a.123", "a:a.-x", "a/33", "a//129",
                "a/024",
                "a/24/24", "ptr/8", "ip4:192.0.2", "ip4:::1", "ip6:192.0.2.3", "ip4:192.0.2.3//32", "include",
                "a\tall", "a:ü.test", "a:%", "a:%{", "a:%{c}", "a:%{d0}", "a:%{d!}", "x=%x", "1x=y", "exp=",
                "exp=a.test exp=a.test", "redirect=no.test redirect=no.test", "include:void.test",
                "redirect=void.test", "include:bad.test", "include:two.test", "include:a.test",
                "redirect=a.test",
                "mx:eleven.test", times(11, "a ") + "all", times(9, "a ") + "a:%{p}",
                "a:void.test mx:void.test exists:void.test all",
                "x=\(times(SPFMacroString.octetsLongest + 1, "x"))",
            ]
        ),
    ]

    @Test("a record gives the result of the standard, also at each limit", arguments: records)
    func record(status: Outcome.Status, records: [String]) async {
        for terms in records {
            let outcome = await Self.scene(terms).check().spf.outcome
            #expect(outcome.status == status, "\(terms): \(outcome)")
        }
    }

    @Test("the records of one check share a limit on their size", arguments: [0, 1])
    func size(excess: Int) async {
        let blanks = SPFCheck.recordOctetsMost - "v=spf1 include:yes.testv=spf1 +all".count + excess
        let outcome = await Self.scene("include:yes.test" + times(blanks, " ")).check().spf.outcome
        #expect(outcome.status == (excess == 0 ? .pass : .permerror))
    }

    static let macros: [(String, String, String)] = [
        ("192.0.2.3", "%{ir}.%{v}._spf.%{d2}", "3.2.0.192.in-addr._spf.a.test"),
        ("192.0.2.3", "%{lr-}.%{l1r-}.%{L}.%{o}", "bad.strong.strong.strong-bad.a.test"),
        ("192.0.2.3", "%{p}.%{h}.%{s1}.%{d99999999999999999999R}", "mx.a.test.helo.test.test.test.a"),
        ("192.0.2.3", times(30, "%{l}.") + "test", times(22, "strong-bad.") + "test"),
        ("2001:db8::cb01", "%{i4}.%{i4r}.%{v}.%{p}", "c.b.0.1.1.0.0.2.ip6.unknown"),
    ]

    @Test("macros expand to the name that is looked up", arguments: macros)
    func macro(client: String, text: String, name: String) async {
        var scene = Self.scene("exists:\(text)")
        scene.client = client
        scene.zone.addresses[name] = [.v4(1)]
        #expect(await scene.check().spf.outcome.status == .pass)
    }

    @Test(
        "a local part may have any ASCII character, and no other",
        arguments: [
            ("anna+news", "%{l}", "anna+news", true), ("SRS0=a=b", "%{s}", "srs0=a=b@a.test", true),
            ("anna+news", "%{L}%_%%", "anna%2bnews %", true), ("j\u{F6}rg", "%{l}", "xn--jrg-sna", false),
            ("j\u{F6}rg", "%{L}", "j%c3%b6rg", false),
        ])
    func localPart(local: String, text: String, label: String, passes: Bool) async {
        var scene = Self.scene("exists:\(text).u.a.test -all")
        scene.sender = "\(local)@a.test"
        scene.zone.addresses["\(label).u.a.test"] = [.v4(1)]
        #expect(await scene.check().spf.outcome.status == (passes ? .pass : .fail))
    }

    @Test("an include that needs a local part which is not ASCII is skipped")
    func includeOfLocalPart() async {
        var scene = Self.scene("include:%{l}.u.a.test ~all")
        scene.sender = "j\u{F6}rg@a.test"
        #expect(await scene.check().spf.outcome.status == .softfail)
    }

    static let sessions: [(String, String?, Outcome.Status)] = [
        ("2001:db8::3", "x@a.test", .pass), ("2001:db8::4", "x@a.test", .fail),
        ("2001:db9::1", "x@a.test", .pass),
        ("192.0.2.3", nil, .softfail), ("192.0.2.3", "x@void.test", .absent),
        ("192.0.2.3", "x@[192.0.2.3]", .absent),
        ("192.0.2.3", "x@bücher.test", .neutral), ("unknown", "x@a.test", .temperror),
    ]

    @Test("the session selects the domain and the address family", arguments: sessions)
    func session(client: String, sender: String?, status: Outcome.Status) async {
        var scene = Self.scene("a//127 ip6:2001:db9::/32 -all")
        scene.publish("xn--bcher-kva.test", ["v=spf1"])
        (scene.client, scene.sender) = (client, sender)
        #expect(await scene.check().spf.outcome.status == status)
    }
}
