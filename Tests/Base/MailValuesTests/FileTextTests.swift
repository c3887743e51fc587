import MailValues
import Testing

@Suite("Text of files")
struct FileTextTests {
    private static let text = "anna\n# Jürgen\nbob\n"

    private static func utf16(_ text: String, mark: Bool, littleEndian: Bool) -> [UInt8] {
        ((mark ? [0xFEFF] : []) + Array(text.utf16)).flatMap { unit in
            let octets = [UInt8(truncatingIfNeeded: unit), UInt8(unit >> 8)]
            return littleEndian ? octets : octets.reversed()
        }
    }

    struct Form: Sendable, CustomTestStringConvertible {
        let testDescription: String
        let octets: [UInt8]
    }

    @Test(
        "the same text is read from every form in which editors and exports write it",
        arguments: [
            Form(testDescription: "UTF-8", octets: Array(text.utf8)),
            Form(testDescription: "UTF-8 with a mark", octets: [0xEF, 0xBB, 0xBF] + Array(text.utf8)),
            Form(
                testDescription: "UTF-16 LE with a mark", octets: utf16(text, mark: true, littleEndian: true)),
            Form(
                testDescription: "UTF-16 BE with a mark", octets: utf16(text, mark: true, littleEndian: false)
            ),
            Form(testDescription: "UTF-16 LE", octets: utf16(text, mark: false, littleEndian: true)),
            Form(testDescription: "UTF-16 BE", octets: utf16(text, mark: false, littleEndian: false)),
            Form(testDescription: "CRLF", octets: Array("anna\r\n# Jürgen\r\nbob\r\n".utf8)),
            Form(testDescription: "CR", octets: Array("anna\r# Jürgen\rbob\r".utf8)),
            Form(testDescription: "joined files", octets: Array("anna\n\u{FEFF}# Jürgen\nbob\n".utf8)),
        ])
    func reads(_ form: Form) throws {
        let read = try FileText(form.octets)
        #expect(read.text == Self.text)
        #expect(read.guessedLines.isEmpty)
        #expect(read.lines.map(\.text) == ["anna", "# Jürgen", "bob", ""])
        #expect(read.lines.map(\.number) == [1, 2, 3, 4])
    }

    @Test("a line in Windows-1252 is read as such, marked as a guess, and changes no other line")
    func guesses() throws {
        let octets = Array("# ü\n# J".utf8) + [0xFC] + Array("rgen ".utf8) + [0x80] + Array("\nbob".utf8)
        let read = try FileText(octets)
        #expect(read.text == "# ü\n# Jürgen €\nbob")
        #expect(read.guessedLines == [2])
        #expect(read.lines.map(\.isGuess) == [false, true, false])
    }

    @Test("what is no text is refused with its line")
    func refuses() {
        #expect(throws: FileText.Problem(line: 2, message: "a NUL character: this is not a text file")) {
            try FileText(Array("a\nb\0\0\0c\n".utf8))
        }
        let undefined = #expect(throws: FileText.Problem.self) { try FileText([0x61, 0x0A, 0x81]) }
        #expect(undefined?.line == 2 && undefined?.message.contains("0x81") == true)
        // The second half of a pair alone, in the second line.
        let broken = #expect(throws: FileText.Problem.self) {
            try FileText([0xFF, 0xFE, 0x61, 0, 0x0A, 0, 0x00, 0xDC])
        }
        #expect(broken?.line == 2 && broken?.message.contains("UTF-16") == true)
    }

    @Test("a message keeps its octets, and only loses what an editor put around them")
    func unwraps() {
        let latin: [UInt8] = [0x61, 0x0D, 0x0A, 0xFC]
        #expect(FileText.unwrapped(latin) == latin)
        #expect(FileText.unwrapped([0xEF, 0xBB, 0xBF] + latin) == latin)
        #expect(
            FileText.unwrapped(Self.utf16("a: b\r\n", mark: true, littleEndian: true))
                == Array("a: b\r\n".utf8))
    }

    @Test("an empty file has one empty line")
    func empty() throws {
        #expect(try FileText([]).lines.map(\.text) == [""])
        #expect(try FileText([0xEF, 0xBB, 0xBF]).text.isEmpty)
    }
}
