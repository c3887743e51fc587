import MailValues
import Testing

@testable import MessageFormat

@Suite("Addresses without a domain")
struct ListedAddressTests {
    struct Case: Sendable, CustomTestStringConvertible {
        let field: String
        /// nil: as it was.
        let result: String?
        init(_ field: String, _ result: String?) {
            self.field = field
            self.result = result
        }
        var testDescription: String { field }
    }

    @Test(
        "get the host's, and nothing else of the header changes",
        arguments: [
            Case("To: root", "To: root@mx.example.org"),
            Case("From: root (Cron Daemon)", "From: root@mx.example.org (Cron Daemon)"),
            Case("From: \"(Cron Daemon)\" <root>", "From: \"(Cron Daemon)\" <root@mx.example.org>"),
            Case("TO: a@x.org, root,\r\n bob", "TO: a@x.org, root@mx.example.org,\r\n bob@mx.example.org"),
            Case("Cc: staff: root, b@x.org;", "Cc: staff: root@mx.example.org, b@x.org;"),
            Case("Reply-To: \"first last\"", "Reply-To: \"first last\"@mx.example.org"),
            Case("Resent-From: < root >", "Resent-From: < root@mx.example.org >"),
            Case("To: a@x.org, root, Anna <b@x.org>", "To: a@x.org, root@mx.example.org, Anna <b@x.org>"),
            Case("To: Doe, John <john@example.org>", nil),
            Case(
                "From: root\r\nReceived: x\r\nTo: root",
                "From: root@mx.example.org\r\nReceived: x\r\nTo: root"),
            Case("Received: from pc7\r\nTo: root", nil),
            Case("From: Doe, Anna <anna@example.org>", nil),
            Case("Sender: Doe, Anna <anna@example.org>", nil),
            Case("Reply-To: Doe, Anna <anna@example.org>", nil),
            Case("To: undisclosed-recipients:;", nil),
            Case("To: Anna Doe", nil),
            Case("To: =?utf-8?q?Anna?=", nil),
            Case("To: anna@example.org", nil),
            Case("To: <@a,@b:anna@example.org>", nil),
            Case("To: a@[192.0.2.1]", nil),
            Case("From: a@ours.example <b@theirs.example>", nil),
            Case("To: root (never closed", nil),
            Case("To: \"root", nil),
            Case("To: <root", nil),
            Case("Subject: root", nil),
            Case("To:", nil),
            Case("From: MAILER-DAEMON <>", nil),
            Case("Return-Path: <>", nil),
        ])
    func complete(_ sample: Case) {
        let octets = Array("\(sample.field)\r\nSubject: x\r\n\r\nTo: root\r\n".utf8)
        let edit = HeaderEdit([octets], rules: HeaderRules(authenticationServiceIDs: []))
        let completed = edit.content(completingAddressesWith: Domain("mx.example.org"))
        let text = completed.map { String(decoding: $0.joined(), as: UTF8.self) }
        #expect(text == sample.result.map { "\($0)\r\nSubject: x\r\n\r\nTo: root\r\n" })
    }
}
