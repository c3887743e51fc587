import MessageFormat

extension UInt8 {
    var isSpace: Bool { isBlank || self == 0x0D || self == 0x0A || self == 0x0C }
    var isLetter: Bool { self | 0x20 >= 0x61 && self | 0x20 <= 0x7A }
    var isLetterOrDigit: Bool { isLetter || self >= 0x30 && self <= 0x39 }
}

extension [UInt8] {
    var isASCII: Bool { allSatisfy { $0 < 0x80 } }
    /// The length of the UTF-8 byte order mark, which must stay in front.
    var markOctets: Int { starts(with: [0xEF, 0xBB, 0xBF]) ? 3 : 0 }

    /// The index of the next such octet, or `count`.
    func next(_ octet: UInt8, from start: Int) -> Int {
        withUnsafeBytes { OctetSearch.next(octet, in: $0, from: Swift.min(start, $0.count)) }
    }

    func position(of text: String, from start: Int = 0) -> Int? {
        position(of: Array(text.utf8), from: start)
    }

    /// Nil also if `wanted` is empty.
    func position(of wanted: [UInt8], from start: Int = 0) -> Int? {
        guard let first = wanted.first else { return nil }
        var index = next(first, from: start)
        while index < count, !self[index...].starts(with: wanted) { index = next(first, from: index + 1) }
        return index < count ? index : nil
    }

    func hasLine(startingWith text: String) -> Bool {
        starts(with: text.utf8) || position(of: "\n" + text) != nil
    }

    /// Each range includes its line end.
    var lines: some Sequence<Range<Int>> {
        sequence(state: 0) { start -> Range<Int>? in
            guard start < count else { return nil }
            let line = start..<Swift.min(next(0x0A, from: start) + 1, count)
            start = line.upperBound
            return line
        }
    }

    /// - Parameter ranges: in order, and not overlapping.
    func replacing(ranges: [Range<Int>], by new: String) -> [UInt8] {
        var (result, position) = ([UInt8](), 0)
        for range in ranges {
            result += self[position..<range.lowerBound]
            result += new.utf8
            position = range.upperBound
        }
        return result + self[position...]
    }
}
