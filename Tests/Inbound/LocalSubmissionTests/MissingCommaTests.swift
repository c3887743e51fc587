import MailValues
import Testing

@testable import LocalSubmission

@Suite("Recipients without a comma between them")
struct MissingCommaTests {
    struct Case: Sendable, CustomTestStringConvertible {
        let field: String
        let recipients: [String]
        var leftOut: [String] = []
        init(_ field: String, _ recipients: [String], leftOut: [String] = []) {
            self.field = field
            self.recipients = recipients
            self.leftOut = leftOut
        }
        var testDescription: String { field }
    }

    @Test(
        "all get the message, or are named",
        arguments: [
            Case("a@x.org b@x.org", ["a@x.org", "b@x.org"]),
            Case("a@x.org\tb@x.org", ["a@x.org", "b@x.org"]),
            Case("a@x.org\r\n b@x.org", ["a@x.org", "b@x.org"]),
            Case("<a@x.org> <b@x.org>", ["a@x.org", "b@x.org"]),
            Case("<a@x.org><b@x.org>", ["a@x.org", "b@x.org"]),
            Case("Anna <a@x.org> Bob Doe <b@x.org>", ["a@x.org", "b@x.org"]),
            Case("a@x.org <b@x.org> c@x.org, d@x.org", ["b@x.org", "c@x.org", "d@x.org"]),
            Case("a@x.org (Anna) b@x.org (Bob)", ["a@x.org", "b@x.org"]),
            Case("root a@x.org", ["root", "a@x.org"]),
            Case("Anna Doe a@x.org", ["a@x.org"], leftOut: ["Anna Doe"]),
        ])
    func separate(_ sample: Case) throws {
        let call = try SendmailCall(program: "sendmail", arguments: ["-t"])
        let content = Array("From: z@x.org\r\nTo: \(sample.field)\r\n\r\n".utf8)
        let message = try LocalMessage(call, content: content, user: LocalUser(name: "anna", fullName: ""))
        #expect(message.recipients.map(\.description) == sample.recipients)
        #expect(message.leftOut == sample.leftOut)
        #expect(message.content == content)
    }

    @Test(
        "are not found in names, comments and what does not close",
        arguments: [
            "a@x.org <a@x.org>", "\"Doe, a@x.org b@x.org\" <a@x.org>", "Anna Doe <a@x.org> (b@x.org c@x.org)",
            "a @ x.org", "a@ x.org", "\"a b\"@x.org", "\"Anna\" a@x.org", "=?utf-8?q?Anna?= a@x.org",
            "a@[IPv6:::1]",
            "staff: a@x.org, b@x.org;", "undisclosed-recipients:;", "Anna Doe", "a@x.org b@x.org (",
            "<a@x.org", "\"a\\",
            "(\\", "", "@", ")",
        ])
    func leave(_ value: String) {
        let octets = Array(value.utf8)[...]
        #expect(MissingCommas.added(to: octets).filter { $0 == 0x2C } == octets.filter { $0 == 0x2C })
    }
}
