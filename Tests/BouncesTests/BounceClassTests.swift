import MailValues
import Testing

@testable import Bounces

@Suite("Classes of bounces")
struct BounceClassTests {
    @Test(
        "a reply has the class of its cause, and a refused sender never counts against the recipient",
        arguments: [
            ("5.1.1", "<a@b.example>: Recipient address rejected: User unknown", "invalid-recipient"),
            ("5.1.1", "<spam@b.example> is not here", "invalid-recipient"),
            ("5.1.10", "RESOLVER.ADR.RecipientNotFound; not found by lookup", "invalid-recipient"),
            ("5.1.10", "The domain accepts no mail", "bad-domain"),
            ("", "No such\nuser here", "invalid-recipient"),
            ("5.2.1", "The account that you tried to reach is disabled", "inactive-mailbox"),
            ("5.2.1", "The user is receiving mail at a rate that is too high", "policy"),
            ("5.2.2", "Try later", "mailbox-full"),
            ("5.1.1", "<a@b.example>: Sender address rejected: User unknown", "invalid-sender"),
            ("5.1.8", "User unknown", "invalid-sender"),
            ("5.1.1", "Blocked using zen.spamhaus.org", "spam-block"),
            ("5.7.1", "This looks like spam", "spam-content"),
            ("5.7.26", "Refused", "authentication"),
            ("5.7.1", "Relay access denied", "routing"),
            ("5.3.4", "No", "content"),
            ("5.4.7", "No", "expired"),
            ("5.4.1", "No answer", "connection"),
            ("", "Requested action not taken: mailbox unavailable", "other"),
        ])
    func classes(status: String, text: String, expected: String) {
        let numbers = status.split(separator: ".").compactMap { UInt16($0) }
        let enhanced = numbers.isEmpty ? nil : EnhancedStatus(5, numbers[1], numbers[2])
        #expect(BounceClass(Reply(550, enhanced, text)).rawValue == expected)
    }

    @Test("only the start of a long text is searched")
    func longText() {
        let filler = String(repeating: " ", count: BounceClass.textOctetsLongest)
        #expect(BounceClass(status: nil, text: filler + "user unknown") == .other)
    }
}
