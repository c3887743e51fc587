import MailValues
import PatternMatching

/// One entry of a rule's `pattern`, `words` or `domains`.
///
/// Words and domains are literals whose edges are checked after a match. As expressions with `\b` they would take
/// 60 times as long to compile.
struct Search: Sendable {
    enum Kind: String { case pattern, words, domains }

    /// The most phrases that the alternatives in one entry may stand for.
    static let phrasesMost = 200

    let kind: Kind
    let source: RuleEntry.Text
    let patterns: [Pattern]
}

extension Search.Kind {
    var expectation: String {
        switch self {
        case .pattern:
            "a regular expression without slashes around it (for a real slash at the start write \\/)"
        case .words: "a word or phrase with at most \(Search.phrasesMost) combinations"
        case .domains: "a domain such as example.org, which includes its subdomains"
        }
    }

    /// Nil if the text is not valid for this kind.
    func patterns(for text: String) -> [Pattern]? {
        switch self {
        case .pattern:
            // The notation of other filters would be valid here, and would never match.
            if text.hasPrefix("/"), text.hasSuffix("/") || text.hasSuffix("/i") { return nil }
            return [.expression(text.hasSuffix("\n") ? String(text.dropLast()) : text)]
        case .words: return Self.phrases(text)?.map { .literal(Array($0.utf8)) }
        case .domains:
            guard let name = Domain(text).aLabel?.name.utf8, name.first?.isAlphanumeric == true,
                name.last != 0x2E, name.allSatisfy({ $0.isAlphanumeric || $0 == 0x2E || $0 == 0x2D })
            else { return nil }
            return [.literal(Array(name))]
        }
    }

    /// Whether a literal that was found at `range` is a whole word or domain.
    func accepts(_ range: Range<Int>, in text: ArraySlice<UInt8>) -> Bool {
        let before = range.lowerBound > text.startIndex ? text[range.lowerBound - 1] : 0x0A
        let after = range.upperBound < text.endIndex ? text[range.upperBound] : 0x0A
        switch self {
        case .pattern: return true
        case .domains: return after == 0x0A && (before == 0x0A || before == 0x2E || before == 0x40)
        case .words:
            // In UTF-8, 0xC3 to 0xC5 begin the Latin letters with accents.
            let followsAccent =
                range.lowerBound - 2 >= text.startIndex && (0xC3...0xC5).contains(text[range.lowerBound - 2])
            if before.isAlphanumeric || followsAccent, text[range.lowerBound].isAlphanumeric { return false }
            return
                !((after.isAlphanumeric || (0xC3...0xC5).contains(after))
                && text[range.upperBound - 1].isAlphanumeric)
        }
    }

    /// `a|b c` stands for `a c` and `b c`.
    private static func phrases(_ entry: String) -> [String]? {
        var plain: [UInt8] = []
        plain.appendSearchable(Array(entry.utf8))
        var phrases = [""]
        for word in plain.split(separator: 0x20) {
            let choices = word.split(separator: 0x7C).map(\.text)
            guard (1...Search.phrasesMost).contains(phrases.count * choices.count) else { return nil }
            phrases = phrases.flatMap { start in choices.map { start.isEmpty ? $0 : start + " " + $0 } }
        }
        return phrases == [""] ? nil : phrases.flatMap(spellings)
    }

    /// Literals ignore case only in ASCII, so other letters need their usual spellings.
    private static func spellings(_ phrase: String) -> [String] {
        guard !phrase.isASCII else { return [phrase] }
        let lower = phrase.lowercased()
        var seen: Set<[UInt8]> = []
        return [phrase, lower, phrase.uppercased(), lower.prefix(1).uppercased() + lower.dropFirst()]
            .filter { seen.insert($0.utf8.map(\.lowercased)).inserted }
    }
}
