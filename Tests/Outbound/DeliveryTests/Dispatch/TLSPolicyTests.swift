import DNSRecords
import MailValues
import QueueEngine
import RoutingPolicy
import SMTPProtocol
import TestSupport
import Testing
import TransportSecurity

@testable import Delivery

@Suite("Delivery under a TLS policy")
struct TLSPolicyTests {
    private static let expired = DialError.certificateRefused(.expired, detail: "certificate has expired")

    /// `error` meets each connection that verifies the host of `single.example`.
    private func fixture(
        _ policies: FixedPolicies, error: DialError?, offersRequireTLS: Bool = false
    ) -> DeliveryFixture {
        let dialer = ScriptedDialer(greeting: { target throws(DialError) in
            if let error, target.tls.authenticatesHost { throw error }
            var peer = PeerCapabilities.everything
            peer.requireTLS = offersRequireTLS
            return peer
        })
        return DeliveryFixture(dialer: dialer, policies: policies) {
            $0.security.reportSender = mailbox("tls@ours.example")
        }
    }

    @Test("under an enforced policy mail waits, while mail that waives TLS passes it and is not reported")
    func enforced() async {
        let policies = FixedPolicies(mode: "enforce")
        let fixture = fixture(policies, error: Self.expired)
        await fixture.run {
            let id = fixture.accept(to: ["a@single.example"])
            await fixture.until { $0.envelopes[id]?.recipients[0].progress.attempts == 1 }
            let reply = fixture.store.contents.envelopes[id]?.recipients[0].progress.lastReply
            #expect(reply?.description == "451 4.7.5 MTA-STS check failed: certificate has expired")
            let waiving = fixture.accept(to: ["b@single.example"]) { $0.tls = .waived }
            await fixture.until { $0.removed == [waiving] }
        }
        #expect(fixture.dialer.dials.map(\.tls) == [.verify(names: ["mx.single.example"]), .may])
        #expect(policies.counted == ["single.example sts certificate-expired"])
    }

    @Test("in testing mode a failure is reported once per connection, and the mail is delivered")
    func testing() async {
        let policies = FixedPolicies(mode: "testing")
        let fixture = fixture(policies, error: Self.expired)
        await fixture.run {
            for _ in 0..<2 {
                let id = fixture.accept(to: ["a@single.example"])
                await fixture.until { $0.removed.contains(id) }
                await fixture.untilIdleConnection()
            }
        }
        #expect(policies.counted == ["single.example sts certificate-expired"])
        #expect(!fixture.events.lines.contains { $0.contains("tls_policy") })
    }

    @Test(
        "REQUIRETLS mail bounces without its content if no host qualifies",
        arguments: [(nil, "5.7.30"), (expired, "5.7.10"), (.tlsNotOffered, "5.7.10")]
            as [(DialError?, String)])
    func bounces(error: DialError?, status: String) async {
        let fixture = fixture(FixedPolicies(mode: "enforce"), error: error)
        await fixture.run {
            fixture.accept(to: ["a@single.example"], content: "Subject: secret\r\n\r\nsecret\r\n") {
                ($0.tls, $0.dsnReturn) = (.required, .full)
            }
            await fixture.until { $0.removed.count == 2 }
        }
        let texts = fixture.dialer.deliveries.map { String(decoding: $0.content, as: UTF8.self) }
        #expect(texts.count == 1 && texts[0].contains("Status: \(status)") && !texts[0].contains("secret"))
    }

    @Test("REQUIRETLS mail waits after an interrupted handshake")
    func waits() async {
        let fixture = fixture(FixedPolicies(mode: "enforce"), error: .tlsFailed(detail: "reset"))
        await fixture.run {
            let id = fixture.accept(to: ["a@single.example"]) { $0.tls = .required }
            await fixture.until { $0.envelopes[id]?.recipients[0].progress.attempts != 0 }
            #expect(fixture.store.contents.envelopes[id]?.recipients[0].progress.state == .waiting)
        }
        #expect(fixture.dialer.dials.count == 1)
    }

    @Test("REQUIRETLS mail waits if a host was left out that may qualify")
    func leftOut() async {
        let fixture = DeliveryFixture(policies: FixedPolicies(mode: "enforce")) { $0.addressLimit = 1 }
        fixture.resolver.change { zone in
            zone.mx["single.example"]?.append(MXRecord(preference: 20, exchange: "mx2.single.example"))
            zone.addresses["mx2.single.example"] = [address("192.0.2.21")]
        }
        await fixture.run {
            let id = fixture.accept(to: ["a@single.example"]) { $0.tls = .required }
            await fixture.until { $0.envelopes[id]?.recipients[0].progress.attempts != 0 }
            #expect(fixture.store.contents.envelopes[id]?.recipients[0].progress.lastReply?.code == 451)
        }
    }

    @Test(
        "the parameter goes only to an authenticated host, and a bounce is delivered without it",
        arguments: [("a@from.example", "b@single.example", true), (nil, "b@to.example", false)]
            as [(String?, String, Bool)])
    func parameter(sender: String?, recipient: String, isPassed: Bool) async {
        let fixture = fixture(FixedPolicies(mode: "enforce"), error: nil, offersRequireTLS: true)
        await fixture.run {
            let id = fixture.accept(from: sender, to: [recipient]) { $0.tls = .required }
            await fixture.until { $0.removed.contains(id) }
        }
        #expect(fixture.dialer.deliveries.map(\.transaction.requiresTLS) == [isPassed])
    }
}
