/// The keys of the suppression list that begin with the same bits: a bucket, or a part of one.
package struct KeyRange: Sendable, Equatable {
    package static let bucketBits = 12
    /// In one call between members.
    package static let countMost = 1024
    private static let partBits = 3

    /// A one, and then the common bits. It is on the wire.
    package let word: UInt64

    package init(bucket: Int) { word = UInt64(1 << Self.bucketBits | bucket) }

    private init(word: UInt64) { self.word = word }

    /// Nil unless each range lies within a bucket, and after the one before it.
    package static func list(_ words: [UInt64]) -> [KeyRange]? {
        guard words.count <= countMost, words.allSatisfy({ $0 >> bucketBits > 0 }) else { return nil }
        let ranges = words.map(KeyRange.init(word:))
        return zip(ranges, ranges.dropFirst()).allSatisfy { $0.last < $1.first } ? ranges : nil
    }

    package static func bucket(of key: UInt64) -> Int { Int(key >> (64 - bucketBits)) }

    package var bucket: Int { Self.bucket(of: first) }
    package var first: UInt64 { word << freeBits }
    package var last: UInt64 { first | (1 << freeBits - 1) }
    private var freeBits: Int { word.leadingZeroBitCount + 1 }

    /// In order. Empty if the range is too small to divide.
    package var parts: [KeyRange] {
        guard freeBits > Self.partBits else { return [] }
        let count: UInt64 = 1 << Self.partBits
        return (0..<count).map { KeyRange(word: word * count + $0) }
    }
}
