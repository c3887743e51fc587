import MailValues
import QueueEngine
import RoutingPolicy
import SMTPProtocol
import TestSupport
import Testing

@testable import Intake

@Suite("TLS-Required, VERP and SRS at acceptance")
struct SenderDemandTests {
    @Test(
        "only `TLS-Required: No` waives the recipient's policy",
        arguments: [
            ("tls-required:\r\n NO ", TLSRequirement.waived), ("TLS-Required: Not", .standard),
            ("Content-Base: No", .standard),
        ])
    func waiver(field: String, requirement: TLSRequirement) {
        let fixture = IntakeFixture()
        let guest = fixture.guest()
        guest.hello()
        guest.send("\(field)\r\n\r\nHi\r\n", from: "a@example.test", to: ["b@example.net"])
        #expect(fixture.feed.arrived.map(\.tls) == [requirement])
    }

    @Test("a listed sender gets VERP only from a client that may relay", arguments: [true, false])
    func verp(isInside: Bool) {
        let fixture = IntakeFixture { $0.verpSenders = ["list@example.test"] }
        let guest = fixture.guest(from: isInside ? IntakeFixture.inside : IntakeFixture.foreign)
        guest.hello()
        guest.send("\r\nHi\r\n", from: "List@example.test", to: ["b@example.test"])
        #expect(fixture.feed.arrived.map(\.verp) == [isInside ? .standard : nil])
    }

    @Test("a stranger reaches a foreign address only through an SRS address that the node made")
    func srs() {
        let srs = SenderRewriting(domain: Domain("srs.example"), secrets: [[1]])
        let fixture = IntakeFixture { $0.senderRewriting = srs }
        let anna = Mailbox(localPart: "anna", domain: Domain("example.net"))
        let valid = srs.rewritten(anna, now: fixture.clock.now).description
        let old = srs.rewritten(anna, now: fixture.clock.now - .seconds(30 * 86_400)).description
        let guest = fixture.guest(from: IntakeFixture.foreign)
        guest.hello()
        _ = guest.mail("a@example.com")
        for address in [valid.replacing("=anna@", with: "=bob@"), old, "x@srs.example"] {
            #expect(guest.recipient(address)?.refusalCode.map { $0 >= 500 } == true)
        }
        let bouncer = fixture.guest(from: IntakeFixture.foreign)
        bouncer.hello()
        bouncer.send("\r\nHi\r\n", from: "a@example.com", to: [valid, "abuse@srs.example"])
        #expect(
            fixture.feed.arrived.flatMap(\.recipients).map(\.mailbox) == [anna, IntakeFixture.postmaster])
    }
}
