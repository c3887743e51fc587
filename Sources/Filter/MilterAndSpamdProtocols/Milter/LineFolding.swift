import MessageFormat

/// Folds the header lines of one milter that are too long for SMTP, and keeps that milter's signatures valid.
struct LineFolding {
    /// Without the line end.
    static let lineOctetsLongest = 998

    private enum Freedom: Comparable {
        /// "simple" canonicalization allows no change, except in a signature's own `b=`.
        case none
        /// "relaxed" canonicalization ignores a line end before a blank.
        case atBlanks
        case anywhere
    }

    private static let signatureNames: Set = ["dkim-signature", "arc-message-signature", "arc-seal"]

    /// By lower-case name, for the fields that a signature covers. ARC's seal is always "relaxed".
    private var signed = ["arc-authentication-results": Freedom.atBlanks, "arc-message-signature": .atBlanks]

    /// `fields` are all that the milter has added or changed.
    init(_ fields: [EditableMessage.Field]) {
        for field in fields where Self.signatureNames.contains(Self.word(field.name[...])) {
            for name in Self.tag("h", in: field.value)?.split(separator: 0x3A).map(Self.word) ?? [] {
                signed[name] = min(signed[name] ?? .anywhere, Self.freedom(underSignature: field))
            }
        }
    }

    /// The value with its new line ends. A line stays too long if a signature forbids each place.
    func folded(_ field: EditableMessage.Field) -> [UInt8] {
        let (name, value) = (Self.word(field.name[...]), field.value)
        var (freedom, unsigned) = (signed[name] ?? .anywhere, 0..<0)
        if Self.signatureNames.contains(name) {
            if signed[name] == nil { unsigned = Self.tag("b", in: value)?.indices ?? unsigned }
            freedom = min(freedom, Self.freedom(underSignature: field))
        }
        func isBeforeBlank(_ index: Int) -> Bool {
            freedom != .none && value[index].isBlank && !value[index - 1].isBlank
        }
        func isFree(_ index: Int) -> Bool {
            // Not inside a UTF-8 character.
            (freedom == .anywhere || unsigned.contains(index)) && value[index] & 0xC0 != 0x80
        }
        var result: [UInt8] = []
        var column = field.name.count + 1
        for var line in value.split(separator: 0x0A, omittingEmptySubsequences: false) {
            if line.last == 0x0D { line.removeLast() }
            if line.startIndex > 0 { result += [0x0D, 0x0A] }
            while column + line.count > Self.lineOctetsLongest {
                // Some programs take a line of only blanks for the end of the header, so both parts need text.
                guard let first = column == 0 ? line.firstIndex(where: { !$0.isBlank }) : line.startIndex,
                    let last = line.lastIndex(where: { !$0.isBlank })
                else { break }
                let places = (first..<last + 1).dropFirst()
                let fitting = places.prefix { column + $0 - line.startIndex <= Self.lineOctetsLongest }
                guard
                    let cut = fitting.last(where: isBeforeBlank) ?? fitting.last(where: isFree)
                        ?? places.first(where: { isBeforeBlank($0) || isFree($0) })
                else { break }
                column = value[cut].isBlank ? 0 : 1
                result += Array(line[..<cut]) + (column == 0 ? [0x0D, 0x0A] : [0x0D, 0x0A, 0x20])
                line = line[cut...]
            }
            result += line
            column = 0
        }
        return result
    }

    private static func freedom(underSignature field: EditableMessage.Field) -> Freedom {
        let isRelaxed = tag("c", in: field.value).map(word)?.hasPrefix("relaxed") == true
        return isRelaxed || word(field.name[...]) == "arc-seal" ? .atBlanks : .none
    }

    private static func tag(_ name: String, in signature: [UInt8]) -> ArraySlice<UInt8>? {
        signature.split(separator: 0x3B).lazy.map { $0.split(separator: 0x3D, maxSplits: 1) }
            .first { $0.count == 2 && word($0[0]) == name }?[1]
    }

    /// In lower case, without white space.
    private static func word(_ octets: ArraySlice<UInt8>) -> String {
        String(decoding: octets.filter { $0 > 0x20 }, as: UTF8.self).lowercased()
    }
}
