import MessageFormat

extension [UInt8] {
    /// Four octets, little-endian.
    init(number: Int) { self = (0..<4).map { UInt8(truncatingIfNeeded: number >> (8 * $0)) } }

    /// Up to `length` octets from `offset`; fewer at the end.
    func slice(_ offset: Int, _ length: Int) -> ArraySlice<UInt8> { dropFirst(offset).prefix(length) }

    /// A little-endian number of at most four octets. Octets after the end count as 0.
    func number(at offset: Int, octets length: Int = 4) -> Int {
        (0..<length).reduce(0) { offset + $1 < count ? $0 | Int(self[offset + $1]) << (8 * $1) : $0 }
    }

    func has(_ word: StaticString, at offset: Int) -> Bool {
        offset + word.utf8CodeUnitCount <= count
            && (0..<word.utf8CodeUnitCount).allSatisfy { self[offset + $0] == word.utf8Start[$0] }
    }

    func find(_ word: StaticString, from start: Int = 0) -> Int? {
        var index = start
        while index < count {
            index = withUnsafeBytes { OctetSearch.next(word.utf8Start[0], in: $0, from: index) }
            if has(word, at: index) { return index }
            index += 1
        }
        return nil
    }
}
