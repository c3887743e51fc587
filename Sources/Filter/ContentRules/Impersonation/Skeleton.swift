import MailValues

/// Reduces text to how it looks, so that `PayPaI`, `paypa1` and `pаypаl` with Cyrillic letters are equal.
enum Skeleton {
    /// Only this many words and characters of a name or subject are compared.
    static let wordsMost = 24
    static let charactersMost = 1_000

    /// Each group is a letter and those that look like it.
    private static let plainLetters: [Unicode.Scalar: UInt8] = {
        let groups = """
            aàáâãäåāăąạảɑаαАΑ bВΒь cçćčсСϲ dďđԁ eèéêëēėęěẹеёЕΕ gğġɡ hһНΗ iìíîïīıịіїιІΙ jјЈ kķкКκΚ lłľĺӏ mМΜṃ \
            nñńňņΝո oòóôõöøōőọоОοΟօ pрРρΡ qԛ rřŕ sśşšșѕЅ tţťțТΤ uùúûüūůűụυս vνѵ wԝ xхХχΧ yýÿуУΥ zźżžΖ
            """
        let pairs = groups.unicodeScalars.split(separator: " ").flatMap { group in
            group.dropFirst().map { ($0, UInt8(ascii: group[group.startIndex])) }
        }
        return Dictionary(pairs) { first, _ in first }
    }()

    static func of(_ text: String) -> [UInt8] {
        guard text.isASCII else { return Array(words(of: text).joined().utf8) }
        var skeleton: [UInt8] = []
        skeleton.reserveCapacity(text.utf8.count)
        text.withOctets {
            for octet in $0 where octet.isAlphanumeric { append(octet.lowercased, to: &skeleton) }
        }
        return skeleton
    }

    static func words(of text: String) -> [String] {
        var words: [String] = []
        var word: [UInt8] = []
        word.reserveCapacity(32)
        for scalar in text.unicodeScalars.prefix(charactersMost) {
            if let octet = scalar.isASCII ? UInt8(scalar.value) : plain(scalar), octet.isAlphanumeric {
                append(octet.lowercased, to: &word)
            } else if isInvisible(scalar) || (0x300...0x36F).contains(scalar.value) {
                continue
            } else if !scalar.isASCII, scalar.properties.isAlphabetic {
                word += scalar.properties.lowercaseMapping.utf8
            } else if !word.isEmpty {
                words.append(word.text)
                word.removeAll(keepingCapacity: true)
                if words.count == wordsMost { break }
            }
        }
        if !word.isEmpty { words.append(word.text) }
        return words
    }

    /// The words that look Latin but have letters of other alphabets, or invisible characters between letters.
    static func disguisedWords(in text: String) -> [String] {
        guard text.withOctets(mayBeDisguised) else { return [] }
        return Array(text.unicodeScalars).split { $0.isASCII && !UInt8($0.value).isLetter }.filter { word in
            let latin = word.count(where: \.isASCII)
            guard latin < word.count else { return false }
            if word.count(where: { mathematicalLetters.contains($0.value) }) >= 3 { return true }
            guard latin >= 2, word.count >= 4 else { return false }
            let foreign = word.filter { (0x370...0x58F).contains($0.value) }
            if !foreign.isEmpty { return foreign.allSatisfy { plainLetters[$0] != nil } }
            // A soft hyphen is a normal part of long words.
            let inner = word.drop { !$0.isASCII }.reversed().drop { !$0.isASCII }
            return inner.contains { isInvisible($0) && $0.value != 0xAD }
        }.map { String(String.UnicodeScalarView($0)) }
    }

    /// A quick test of the UTF-8 that most text fails.
    private static func mayBeDisguised(_ octets: UnsafeBufferPointer<UInt8>) -> Bool {
        guard octets.reduce(0, |) >= 0x80 else { return false }
        return octets.indices.contains { index in
            guard octets[index] >= 0xCD else { return false }
            let followsLetter = index > 0 && octets[index - 1].isLetter
            switch (octets[index], octets[index + 1]) {
            case (0xF0, 0x9D): return true
            case (...0xD6, _): return followsLetter || octets.dropFirst(index + 2).first?.isLetter == true
            // Dashes and quotation marks are common.
            case (0xE2, 0x80): return followsLetter && !(0x90...0xA9).contains(octets[index + 2])
            default: return followsLetter
            }
        }
    }

    private static let mathematicalLetters: ClosedRange<UInt32> = 0x1D400...0x1D6A3

    /// The ASCII character that looks like one outside ASCII.
    private static func plain(_ scalar: Unicode.Scalar) -> UInt8? {
        switch scalar.value {
        case 0xFF01...0xFF5E: UInt8(scalar.value - 0xFEE0)
        case mathematicalLetters: 0x61 + UInt8((scalar.value - mathematicalLetters.lowerBound) % 26)
        default:
            [String(scalar), scalar.properties.lowercaseMapping, scalar.properties.uppercaseMapping]
                .lazy.compactMap { $0.unicodeScalars.first.flatMap { plainLetters[$0] } }.first
        }
    }

    private static func isInvisible(_ scalar: Unicode.Scalar) -> Bool {
        !scalar.isASCII && scalar.properties.isDefaultIgnorableCodePoint
    }

    @inline(__always)
    private static func append(_ octet: UInt8, to word: inout [UInt8]) {
        switch (Unicode.Scalar(word.last ?? 0), Unicode.Scalar(octet)) {
        case ("r", "n"): word[word.count - 1] = UInt8(ascii: "m")
        case ("v", "v"): word[word.count - 1] = UInt8(ascii: "w")
        case (_, "i"), (_, "1"): word.append(UInt8(ascii: "l"))
        case (_, "0"): word.append(UInt8(ascii: "o"))
        default: word.append(octet)
        }
    }
}
