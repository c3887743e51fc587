import MailValues
import Telemetry
import Testing

@testable import Figures

@Suite("What an event counts")
struct CountedEventTests {
    private func line(
        _ kind: EventKind, to: [String] = ["a@b.example"], _ fields: KeyValuePairs<StaticString, Event.Value>
    ) -> [UInt8] {
        Event(
            kind, at: Timestamp(seconds: 1_800_000_000),
            fields: [("rcpt_to", .list(to))] + fields.map { ($0, $1) }
        ).encoded()
    }

    private func counted(_ line: [UInt8]) throws -> CountedEvent {
        var providers = Providers { $0.hasSuffix(".google.com") ? "google" : nil }
        return try #require(CountedEvent(line, providers: &providers))
    }

    @Test("a delivery counts each recipient, from the sender's start time, under the label as it was written")
    func delivery() throws {
        let label = #"März "sale" \ 1"#
        let event = try counted(
            line(
                .delivery, to: ["a@b.example", "c@b.example"],
                [
                    "host": .text("ALT1.aspmx.l.google.com"), "source_pool": .text("news"),
                    "source": .text("192.0.2.1"),
                    "reply": .text("250 ok"), "age_ms": .number(3_610_000),
                    "scheduled_ms": .number(3_600_000), "mailing": .text(label),
                ]))
        #expect(event.row == Row(mailing: label, provider: "google", pool: "news", address: "192.0.2.1"))
        #expect(event.counts == Counts(sent: 2, afterMilliseconds: 10_000))
    }

    @Test("mail to our own servers does not count")
    func incoming() {
        #expect(!CountedEvent.isAttempt(line(.delivery, ["host": .text("mail.own.example")])))
        #expect(CountedEvent.isAttempt(line(.expiration, ["source_pool": .text("default")])))
    }

    @Test(
        "a reply loses its addresses and ids",
        arguments: [
            ("550 5.1.1 <a@b.example>: no such user", "550 5.1.1 * no such user"),
            (
                "421 4.7.28 [192.0.2.1 15] Slow down d9443c01a-si1.45 - gsmtp",
                "421 4.7.28 * Slow down * - gsmtp"
            ),
            ("550 a@b.example unknown", "550 * unknown"), ("smtp; gone", "smtp; gone"), ("", ""),
        ])
    func replies(reply: String, general: String) throws {
        #expect(try counted(line(.bounce, ["reply": .text(reply)])).row.reply == general)
    }

    @Test(
        "only a bounce for an address that does not exist is invalid",
        arguments: [("invalid-recipient", 1), ("spam-block", 0)])
    func invalid(name: String, count: Int) throws {
        for kind in [EventKind.bounce, .asyncBounce] {
            #expect(try counted(line(kind, ["class": .text(name)])).counts[.invalid] == count)
        }
    }

    @Test("only a verified complaint counts, and naming other recipients does not make it a new one")
    func complaints() {
        func identity(
            _ type: String = "abuse", to: String = "a@b.example", verified: Bool = true, sole: Bool = false
        ) -> String? {
            CountedEvent.identity(
                ofReport: line(
                    .feedback, to: [to],
                    [
                        "feedback_type": .text(type), "verified": .flag(verified),
                        "recipient_verified": .flag(sole),
                    ]))
        }
        #expect(identity(verified: false) == nil && identity("not-spam") == nil)
        #expect(identity() != nil && identity() == identity(to: "c@b.example"))
        #expect(identity(sole: true) != identity(to: "c@b.example", sole: true))
    }

    @Test("a provider has its configured name, or that of its domain")
    func providers() {
        let names = [".yahoodns.net": "Verizon", ".outlook.com": "microsoft", ".google.com": "google"]
        var providers = Providers { host in names.first { host.hasSuffix($0.key) }?.value }
        let cases: [(String?, String, String)] = [
            ("shop-example.mail.protection.outlook.com", "shop.example", "microsoft"),
            (nil, "shop.example", "microsoft"),
            (nil, "yahoo.com", "verizon"), (nil, "gmail.com", "google"),
            ("mx1.hoster.co.uk", "a.example", "hoster.co.uk"),
            ("google", "b.example", Row.other), ("notgoogle.com", "c.example", "notgoogle.com"),
        ]
        for (host, domain, name) in cases { #expect(providers.name(host: host, domain: domain) == name) }
    }

    @Test("metrics name only the providers and pools of a limited set")
    func metrics() throws {
        let registry = MetricRegistry()
        let metrics = ProviderMetrics(registry)
        var event = try counted(line(.delivery, ["host": .text("mx.google.com"), "age_ms": .number(2000)]))
        for number in 0..<ProviderMetrics.pairsMost + 10 {
            event.row.pool = "p\(number)"
            metrics.add(event)
        }
        event.row.provider = "stranger.example"
        metrics.add(event)
        let page = registry.page().split(separator: "\n")
        #expect(
            page.contains(
                #"chappe_provider_recipients_total{provider="google",pool="other",result="sent"} 10"#))
        #expect(
            page.contains(#"chappe_provider_delivery_seconds_bucket{provider="google",pool="p1",le="5"} 1"#))
        #expect(page.contains(#"chappe_provider_delivery_seconds_count{provider="other",pool="other"} 1"#))
    }
}
