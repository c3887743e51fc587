/// One of our people, and the outside addresses that may use the name.
package struct Person: Sendable, Hashable, CustomStringConvertible {
    package static let form = "a full name, optionally with private addresses: Jane Doe <jane@example.com>"

    private static let titles = Set(Skeleton.words(of: "dr prof dipl mr mrs ms jr sr phd"))
    private static let transcriptions: [Character: String] = [
        "ä": "ae", "ö": "oe", "ü": "ue", "ß": "ss", "æ": "ae", "ø": "oe", "å": "aa",
    ]

    package let description: String
    private(set) var words: [String]
    let addresses: [String]

    /// Reads `Jane Doe` or `Jane Doe <jane@example.com>`. A single Latin word would match too many strangers.
    package init?(_ text: String) {
        description = text
        addresses = Self.pieces(of: text).filter { $0.contains("@") }.map { $0.lowercased() }
        words = Self.words(of: text)
        guard words.count >= 2 || words.first?.isASCII == false else { return nil }
    }

    /// The name as written, and with `Mueller` for `Müller`.
    var spellings: Set<Person> {
        var other = self
        other.words = Self.words(
            of: description.lowercased().map { Self.transcriptions[$0] ?? String($0) }.joined())
        return [self, other]
    }

    private static func pieces(of text: String) -> [Substring] {
        text.split { $0.isWhitespace || "<>(),;\"".contains($0) }
    }

    /// Without what a sender would leave out: initials, titles and remarks in parentheses.
    private static func words(of text: String) -> [String] {
        var isRemark = false
        let plain = text.filter {
            if $0 == "(" || $0 == ")" { isRemark = $0 == "(" }
            return !isRemark
        }
        let name = pieces(of: plain).filter { !$0.contains("@") }.joined(separator: " ")
        return Skeleton.words(of: name).filter { $0.utf8.count > 1 && !titles.contains($0) }
    }
}
