import MessageFormat
import Testing

@Suite("Folding long header lines")
struct HeaderFoldingTests {
    private func folded(_ field: String) -> [String]? {
        let text = "A: 1\r\n\(field)\r\nB: 2\r\n\r\n" + String(repeating: "body ", count: 300)
        let edit = HeaderEdit([Array(text.utf8)], rules: HeaderRules(authenticationServiceIDs: []))
        guard let content = edit.contentWithLongLinesFolded() else { return nil }
        let lines = String(decoding: content.joined(), as: UTF8.self).split(separator: "\r\n").map(
            String.init)
        #expect(lines.first == "A: 1" && lines.suffix(2).map(\.count) == [4, 1_500])
        return Array(lines.dropFirst().dropLast(2))
    }

    @Test("only a line above the limit is folded, and unfolding restores it")
    func limit() throws {
        let longest = String(
            ("Subject:" + String(repeating: " word", count: 300)).prefix(HeaderEdit.lineOctetsLongest))
        #expect(folded(longest) == nil)
        let lines = try #require(folded(longest + "x"))
        #expect(lines.joined() == longest + "x" && lines.allSatisfy { $0.count <= 78 })
    }

    @Test("no line consists of white space, and text without any stays as it is")
    func blanks() throws {
        let blanks = String(repeating: " ", count: 600)
        #expect(folded("Subject: a\(blanks)b\(blanks)") == ["Subject: a", "\(blanks)b\(blanks)"])
        #expect(folded("X-Data: " + String(repeating: "a,", count: 600)) == nil)
    }

    @Test("a list without spaces is folded between its items, and never inside quotes")
    func lists() throws {
        let lines = try #require(
            folded("To: " + String(repeating: "\"Doe,\\\",A\"<a@example.org>,", count: 50) + "b@c"))
        #expect(lines.count > 10 && lines.dropLast().allSatisfy { $0.hasSuffix(">,") })
        #expect(lines.dropFirst().allSatisfy { $0.hasPrefix(" ") })
    }
}
