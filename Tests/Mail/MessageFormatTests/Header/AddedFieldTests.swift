import MessageFormat
import Testing

@Suite struct AddedFieldTests {
    @Test(
        "any value gives exactly one 7-bit field",
        arguments: [
            ("yes", "X: yes\r\n"),
            ("a;\n\tb", "X: a;\r\n b\r\n"),
            ("a\r\nBcc: b", "X: a?\r\n Bcc: b\r\n"),
            ("a\n\n \nbody\n", "X: a\r\n body\r\n"),
            ("ü\0", "X: ???\r\n"),
        ])
    func oneField(value: String, field: String) {
        #expect(AddedField("X", value).octets == Array(field.utf8))
    }

    @Test("a value that is folded before each octet stays complete")
    func manyFolds() {
        let field = AddedField("X", String(repeating: "\na", count: 1000))
        #expect(field.octets == Array("X: \(String(repeating: "\r\n a", count: 1000))\r\n".utf8))
    }

    @Test("a long line is cut")
    func longLine() {
        #expect(
            AddedField("X", String(repeating: "x", count: 2000)).octets.count == AddedField.lineOctetsLongest
                + 2)
    }
}
