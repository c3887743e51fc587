import MailValues
import SMTPProtocol
import Testing

@testable import LocalSubmission

@Suite("The stored form of a local message")
struct SubmissionTests {
    @Test(
        "keeps the envelope and the content",
        arguments: [nil, "", "root", "\"a b\"@example.org", "jürgen@bücher.example"])
    func roundTrip(sender: String?) throws {
        let recipient = try #require(LocalMessage.mailbox("bob@example.net"))
        var submission = Submission(
            sender: sender.map { LocalMessage.mailbox($0).map { .mailbox($0) } ?? .null },
            recipients: [
                .init(mailbox: recipient, notify: [.failure, .delay], originalRecipient: "rfc822;a\nto b"),
                .init(mailbox: try #require(LocalMessage.mailbox("root"))),
            ], dsnReturn: .headers, envelopeID: "x\nuser 0", content: [0x0A, 0xFF, 0])
        submission.user = 33
        #expect(try Submission(octets: submission.octets) == submission)
    }

    @Test("the first form opens")
    func firstForm() throws {
        let text = "chappe-spool 1\nfrom a@example.org\nreturn 0\nid 65\nto root\nnotify 1\n\nText"
        let submission = try Submission(octets: Array(text.utf8))
        #expect(submission.sender?.description == "a@example.org" && submission.dsnReturn == .full)
        #expect(submission.envelopeID == "A" && submission.recipients.map(\.notify) == [.never])
        #expect(submission.content == Array("Text".utf8))
    }

    @Test(
        "a malformed file is refused",
        arguments: [
            "", "chappe-spool 2\nto a\n\n", "chappe-spool 1\n\n", "chappe-spool 1\nto a\n",
            "chappe-spool 1\nto a>\rRSET\n\n", "chappe-spool 1\nnotify 1\nto a\n\n",
            "chappe-spool 1\nto a\ncolour red\n\n", "chappe-spool 1\nuser -1\nto a\n\n",
        ])
    func malformed(text: String) {
        #expect(throws: Submission.FormatError.self) { try Submission(octets: Array(text.utf8)) }
    }
}
