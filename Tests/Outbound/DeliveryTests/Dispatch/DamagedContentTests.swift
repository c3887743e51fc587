import MailValues
import QueueEngine
import SMTPProtocol
import TestSupport
import Testing

@testable import Delivery

@Suite("Messages that cannot be read from our own disk")
struct DamagedContentTests {
    @Test(
        "such a message is held with the reason, neither tried again nor returned, and goes once it is released"
    )
    func holds() async throws {
        let fixture = DeliveryFixture()
        let envelope = fixture.envelope(to: ["a@single.example"], content: "A: b\r\n\r\n")
        fixture.store.plant(envelope, content: Array("A: b\r\n\r\n".utf8))
        fixture.store.damage(envelope.id)
        await fixture.run {
            fixture.dispatcher.arrived(envelope, content: [])
            await fixture.until { $0.envelopes[envelope.id]?.hold != nil }
            await fixture.idle()
            let held = fixture.store.contents.envelopes[envelope.id]
            #expect(held?.hold?.by == "store" && held?.hold?.reason.contains("000012.blob") == true)
            #expect(held?.recipients[0].progress.state == .waiting)
            #expect(fixture.dispatcher.status.held == 1)
            let dials = fixture.dialer.dials.count
            // Longer than any message is tried for.
            for _ in 0..<30 { await fixture.pass(.seconds(86_400)) }
            #expect(fixture.dialer.dials.count == dials)
            #expect(fixture.dispatcher.status.counters.bounced == 0)
            #expect(fixture.dispatcher.status.counters.unreadable == 1)

            fixture.store.damage(envelope.id, false)
            let order = OperationOrder(.release, by: "operator:0", reason: "restored")
            _ = try? await fixture.dispatcher.carryOut(order, on: .ids([envelope.id]))
            await fixture.until { $0.removed.contains(envelope.id) }
        }
    }

    @Test("a peer without SMTPUTF8 is no reason to return what cannot be read")
    func withholdsFromPreflight() async {
        let fixture = DeliveryFixture()
        let envelope = fixture.envelope(to: ["a@single.example"], content: "A: b\r\n\r\n") {
            $0.smtpUTF8 = true
        }
        fixture.store.plant(envelope, content: Array("A: b\r\n\r\n".utf8))
        fixture.store.damage(envelope.id)
        await fixture.run {
            fixture.dispatcher.arrived(envelope, content: [])
            await fixture.until { $0.envelopes[envelope.id]?.hold != nil }
            await fixture.idle()
        }
        #expect(fixture.dispatcher.status.counters.bounced == 0)
        #expect(fixture.store.contents.envelopes[envelope.id]?.recipients[0].progress.state == .waiting)
    }
}
