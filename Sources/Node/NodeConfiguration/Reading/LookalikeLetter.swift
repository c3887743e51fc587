/// A character that office programs, web pages and phones substitute for an ASCII character.
struct LookalikeLetter: Equatable {
    let letter: Unicode.Scalar
    /// Its description in messages.
    let name: String
    /// The ASCII replacement.
    let meant: String

    init?(_ letter: Unicode.Scalar) {
        switch letter.value {
        case 0x201C, 0x201D, 0x201E, 0x201F, 0xAB, 0xBB:
            (name, meant) = ("a typographic quotation mark", "\"")
        case 0x2018, 0x2019, 0x201A, 0x201B: (name, meant) = ("a typographic quotation mark", "'")
        case 0x2010...0x2015, 0x2212: (name, meant) = ("a dash", "-")
        case 0xA0, 0x2000...0x200A, 0x202F, 0x205F, 0x3000: (name, meant) = ("a special space", " ")
        case 0xAD, 0x200B...0x200F, 0x202A...0x202E, 0x2060...0x2069, 0xFEFF:
            (name, meant) = ("an invisible character", "")
        case 0xFF01...0xFF5E:
            (name, meant) = (
                "a full-width character", Unicode.Scalar(letter.value - 0xFEE0).map { String($0) } ?? ""
            )
        default: return nil
        }
        self.letter = letter
    }

    /// The first such character in a text.
    static func first(in text: String) -> LookalikeLetter? {
        guard text.utf8.contains(where: { $0 >= 0x80 }) else { return nil }
        return text.unicodeScalars.lazy.compactMap { LookalikeLetter($0) }.first
    }

    /// The text with all such characters replaced.
    static func replaced(in text: String) -> String {
        text.unicodeScalars.map { LookalikeLetter($0)?.meant ?? String($0) }.joined()
    }

    /// The cause and the remedy, for messages.
    var advice: String {
        let code = String(letter.value, radix: 16, uppercase: true)
        let number = String(repeating: "0", count: max(0, 4 - code.count)) + code
        let remedy =
            switch meant {
            case "": "delete it"
            case " ": "type a plain space"
            default: "type `\(meant)`"
            }
        return "it contains \(name) (U+\(number)): \(remedy)"
    }
}
