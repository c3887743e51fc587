/// Decodes `=?charset?B?…?=` and `=?charset?Q?…?=` (RFC 2047 §4) to octets. It does not convert the charset.
enum EncodedWords {
    static func decoded(_ text: [UInt8]) -> [UInt8] {
        var octets: [UInt8] = []
        var rest = text[...]
        while !rest.isEmpty {
            guard let word = firstWord(of: rest) else {
                octets.append(rest.removeFirst())
                continue
            }
            octets += word.octets
            // RFC 2047 §6.2: white space between two encoded words is not shown.
            let next = word.rest.drop(while: \.isBlank)
            rest = firstWord(of: next) == nil ? word.rest : next
        }
        return octets
    }

    /// Replaces each `escape` and two hexadecimal digits with the octet that they stand for.
    static func unescaped(_ text: ArraySlice<UInt8>, escape: UInt8) -> [UInt8] {
        var octets: [UInt8] = []
        var rest = text
        while let octet = rest.popFirst() {
            let digits =
                octet == escape
                ? rest.prefix(2).compactMap { Character(Unicode.Scalar($0)).hexDigitValue } : []
            if digits.count == 2 {
                octets.append(UInt8(digits[0] * 16 + digits[1]))
                rest.removeFirst(2)
            } else {
                octets.append(octet)
            }
        }
        return octets
    }

    private static func firstWord(of text: ArraySlice<UInt8>) -> (octets: [UInt8], rest: ArraySlice<UInt8>)? {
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
        return (octets, parts[3].dropFirst())
    }
}
