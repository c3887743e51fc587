import MailValues
import Testing

@Suite("Texts as octets")
struct TextOctetsTests {
    private static let texts = [
        "", "a", "grüße", "fourteen.chars", "a\r\n\u{7F} ~" + String(repeating: "é", count: 600),
    ]

    @Test("joined texts equal their interpolation", arguments: texts, texts)
    func joined(first: String, second: String) {
        #expect(String(first, joinedBy: "@", second) == "\(first)@\(second)")
    }

    @Test(
        "a printable text has one character for each octet up to the limit", arguments: texts,
        [0, 3, 16, Int.max])
    func printable(text: String, limit: Int) {
        let expected = text.utf8.prefix(limit).map { (0x20...0x7E).contains($0) ? $0 : 0x3F }
        #expect(Array(text.printable(limit: limit).utf8) == expected)
        #expect(Array("<\(text)>".dropFirst().dropLast().printable(limit: limit).utf8) == expected)
    }

    @Test("a filled array has only the octets that were written", arguments: texts, [0, 5])
    func filled(text: String, spare: Int) {
        let octets = [UInt8](atMost: text.utf8.count + spare) { $0.initialize(fromContentsOf: text.utf8) }
        #expect(octets == Array(text.utf8))
    }
}
