import MessageFormat

/// A fixed table of words of up to 16 octets. A lookup creates no string, which `Dictionary` would need.
struct Keywords<Value: Sendable>: Sendable {
    private var keys = [UInt128](repeating: 0, count: 1024)
    private var values = [Value?](repeating: nil, count: 1024)

    /// Each row has words that are separated by spaces, and their value.
    init(_ rows: [(words: String, value: Value)]) {
        for (words, value) in rows {
            for word in words.utf8.split(whereSeparator: \.isSpace).map(Array.init) {
                let key = word.key(word.indices, keepsCase: true)
                let slot = slot(key)
                (keys[slot], values[slot]) = (key, value)
            }
        }
    }

    subscript(key: UInt128) -> Value? { values[slot(key)] }

    private func slot(_ key: UInt128) -> Int {
        var slot = Int((UInt64(truncatingIfNeeded: key) &* 0x9E37_79B9_7F4A_7C15) >> 54)
        while keys[slot] != key, keys[slot] != 0 { slot = (slot + 1) & 1023 }
        return slot
    }
}

extension RandomAccessCollection<UInt8> where Index == Int {
    /// A word as a key for `Keywords`; 0 if it is too long.
    @inline(__always) func key(_ range: Range<Int>, keepsCase: Bool = false) -> UInt128 {
        guard range.count <= 16 else { return 0 }
        // A short word is read without a loop, whose end the processor would mispredict.
        if (1...8).contains(range.count), range.lowerBound >= startIndex, range.lowerBound + 8 <= endIndex,
            let block = withContiguousStorageIfAvailable({
                UnsafeRawBufferPointer($0).loadUnaligned(
                    fromByteOffset: range.lowerBound - startIndex, as: UInt64.self)
            })
        {
            let word = block.bigEndian &>> (64 - 8 * range.count)
            return UInt128(keepsCase ? word : word.loweredASCII)
        }
        var key: UInt128 = 0
        for index in range { key = key &<< 8 | UInt128(keepsCase ? self[index] : self[index].loweredASCII) }
        return key
    }
}

extension UInt64 {
    /// Eight octets with their ASCII letters in lower case.
    fileprivate var loweredASCII: UInt64 {
        let ascii = self & 0x7F7F_7F7F_7F7F_7F7F
        let (fromA, afterZ) = (ascii &+ 0x3F3F_3F3F_3F3F_3F3F, ascii &+ 0x2525_2525_2525_2525)
        let capitals: UInt64 = fromA & ~(afterZ | self) & 0x8080_8080_8080_8080
        return self | capitals >> 2
    }
}
