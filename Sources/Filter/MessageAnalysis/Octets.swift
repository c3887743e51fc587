import MessageFormat

extension UInt8 {
    var isDigit: Bool { self &- 0x30 < 10 }
    var isLetter: Bool { (self | 0x20) &- 0x61 < 26 }
    var isLetterOrDigit: Bool { isLetter || isDigit }
    /// Space, tab, line end or form feed.
    var isSpace: Bool { self <= 0x20 && (self == 0x20 || self &- 9 < 5 && self != 11) }
    /// Can be part of a host name in ASCII.
    var isHostText: Bool { isLetterOrDigit || self == "." || self == "-" || self == "_" }

    var hexValue: Int? {
        isDigit ? Int(self) - 0x30 : (self | 0x20) &- 0x61 < 6 ? Int(self | 0x20) - 0x57 : nil
    }

    @inline(__always) static func == (octet: UInt8, ascii: Unicode.Scalar) -> Bool {
        UInt32(octet) == ascii.value
    }
    @inline(__always) static func != (octet: UInt8, ascii: Unicode.Scalar) -> Bool {
        UInt32(octet) != ascii.value
    }
    @inline(__always) static func ~= (ascii: Unicode.Scalar, octet: UInt8) -> Bool { octet == ascii }
}

/// Scanning by index. All access is bounds-checked, because strangers write the input.
extension RandomAccessCollection<UInt8> where Index == Int {
    /// The octet at `index`, or 0 outside the collection.
    @inline(__always) func at(_ index: Int) -> UInt8 {
        index >= startIndex && index < endIndex ? self[index] : 0
    }

    /// The first index from `start` whose octet does not match, or the end.
    @inline(__always) func skip(from start: Int, while matches: (UInt8) -> Bool) -> Int {
        var index = Swift.min(start, endIndex)
        while index < endIndex, matches(self[index]) { index += 1 }
        return index
    }

    /// The start of the run of matching octets that ends before `end`.
    @inline(__always) func skipBack(from end: Int, while matches: (UInt8) -> Bool) -> Int {
        var index = end
        while index > startIndex, matches(self[index - 1]) { index -= 1 }
        return index
    }

    /// The first index of `ascii` from `start`, or the end.
    @inline(__always) func find(_ ascii: Unicode.Scalar, from start: Int) -> Int {
        guard start >= startIndex, start < endIndex else { return endIndex }
        return withContiguousStorageIfAvailable {
            startIndex
                + OctetSearch.next(
                    UInt8(ascii: ascii), in: UnsafeRawBufferPointer($0), from: start - startIndex)
        } ?? skip(from: start) { $0 != ascii }
    }

    /// Whether `word`, which is in lower case, stands at `index` in any case.
    @inline(__always) func has(_ word: StaticString, at index: Int) -> Bool {
        guard index >= startIndex, index + word.utf8CodeUnitCount <= endIndex else { return false }
        for offset in 0..<word.utf8CodeUnitCount
        where self[index + offset].loweredASCII != word.utf8Start[offset] {
            return false
        }
        return true
    }

    func begins(_ word: StaticString) -> Bool { has(word, at: startIndex) }
    func spells(_ word: StaticString) -> Bool { count == word.utf8CodeUnitCount && begins(word) }
    func position(of word: StaticString) -> Int? { (startIndex..<endIndex).first { has(word, at: $0) } }
    func mentions(_ word: StaticString) -> Bool { position(of: word) != nil }

    var trimmed: SubSequence {
        let start = skip(from: startIndex) { $0 <= 0x20 }
        return self[start..<Swift.max(start, skipBack(from: endIndex) { $0 <= 0x20 })]
    }

    var isASCII: Bool {
        withContiguousStorageIfAvailable { $0.reduce(0, |) < 0x80 } ?? allSatisfy { $0 < 0x80 }
    }

    /// Nil unless all octets are digits and the value fits in 32 bits.
    func number(radix: Int = 10) -> Int? {
        var value = 0
        for octet in self {
            guard let digit = octet.hexValue, digit < radix else { return nil }
            value = value * radix + digit
            guard value <= UInt32.max else { return nil }
        }
        return isEmpty ? nil : value
    }
}
