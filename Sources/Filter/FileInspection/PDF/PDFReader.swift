/// Reads the values of a PDF or of a content stream one after the other (ISO 32000 §7.2). It never fails.
struct PDFReader {
    private static let nestingDeepest = 24
    private static let elementsMost = 20_000

    let octets: [UInt8]
    var index = 0

    private var current: UInt8 { index < octets.count ? octets[index] : 0x20 }

    init(_ octets: [UInt8], at index: Int = 0) { (self.octets, self.index) = (octets, index) }

    /// Nil at the end.
    mutating func next(depth: Int = 0) -> PDFValue? {
        skipSpace()
        guard index < octets.count else { return nil }
        let first = octets[index]
        index += 1
        switch Unicode.Scalar(first) {
        case "/": return .name(name())
        case "(": return .string(literalString())
        case "[": return .array(values(until: "]", depth: depth))
        case "<" where current == first:
            index += 1
            return .dictionary(Self.pairs(values(until: ">>", depth: depth)))
        case "<": return .string(hexadecimalString())
        case ">" where current == first:
            index += 1
            return .word(">>")
        case "0"..."9", "-", "+", ".":
            index -= 1
            return .number(number())
        default:
            let start = index - 1
            while Self.isRegular(first), Self.isRegular(current) { index += 1 }
            return .word(String(decoding: octets[start..<index], as: UTF8.self))
        }
    }

    /// The values before this keyword, with `1 0 R` as one reference.
    mutating func values(until end: String, depth: Int = 0) -> [PDFValue] {
        var values: [PDFValue] = []
        while depth < Self.nestingDeepest, values.count < Self.elementsMost,
            let value = next(depth: depth + 1)
        {
            guard let word = value.word else {
                values.append(value)
                continue
            }
            if word == end { break }
            if word == "endobj" || word == "stream" {
                index -= word.utf8.count
                break
            }
            if word == "R", values.count >= 2, let number = values[values.count - 2].count {
                values.replaceSubrange((values.count - 2)..., with: [.reference(number)])
            } else {
                values.append(value)
            }
        }
        return values
    }

    static func pairs(_ values: [PDFValue]) -> [String: PDFValue] {
        var (entries, rest) = ([String: PDFValue](), values[...])
        while let key = rest.popFirst() {
            if let name = key.name { entries[name] = rest.popFirst() }
        }
        return entries
    }

    /// §7.3.4.3, and the filter of §7.4.2.
    mutating func hexadecimalString() -> [UInt8] {
        var (string, isLow) = ([UInt8](), false)
        while index < octets.count, current != UInt8(ascii: ">") {
            if let digit = Self.digit(current) {
                if isLow { string[string.count - 1] |= digit } else { string.append(digit << 4) }
                isLow.toggle()
            }
            index += 1
        }
        index = min(index + 1, octets.count)
        return string
    }

    private mutating func skipSpace() {
        var isComment = false
        while index < octets.count {
            let octet = octets[index]
            isComment = octet == UInt8(ascii: "%") || isComment && octet != 0x0A && octet != 0x0D
            guard isComment || octet <= 0x20 else { return }
            index += 1
        }
    }

    private static func isRegular(_ octet: UInt8) -> Bool {
        switch Unicode.Scalar(octet) {
        case "\0"..." ", "/", "<", ">", "[", "]", "(", ")", "%", "{", "}": false
        default: true
        }
    }

    private static func digit(_ octet: UInt8) -> UInt8? {
        octet &- 0x30 < 10 ? octet - 0x30 : (octet | 0x20) &- 0x61 < 6 ? (octet | 0x20) - 0x57 : nil
    }

    private mutating func number() -> Double {
        var (value, scale, isFraction) = (0.0, current == UInt8(ascii: "-") ? -1.0 : 1.0, false)
        repeat {
            if current == UInt8(ascii: ".") { isFraction = true }
            if current &- 0x30 < 10, value < 1e15 {
                value = value * 10 + Double(current - 0x30)
                if isFraction { scale /= 10 }
            }
            index += 1
        } while current &- 0x30 < 10 || current == UInt8(ascii: ".")
        return value * scale
    }

    private mutating func name() -> String {
        var name: [UInt8] = []
        while Self.isRegular(current) {
            if current == UInt8(ascii: "#"), index + 2 < octets.count,
                let high = Self.digit(octets[index + 1]),
                let low = Self.digit(octets[index + 2])
            {
                name.append(high << 4 | low)
                index += 3
            } else {
                name.append(current)
                index += 1
            }
        }
        return String(decoding: name, as: UTF8.self)
    }

    /// §7.3.4.2
    private mutating func literalString() -> [UInt8] {
        var (string, open) = ([UInt8](), 1)
        while index < octets.count {
            let octet = octets[index]
            index += 1
            if octet == UInt8(ascii: "\\") {
                if let escaped = escape() { string.append(escaped) }
                continue
            }
            if octet == UInt8(ascii: "(") { open += 1 }
            if octet == UInt8(ascii: ")") { open -= 1 }
            if open == 0 { break }
            string.append(octet)
        }
        return string
    }

    private mutating func escape() -> UInt8? {
        guard index < octets.count else { return nil }
        let (start, first) = (index, current)
        var value: UInt8 = 0
        while index < start + 3, current &- 0x30 < 8 {
            (value, index) = (value &<< 3 | (current - 0x30), index + 1)
        }
        guard index == start else { return value }
        index += 1
        switch Unicode.Scalar(first) {
        case "\n", "\r": return nil
        case "n", "r", "t", "b", "f": return 0x0A
        default: return first
        }
    }
}
