import FilterValues
import Foundation
import MailValues
import Testing

@testable import FilterService

struct ScoreRowTests {
    @Test("a whole mbox is not scored as one message")
    func mbox() {
        let one = "From a@example.org Mon Jan  5 10:00:00 2026\nSubject: x\n\nFrom 10:00 to 11:00\n\n"
        let texts: [String] = [one, one + one, "Subject: quoted\n\n" + one]
        let found = texts.map { ScoreRow.hasSeveralMessages(Array($0.utf8)) }
        #expect(found == [false, true, false])
    }

    @Test(
        "a row can say that the message was authenticated when it arrived",
        arguments: [("1", true), ("true", true), ("0", false), ("null", false)])
    func authenticated(value: String, isAuthenticated: Bool) throws {
        let line = #"{"file": "\#(#filePath)", "auth": \#(value)}"#
        let row = try JSONDecoder().decode(ScoreRow.self, from: Data(line.utf8))
        let message = try row.message(now: Timestamp(seconds: 0))
        #expect(message.circumstances.contains(.authenticated) == isAuthenticated)
    }
}
