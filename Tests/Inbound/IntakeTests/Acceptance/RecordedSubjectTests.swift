import TestSupport
import Testing

@Suite("The subject in the history")
struct RecordedSubjectTests {
    @Test("a subject that is folded with a tab has a blank there")
    func folded() {
        let fixture = IntakeFixture { $0.recordsSubjects = true }
        let guest = fixture.guest()
        guest.hello()
        guest.send([Array("Subject: Long\r\n\tfolded\r\n\r\ntext\r\n".utf8)])
        #expect(fixture.events.lines.last?.contains(#""subject":"Long folded""#) == true)
    }

    @Test(
        "a subject with undeclared 8-bit text is read in the charset of the body",
        arguments: [
            ("text/plain; Charset=\"Windows-1251\"\r\n", "Счет"), ("text/plain\r\n", "Ñ÷åò"),
            (
                "multipart/mixed; boundary=b\r\n\r\n--b\r\nContent-Type: text/plain; charset=cp1251\r\n",
                "Счет"
            ),
            ("text/plain; charset=utf-16\r\n", "Ñ÷åò"),
            ("text/plain; charset = cp1251\r\n", "Счет"),
            ("text/plain\r\n\r\nUse charset=cp1251\r\n", "Ñ÷åò"),
            (
                "multipart/mixed; boundary=b\r\n\r\nFILLER--b\r\nContent-Type: text/plain; charset=cp1251\r\n",
                "Ñ÷åò"
            ),
        ])
    func undeclared(rest: String, subject: String) {
        let fixture = IntakeFixture { $0.recordsSubjects = true }
        let guest = fixture.guest()
        guest.hello()
        let rest = rest.replacing("FILLER", with: String(repeating: "a\r\n", count: 700))
        let after = "\r\nFrom: Иван <ivan@example.test>\r\nContent-Type: \(rest)\r\ntext\r\n"
        guest.send([Array("Subject: ".utf8) + [0xD1, 0xF7, 0xE5, 0xF2] + Array(after.utf8)])
        #expect(
            fixture.events.lines.last?.contains(#""subject":"\#(subject)","header_from":"Иван <"#) == true)
    }
}
