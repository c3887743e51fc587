import MailValues
import MessageFormat
import SMTPProtocol
import Testing

@testable import Intake

private final class FixedHandler: BounceHandler {
    let name = "the bounce reader"
    let isOn = true
    let dropsSuppressed = false

    func countSuppressed(_ count: Int) {}
    func owns(_ recipient: Mailbox) -> Bool { false }
    func judge(_ message: ReceivedMessage) async -> Judgement { Judgement() }

    func refusal(of recipient: Mailbox, sender: ReversePath, tenant: String?) -> Reply? {
        recipient.localPart == "dead" ? Reply(550, nil, "suppressed") : nil
    }

    func fields(
        for id: QueueID, sender: ReversePath, tenant: String?, soleRecipient: Mailbox?, hidesTargets: Bool,
        signedAuthor: () -> Domain?
    ) -> [AddedField] { [AddedField("X-Bounce-ID", soleRecipient?.localPart ?? "several")] }
}

@Suite("Suppression at intake")
struct BounceHandlerTests {
    @Test("only outgoing mail is checked and gets an id", arguments: [true, false])
    func direction(isOutgoing: Bool) {
        let fixture = IntakeFixture { $0.bounces = FixedHandler() }
        let guest = fixture.guest(from: isOutgoing ? IntakeFixture.inside : IntakeFixture.foreign)
        guest.hello()
        guest.mail()
        #expect(guest.recipient("dead@example.test")?.refusalCode == (isOutgoing ? 550 : nil))
        guest.send("Subject: x\r\n\r\n", to: ["bob@example.test"])
        #expect(fixture.onlyContent?.contains("X-Bounce-ID: bob\r\n") == isOutgoing)
    }
}
