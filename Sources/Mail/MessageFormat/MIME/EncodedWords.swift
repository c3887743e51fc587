import MailValues

/// Reads and writes `=?charset?B?…?=` and `=?charset?Q?…?=` (RFC 2047 §4).
package enum EncodedWords {
    /// Converts octets from a charset, which is in lower case.
    package typealias Conversion = (_ octets: [UInt8], _ charset: String) -> [UInt8]
    private typealias Word = (octets: [UInt8], charset: ArraySlice<UInt8>, rest: ArraySlice<UInt8>)

    /// Octets of text in one encoded word, which then has 64 characters.
    private static let encodedOctets = 39

    /// The words for a text in UTF-8. RFC 2047 §5: no character is split between two of them.
    package static func encoded(_ text: ArraySlice<UInt8>) -> [[UInt8]] {
        var (words, text): ([[UInt8]], ArraySlice<UInt8>) = ([], text)
        while !text.isEmpty {
            var end = min(text.startIndex + encodedOctets, text.endIndex)
            while end < text.endIndex, end > text.startIndex + 1, text[end] & 0xC0 == 0x80 { end -= 1 }
            words.append("=?UTF-8?B?".utf8 + Base64.encode(text[..<end]) + "?=".utf8)
            text = text[end...]
        }
        return words
    }

    package static func decoded(_ text: [UInt8], convert: Conversion = { octets, _ in octets }) -> [UInt8] {
        var octets: [UInt8] = []
        var rest = text[...]
        while let equals = rest.firstIndex(of: 0x3D) {
            guard var word = firstWord(of: rest[equals...]) else {
                octets += rest[...equals]
                rest = rest[(equals + 1)...]
                continue
            }
            octets += rest[..<equals]
            rest = word.rest
            // RFC 2047 §6.2: white space between two encoded words is not shown.
            while let next = firstWord(of: rest.drop(while: \.isBlank)) {
                rest = rest.drop(while: \.isBlank)
                // Some programs split a character between two words.
                guard next.charset == word.charset else { break }
                word.octets += next.octets
                rest = next.rest
            }
            // RFC 2231 §5: a language may follow the charset.
            octets += convert(word.octets, String(lowering: word.charset.prefix { $0 != 0x2A }))
        }
        return octets + rest
    }

    /// Replaces each `escape` and two hexadecimal digits with the octet that they stand for.
    package static func unescaped(_ text: ArraySlice<UInt8>, escape: UInt8) -> [UInt8] {
        var octets: [UInt8] = []
        octets.reserveCapacity(text.count)
        var index = text.startIndex
        while index < text.endIndex {
            if text[index] == escape, index + 2 < text.endIndex,
                let high = text[index + 1].hexadecimalValue,
                let low = text[index + 2].hexadecimalValue
            {
                octets.append(high << 4 | low)
                index += 3
            } else {
                octets.append(text[index])
                index += 1
            }
        }
        return octets
    }

    private static func firstWord(of text: ArraySlice<UInt8>) -> Word? {
        guard text.starts(with: "=?".utf8) else { return nil }
        let parts = text.dropFirst(2).split(separator: 0x3F, maxSplits: 3, omittingEmptySubsequences: false)
        guard parts.count == 4, parts[3].first == 0x3D else { return nil }
        var octets: [UInt8] = []
        if parts[1].equalsIgnoringCase("q".utf8) {
            let spaced: [UInt8] = parts[2].map { $0 == 0x5F ? 0x20 : $0 }
            octets = unescaped(spaced[...], escape: 0x3D)
        } else if parts[1].equalsIgnoringCase("b".utf8) {
            var decoder = TransferDecoder(.base64)
            // The padding may be missing.
            (Array(parts[2]) + [0x3D]).withUnsafeBytes { decoder.decode($0) { octets += $0 } }
        } else {
            return nil
        }
        return (octets, parts[0], parts[3].dropFirst())
    }
}
