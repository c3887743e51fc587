package import Bounces

/// Finds the mail addresses in plain text or JSON.
package enum AddressText {
    /// The top-level domain is reserved, so nobody has an address there.
    package static let erasedDomain = "erased.invalid"
    package static let mask = "erased@" + erasedDomain

    /// Puts `mask` in the place of each chosen address. The end of a longer address is not an address.
    package static func masking(_ text: [UInt8], where isChosen: (ListAddress) -> Bool) -> [UInt8] {
        var (result, copied) = ([UInt8](), 0)
        for at in text.indices where text[at] == UInt8(ascii: "@") {
            var domain = text[(at + 1)...].prefix(ListAddress.octetsLongest).prefix(while: isInDomain)
            while domain.last == UInt8(ascii: ".") { domain.removeLast() }
            let local = text[copied..<at].suffix(ListAddress.octetsLongest)
            let start = starts(in: local, closedBy: text[domain.endIndex...].first).first { start in
                let octets = text[start..<domain.endIndex].filter { $0 != backslash }
                return ListAddress(String(decoding: octets, as: UTF8.self)).map(isChosen) == true
            }
            guard let start else { continue }
            result += text[copied..<start]
            result += mask.utf8
            copied = domain.endIndex
        }
        return copied == 0 ? text : result + text[copied...]
    }

    private static let (backslash, quote) = (UInt8(ascii: "\\"), UInt8(ascii: "\""))

    /// Where the local part at the end of the text may begin.
    private static func starts(in text: ArraySlice<UInt8>, closedBy next: UInt8?) -> [Int] {
        if text.last == quote {
            guard let open = text.dropLast().lastIndex(of: quote) else { return [] }
            let isEscaped = text[..<open].last == backslash
            return isEscaped == (text.dropLast().last == backslash) ? [isEscaped ? open - 1 : open] : []
        }
        // JSON may escape a slash.
        let gap = text.indices.last { !isInLocalPart(text[$0]) && !text[$0...].starts(with: #"\/"#.utf8) }
        var word = text[(gap.map { $0 + 1 } ?? text.startIndex)...]
        // An escape of JSON, such as \t or \u0009.
        if !text[..<word.startIndex].reversed().prefix(while: { $0 == backslash }).count.isMultiple(of: 2) {
            word = word.dropFirst(word.first == UInt8(ascii: "u") ? 5 : 1)
        }
        let isQuoted = word.first.map { $0 == next && "'`".utf8.contains($0) } == true
        return [isQuoted ? word.startIndex + 1 : word.startIndex]
    }

    private static func isInDomain(_ octet: UInt8) -> Bool {
        switch Unicode.Scalar(octet) {
        case "a"..."z", "A"..."Z", "0"..."9", "-", ".", "_": true
        default: octet >= 0x80
        }
    }

    /// RFC 5322 §3.2.3
    private static func isInLocalPart(_ octet: UInt8) -> Bool {
        isInDomain(octet) || "!#$%&'*+/=?^`{|}~".utf8.contains(octet)
    }
}
