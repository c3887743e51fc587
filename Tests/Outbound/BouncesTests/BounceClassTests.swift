import ConfigurationSupport
import MailValues
import Testing

@testable import Bounces

@Suite("Classes of bounces")
struct BounceClassTests {
    private let replies = ReplyCatalogue.shipped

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
            ("5.5.0", "Requested action not taken: mailbox unavailable (S2017062302).", "invalid-recipient"),
            ("5.4.1", "Recipient address rejected: Access denied. AS(201806281)", "invalid-recipient"),
            (
                "5.4.1", "Recipient address rejected: Access denied. See https://aka.ms/EXOSmtpErrors",
                "invalid-recipient"
            ),
            ("5.4.1", "Recipient address rejected: Access denied", "invalid-recipient"),
            ("5.7.1", "Recipient address rejected: Access denied", "policy"),
            ("", "Blocked Using Spam Pattern", "spam-content"), ("", "Comcast block for spam", "spam-block"),
            ("5.7.13", "User account disabled", "policy"),
            ("5.7.1", "Your account has been disabled", "invalid-sender"),
            ("5.7.1", "Sending account is disabled", "invalid-sender"),
            ("5.1.1", "Temporary lookup failure", "other"),
            ("5.1.1", "Authentication required", "authentication"),
            ("5.1.1", "Service refuse. Service refused, please try later", "policy"),
            ("5.1.1", "Boite du destinataire pleine.", "mailbox-full"),
            ("", "Mailbox disabled: storage full", "mailbox-full"),
            ("5.1.1", "Refused due to recipient preferences", "policy"),
            ("", "Unrouteable address", "routing"),
        ])
    func classes(status: String, text: String, expected: String) {
        let numbers = status.split(separator: ".").compactMap { UInt16($0) }
        let enhanced = numbers.isEmpty ? nil : EnhancedStatus(5, numbers[1], numbers[2])
        #expect(replies.bounceClass(of: Reply(550, enhanced, text)).rawValue == expected)
    }

    @Test(
        "a reply suppresses only if it is about the recipient",
        arguments: [
            (550, "<Bob@to.example>... User unknown", true),
            (550, "bob@to.example... User unknown; ask postmaster@to.example.", true),
            (
                550, "The email account that you tried to reach does not exist. Please try double-checking",
                true
            ),
            (550, "<bounces@news.example>... User unknown", false),
            (550, "<bob@to.example>: left@else.example: User unknown", false),
            (550, "Verification failed: 450 4.1.1 User unknown", false),
            (550, "Invalid recipient. OFR_416 [416]", true),
            (525, "User account disabled", false), (552, "Postilaatikko on täynnä", false),
        ])
    func proof(code: Int, text: String, isDead: Bool) {
        let reply = Reply(UInt16(code), EnhancedStatus(5, 1, 1), text)
        let bob = Mailbox(localPart: "bob", domain: Domain("to.example"))
        #expect(replies.provesDead(bob, by: reply) == isDead)
    }

    @Test("only the start of a long text is searched")
    func longText() {
        let filler = String(repeating: " ", count: FailureText.octetsLongest)
        #expect(replies.bounceClass(of: Reply(550, nil, filler + "user unknown")) == .other)
    }

    @Test(
        "the providers' own words for a dead address suppress, and similar ones do not",
        arguments: [
            (Reply(552, nil, "1 Requested mail action aborted, mailbox not found"), true),
            (
                Reply(554, nil, "30 Sorry, no mail for bob@to.example. This mailbox is disabled (554.30)."),
                true
            ),
            (Reply(550, EnhancedStatus(5, 4, 1), "Recipient address rejected: Access denied"), true),
            (Reply(550, nil, "#5.1.0 Address rejected."), true),
            (
                Reply(
                    550, EnhancedStatus(5, 2, 1), "<bob@to.example>... Addressee unknown, relay=[192.0.2.1]"),
                true
            ),
            (
                Reply(550, EnhancedStatus(5, 1, 0), "<bob@to.example>: Recipient address rejected: go away"),
                false
            ),
            (Reply(550, EnhancedStatus(5, 1, 0), "Sender address rejected"), false),
            (Reply(550, EnhancedStatus(5, 4, 1), "Relay Access Denied"), false),
            (Reply(552, nil, "Mailbox not found or full"), false), (Reply(550, nil, ": User unknown"), false),
            (Reply(553, EnhancedStatus(5, 1, 1), "Relaying disallowed"), false),
        ])
    func providers(reply: Reply, isDead: Bool) {
        #expect(
            replies.provesDead(Mailbox(localPart: "bob", domain: Domain("to.example")), by: reply) == isDead)
    }
}
