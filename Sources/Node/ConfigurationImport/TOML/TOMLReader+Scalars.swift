extension TOMLReader {
    mutating func string(allowsLines: Bool) throws(ImportError) -> String {
        let start = place()
        let quote = rest.removeFirst()
        let hasLines = allowsLines && rest.starts(with: [quote, quote])
        if hasLines {
            rest.removeFirst(2)
            _ = rest.skip("\n")
        }
        var text: ArraySlice<UInt8> = []
        while let octet = rest.first, octet != 0x0A || hasLines {
            if octet == quote, !hasLines {
                rest.removeFirst()
                return text.text
            } else if octet == quote {
                // Up to two quotes may stand before the closing three.
                let quotes = rest.take { $0 == quote }
                guard quotes.count <= 5 else { throw error("too many quotes end this text; remove some") }
                text += quotes.count < 3 ? quotes : quotes.dropFirst(3)
                if quotes.count >= 3 { return text.text }
            } else if octet == 0x5C, quote == 0x22 {
                rest.removeFirst()
                text += try escape(allowsLines: hasLines)
            } else if octet == 0x7F || octet < 0x20 && octet != 0x09 && octet != 0x0A {
                throw error("a text contains a control character; remove it")
            } else {
                text.append(rest.removeFirst())
            }
        }
        throw ImportError(start, "not TOML: a text does not end; add the closing quote")
    }

    private mutating func escape(allowsLines: Bool) throws(ImportError) -> [UInt8] {
        if allowsLines, rest.first(where: { $0 != 0x20 && $0 != 0x09 }) == 0x0A {
            _ = rest.take { $0.isOne(of: " \t\n") }
            return []
        }
        let letter = rest.first ?? 0
        if let (_, octet) = zip("btnfre\"\\".utf8, "\u{8}\t\n\u{C}\r\u{1B}\"\\".utf8).first(where: {
            $0.0 == letter
        }) {
            rest.removeFirst()
            return [octet]
        }
        guard let (_, count) = zip("xuU".utf8, [2, 4, 8]).first(where: { $0.0 == letter }),
            case let digits = rest.dropFirst().prefix(count), digits.count == count,
            digits.allSatisfy(\.isAlphanumeric),
            let scalar = UInt32(digits.text, radix: 16).flatMap(Unicode.Scalar.init)
        else { throw error("a `\\` begins no valid escape; write `\\\\`, or put the text in single quotes") }
        rest.removeFirst(count + 1)
        return Array(String(scalar).utf8)
    }

    mutating func scalar() throws(ImportError) -> TOMLValue.Kind {
        func isInWord(_ octet: UInt8) -> Bool { octet.isAlphanumeric || octet.isOne(of: "+-_.:") }
        var word = rest.take(while: isInWord)
        let shape = word.map { $0.isDigit ? 0x30 : $0 }
        if shape.starts(with: "0000-00-00".utf8) || shape.starts(with: "00:00".utf8) {
            if rest.first == 0x20, rest.dropFirst().first?.isDigit == true, rest.skip(" ") {
                _ = rest.take(while: isInWord)
            }
            return .other
        }
        if ["true", "false"].contains(word.text) { return .flag(word.text == "true") }
        for (prefix, radix) in [("0x", 16), ("0o", 8), ("0b", 2)] where word.skip(prefix) {
            guard let number = Self.digits(word, radix: radix).flatMap({ Int($0, radix: radix) }) else {
                throw invalid()
            }
            return .integer(number)
        }
        let sign = word.skip("-") ? "-" : word.skip("+") ? "+" : ""
        if ["inf", "nan"].contains(word.text) { return .other }
        guard let whole = Self.digits(word.take { !$0.isOne(of: ".eE") }),
            whole == "0" || !whole.hasPrefix("0")
        else { throw invalid() }
        if word.isEmpty, let number = Int(sign + whole) { return .integer(number) }
        guard !word.isEmpty, !word.skip(".") || Self.digits(word.take { !$0.isOne(of: "eE") }) != nil else {
            throw invalid()
        }
        guard word.popFirst() != nil else { return .other }
        _ = word.skip("-") || word.skip("+")
        guard Self.digits(word) != nil else { throw invalid() }
        return .other
    }

    private mutating func invalid() -> ImportError {
        error("a value is missing or invalid; put text in straight quotes")
    }

    /// Without the underscores, which may stand only between digits.
    private static func digits(_ word: ArraySlice<UInt8>, radix: Int = 10) -> String? {
        let groups = word.split(separator: 0x5F, omittingEmptySubsequences: false)
        let areDigits = groups.allSatisfy { group in
            !group.isEmpty
                && group.allSatisfy { (Character(Unicode.Scalar($0)).hexDigitValue ?? radix) < radix }
        }
        return areDigits ? groups.map(\.text).joined() : nil
    }
}
