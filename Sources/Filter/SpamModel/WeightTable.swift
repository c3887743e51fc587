/// The weights by key, in a hash table that the training command lays out.
///
/// The upper 16 bits of a key choose a bucket of four entries. An entry holds the key's lower 8 bits and a signed
/// weight of 8 bits. A lookup reads memory once and has no branch.
struct WeightTable: Sendable, Equatable {
    static let sizeOctets = 8 << 16

    private let buckets: [UInt64]

    init?(_ octets: ArraySlice<UInt8>) {
        guard octets.count == Self.sizeOctets else { return nil }
        buckets = Array(unsafeUninitializedCapacity: Self.sizeOctets / 8) { buckets, count in
            octets.withUnsafeBytes { UnsafeMutableRawBufferPointer(buckets).copyMemory(from: $0) }
            count = Self.sizeOctets / 8
        }
    }

    /// 0 for a key that the table does not contain.
    @inline(__always)
    subscript(key: UInt32) -> Int {
        // The four parts of keys come first, then the four weights.
        let bucket = UInt64(littleEndian: buckets[Int(key >> 8)])
        let differences = UInt32(truncatingIfNeeded: bucket) ^ (key & 0xFF) &* 0x0101_0101
        let matches = (differences &- 0x0101_0101) & ~differences & 0x8080_8080
        return Int(Int8(truncatingIfNeeded: (bucket >> 32) &>> UInt64(matches.trailingZeroBitCount & ~7)))
    }

    func sum(_ keys: [UInt32]) -> Int { keys.reduce(0) { $0 + self[$1] } }
}
