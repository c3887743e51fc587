import SMTPProtocol
import Testing

@testable import LocalSubmission

@Suite("Calls of sendmail")
struct SendmailCallTests {
    struct Case: Sendable, CustomTestStringConvertible {
        let words: [String]
        let change: @Sendable (inout SendmailCall) -> Void
        init(_ line: String, _ change: @escaping @Sendable (inout SendmailCall) -> Void) {
            words = line.split(separator: " ").map { $0 == "''" ? "" : String($0) }
            self.change = change
        }
        var testDescription: String { words.joined(separator: " ") }
    }

    @Test(
        "are understood as programs have made them since sendmail 8",
        arguments: [
            // PHP's mail()
            Case("sendmail -t -i") {
                $0.takesRecipientsFromHeader = true
                $0.dotEnds = false
            },
            // cron of Debian, and cronie
            Case("/usr/sbin/sendmail -i -FCronDaemon -B8BITMIME -oem root") {
                $0.dotEnds = false
                $0.fullName = "CronDaemon"
                $0.recipients = ["root"]
            },
            Case("sendmail -FCronDaemon -odi -oem -oi -t -f root") {
                $0.dotEnds = false
                $0.fullName = "CronDaemon"
                $0.takesRecipientsFromHeader = true
                $0.sender = "root"
            },
            // git send-email
            Case("sendmail -f anna@example.org -i bob@example.net carl@example.net") {
                $0.dotEnds = false
                $0.sender = "anna@example.org"
                $0.recipients = ["bob@example.net", "carl@example.net"]
            },
            // mailx
            Case("sendmail -i -r anna@example.org -- -odd@example.net") {
                $0.dotEnds = false
                $0.sender = "anna@example.org"
                $0.recipients = ["-odd@example.net"]
            },
            Case("sendmail -ti -f '' -ODeliveryMode=b -O ErrorMode=q -h 5 -v -Am a") {
                $0.dotEnds = false
                $0.takesRecipientsFromHeader = true
                $0.sender = ""
                $0.recipients = ["a"]
            },
            Case("sendmail -N success,delay -R hdrs -V id42 root") {
                $0.notify = [.success, .delay]
                $0.dsnReturn = .headers
                $0.envelopeID = "id42"
                $0.recipients = ["root"]
            },
            Case("sendmail -OIgnoreDots") { $0.dotEnds = false },
            Case("sendmail -bs") { $0.mode = .converse },
            Case("sendmail -bp") { $0.mode = .showQueue },
            Case("/usr/bin/mailq") { $0.mode = .showQueue },
            Case("mailq -v") { $0.mode = .showQueue },
            Case("sendmail -bi") { $0.mode = .renewAliases },
            Case("/usr/bin/newaliases") { $0.mode = .renewAliases },
            Case("sendmail -q15m") { $0.mode = .runQueue },
            Case("sendmail -V") { $0.mode = .showVersion },
            Case("sendmail --help") { $0.mode = .showHelp },
        ])
    func areUnderstood(_ sample: Case) throws {
        var expected = try SendmailCall(program: "sendmail", arguments: [])
        sample.change(&expected)
        let call = try SendmailCall(program: sample.words[0], arguments: Array(sample.words.dropFirst()))
        #expect(call == expected)
    }

    @Test(
        "that mean nothing are named",
        arguments: ["-f", "-bd", "-bt", "-N sometimes", "-N never,success", "-R some", "-Z", "--queue"])
    func areRefused(_ line: String) {
        #expect(throws: SendmailCall.UsageError.self) {
            try SendmailCall(program: "sendmail", arguments: line.split(separator: " ").map(String.init))
        }
    }
}
