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
}
