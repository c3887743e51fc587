import ConfigurationSupport
import MailValues
import Testing

@testable import Bounces

@Suite("Reports from other hosts")
struct IncomingReportTests {
    private static let now = Timestamp(seconds: 1_800_000_000)
    private static let message = QueueID(at: now, entropyHigh: 1, entropyLow: 2)
    private static let id = FeedbackID(message: message, recipient: "Bob@to.example").text(secret: [1])

    private func read(_ text: String, hasSender: Bool = false, at now: Timestamp = now) -> IncomingReport? {
        let octets = text.utf8.flatMap { $0 == 0x0A ? [0x0D, 0x0A] : [$0] }
        return IncomingReport(octets, hasSender: hasSender, secrets: [[2], [1]], replies: .shipped, now: now)
    }

    private func report(_ type: String, _ fields: String, id: String = id, text: String = "A text.") -> String
    {
        """
        Content-Type: multipart/report; report-type=\(type); boundary=b

        --b

        \(text)
        --b
        Content-Type: message/\(type)

        \(fields)

        --b
        Content-Type: text/rfc822-headers

        X-Bounce-ID: \(id)

        --b--

        """
    }

    private func bounce(_ rows: (name: String, action: String, status: String)..., id: String = id) -> String
    {
        let groups = rows.map {
            "\n\nFinal-Recipient: rfc822; \($0.name)@to.example\nAction: \($0.action)\nStatus: \($0.status)"
        }
        return report("delivery-status", "Reporting-MTA: dns; mx.to.example" + groups.joined(), id: id)
    }

    @Test("a bounce suppresses only the recipient in the signed id, and only if that address is dead")
    func bounces() {
        let found = read(bounce(("eve", "failed", "5.2.2"), ("bob", "failed", "5.1.1")))
        #expect(found?.proof == FeedbackID(message: Self.message, recipient: "Bob@to.example"))
        #expect(found?.suppression?.reason == .bounce && found?.reporter == "mx.to.example")
        #expect(read(bounce(("eve", "failed", "5.1.1"), ("bob", "failed", "5.2.2")))?.suppression == nil)
        #expect(read(bounce(("bob", "failed", "4.1.1")))?.suppression == nil)
        #expect(read(bounce(("bob", "delayed", "4.1.1")))?.kind == .notice)
    }

    @Test(
        "a report suppresses nobody if the failure was temporary, or about the sender, the message or an alias",
        arguments: [
            ("550 5.1.1 <bob@to.example>: User unknown", "(in reply to RCPT TO command)", true),
            ("450 4.1.1 <bob@to.example>: User unknown: retry timeout exceeded", "", false),
            (
                "550 5.1.10 RecipientNotFound", "The recipient may have set up forwarding to a wrong address",
                true
            ),
            ("450 User unknown", "", false), ("550 User unknown", "retry timeout exceeded", false),
            ("550 5.1.1 <bounces@news.example>... User unknown", "", false),
            ("550 User unknown", "(in reply to MAIL\n FROM command)", false),
            ("550 User unknown", "after MAIL FROM:<bounces@news.example>:", false),
            ("550 Unknown user", ">>> DATA\n<<< 550 Unknown user\n554 5.0.0 Service unavailable", false),
            ("550 Unknown user", ">>> DATA\n<<< 550 Unknown user\n<<< 503 5.0.0 Need RCPT", true),
            ("550 Unknown user", "(in reply to end of\n DATA command)", false),
            ("554 dd This user doesn't have a yahoo.com account", "(in reply to end of DATA command)", true),
            (
                "552 1 Requested mail action aborted, mailbox not found", "(in reply to end of DATA command)",
                true
            ),
            ("554 30 This mailbox is disabled (554.30).", "(in reply to end of DATA command)", true),
            ("550 : User unknown", "", false), ("550: : User unknown", "", false),
            ("550 5.1.351 Remote server returned unknown recipient -> 550 Go away", "", false),
            ("550 5.1.351 Remote server returned unknown recipient -> 550 No such user", "", true),
            ("5.1.0 - Unknown address error 550-'5.1.1 No'", "", true),
            ("550 User unknown", "left@else.example (generated from bob@to.example)", false),
        ])
    func circumstances(diagnostic: String, text: String, suppresses: Bool) {
        let fields =
            "A: b\n\nFinal-Recipient: rfc822; bob@to.example\nAction: failed\nStatus: 5.0.0\n"
            + "Diagnostic-Code: smtp; \(diagnostic)"
        #expect((read(report("delivery-status", fields, text: text))?.suppression != nil) == suppresses)
    }

    @Test("a dead forwarding target does not suppress the address that forwards")
    func forwarding() {
        let fields =
            "A: b\n\nOriginal-Recipient: rfc822; bob@to.example\nFinal-Recipient: rfc822; left@else.example\n"
            + "Action: failed\nStatus: 5.1.1"
        for text in [
            report("delivery-status", fields), bounce(("left", "failed", "5.1.1")),
            bounce(("bob", "failed", "5.1.1"), ("bob", "delivered", "2.0.0")),
        ] {
            #expect(read(text)?.provenFailure != nil && read(text)?.suppression == nil)
        }
    }

    @Test("a complaint in the format of Hotmail suppresses")
    func hotmail() {
        let found = read(
            "From: staff@hotmail.com\nContent-Type: multipart/mixed; boundary=b\n\n--b\nContent-Type: message/rfc822\n\n"
                + "X-HmXmrOriginalRecipient: bob@to.example\nX-Bounce-ID: \(Self.id)\n\ntext\n--b--\n",
            hasSender: true)
        #expect(found?.kind == .feedback(type: "abuse", recipient: "bob@to.example"))
        #expect(found?.suppression?.reason == .complaint)
    }

    @Test("a changed, foreign or old id proves nothing")
    func forged() {
        let parts = Self.id.split(separator: ":")
        let other = FeedbackID(message: Self.message, recipient: "eve@to.example").text(secret: [3])
        let swapped = [parts[0], parts[1], other.split(separator: ":")[2], parts[3]].joined(separator: ":")
        for id in ["", other, swapped, String(Self.id.dropLast())] {
            let found = read(bounce(("bob", "failed", "5.1.1"), id: id))
            #expect(found != nil && found?.proof == nil && found?.suppression == nil)
        }
        #expect(read(bounce(("bob", "failed", "5.1.1")), at: Self.now + FeedbackID.lifetime)?.proof == nil)
    }

    @Test("an id that several recipients got suppresses nobody")
    func sharedID() {
        let id = FeedbackID(message: Self.message, recipient: nil).text(secret: [1])
        for text in [
            bounce(("bob", "failed", "5.1.1"), id: id),
            report("feedback-report", "Feedback-Type: abuse", id: id),
        ] {
            #expect(read(text)?.proof?.message == Self.message && read(text)?.suppression == nil)
        }
    }

    @Test(
        "a complaint suppresses, also with a folded id and without the address",
        arguments: [("Abuse", true), ("fraud", true), ("not-spam", false), ("auth-failure", false)])
    func feedback(type: String, suppresses: Bool) {
        let folded = Self.id.prefix(40) + "\n " + Self.id.dropFirst(40)
        let found = read(
            report("feedback-report", "Feedback-Type: \(type)", id: String(folded)), hasSender: true)
        #expect(found?.kind == .feedback(type: type.lowercased(), recipient: nil))
        #expect((found?.suppression?.reason == .complaint) == suppresses)
    }

    @Test(
        "free text is a bounce only if a mail server wrote it, and the returned message does not count",
        arguments: [
            (
                "MAILER-DAEMON@to.example",
                "<bob@to.example>:\nSorry, no mailbox here by that name. (#5.1.1)", true
            ),
            ("Mail Delivery System <x@to.example>", "bob@to.example\n  Unrouteable address", false),
            (
                "Mail Delivery System <x@to.example>",
                "bob@to.example\n  after RCPT TO:<bob@to.example>: 550 No such user", true
            ),
            (
                "MAILER-DAEMON@to.example",
                "left@else.example\n (generated from bob@to.example)\n 550 No such user", false
            ),
            ("MAILER-DAEMON@to.example", "<left@else.example>:\nNo such user (#5.1.1)", false),
            ("MAILER-DAEMON@to.example", "Remote host said: 450 User unknown", false),
            ("MAILER-DAEMON@to.example", "User unknown\nThis message has been in the queue too long.", false),
            ("MAILER-DAEMON@to.example", "error after MAIL FROM:\n 550 User unknown", false),
            ("MAILER-DAEMON@to.example", "550 It failed.\nSubject: The\n account has been disabled", false),
            ("MAILER-DAEMON@to.example", "Your mail with the subject \"User unknown\" failed.", false),
            ("MAILER-DAEMON@to.example", "From: a@news.example\nSubject: Spam\n\n550 User unknown", true),
            (
                "MAILER-DAEMON@to.example", "Possible reasons: a typo (user unknown), or the server is down",
                false
            ),
            ("postmaster@to.example", "This account is inactive until 3 January", false),
            ("postmaster@to.example", "This account is inactive.", false),
            (
                "postmaster@to.example\nSubject: Out of office", "For errors like user unknown, call us.",
                false
            ),
            ("robot@to.example", "The host said: 550-5.1.1 no", true),
            ("MAILER-DAEMON@to.example", "Your message is delayed: user unknown", false),
            ("MAILER-DAEMON@to.example", "It failed.", false),
            ("bob@to.example", "I am away, and my account is disabled.", false),
        ])
    func freeText(from: String, text: String, suppresses: Bool) {
        let found = read(
            "From: \(from)\n\n\(text)\n\nReceived: by x\nX-Bounce-ID: \(Self.id)\n\nuser unknown\n")
        #expect(found?.proof != nil && (found?.suppression != nil) == suppresses)
    }

    @Test("mail from a person is not a report")
    func person() {
        #expect(read("From: bob@to.example\n\nuser unknown 5.1.1 \(Self.id)\n", hasSender: true) == nil)
    }

    @Test("the octets, the ids and the failures of one report are limited")
    func limits() throws {
        let filler = String(repeating: "x\n", count: IncomingReport.octetsMost / 3)
        #expect(read("\n" + filler + Self.id)?.proof == nil)
        #expect(
            read("\n" + String(repeating: "chappe1:", count: FeedbackID.candidatesMost) + Self.id)?.proof
                == nil)
        let rows = String(repeating: "\n\nFinal-Recipient: rfc822; a@b\nAction: failed", count: 200)
        guard case .bounce(let failures) = try #require(read(report("delivery-status", "A: b" + rows))).kind
        else {
            Issue.record("not a bounce")
            return
        }
        #expect(failures.count == IncomingReport.failuresMost)
    }

    @Test(
        "the remote reply counts more than the status that the reporting server gave it",
        arguments: [
            ("5.1.1\nDiagnostic-Code: smtp; 553 Relaying disallowed", "", false),
            ("5.1.1\nDiagnostic-Code: smtp; 550 Mail content denied", "", false),
            ("5.1.1\nDiagnostic-Code: smtp; 550 Go away", "", false),
            ("5.1.1\nDiagnostic-Code: smtp; 550 5.1.1 Go away", "", true),
            ("5.1.1\nDiagnostic-Code: x-local; not here", "", true),
            ("5.1.1", "The host said: 550 Go away", false), ("5.1.1", "It might be a typo.", true),
            ("5.0.0", "bob@to.example: 550 No such user", true),
        ])
    func remoteReply(status: String, text: String, suppresses: Bool) {
        let fields = "Final-Recipient: rfc822; bob@to.example\nAction: failed\nStatus: \(status)"
        #expect((read(report("delivery-status", fields, text: text))?.suppression != nil) == suppresses)
    }

    @Test("free text names the recipient, who is neither the sender nor a contact")
    func recipientInText() {
        let found = read(
            "From: MAILER-DAEMON@to.example\nTo: <news@from.example>\n\nAsk postmaster@to.example. Your mail from "
                + "news@from.example failed.\n<Bob@to.example>: 550 No such user\n")
        guard case .bounce(let failures)? = found?.kind else {
            Issue.record("not a bounce")
            return
        }
        #expect(failures.map(\.addresses) == [["bob@to.example"]])
    }
}
