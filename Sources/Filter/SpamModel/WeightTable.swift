import OctetKernels

/// The weights by key, in a hash table that the training command lays out.
///
/// The upper 16 bits of a key choose a bucket of four entries. An entry holds the key's lower 8 bits and a signed
/// weight of 8 bits. A lookup reads memory once and has no branch.
struct WeightTable: Sendable, Equatable {
    static let sizeOctets = 8 << 16
    /// Keys with this distance usually lie in neighbouring buckets in memory, so they share a cache line.
    static let neighbourDistance: UInt32 = 0x3C_6EF3

    private let buckets: [UInt64]

    init?(_ octets: ArraySlice<UInt8>) {
        guard octets.count == Self.sizeOctets else { return nil }
        buckets = Array(unsafeUninitializedCapacity: Self.sizeOctets / 8) { buckets, count in
            octets.withUnsafeBytes { file in
                while count < Self.sizeOctets / 8 {
                    buckets[Self.place(ofBucket: count)] = file.loadUnaligned(
                        fromByteOffset: count * 8, as: UInt64.self)
                    count += 1
                }
            }
        }
    }

    /// 0 for a key that the table does not contain.
    @inline(__always)
    subscript(key: UInt32) -> Int {
        // The four parts of keys come first, then the four weights.
        let bucket = UInt64(littleEndian: buckets[Self.place(ofBucket: Int(key >> 8))])
        let differences = UInt32(truncatingIfNeeded: bucket) ^ (key & 0xFF) &* 0x0101_0101
        let matches = (differences &- 0x0101_0101) & ~differences & 0x8080_8080
        return Int(Int8(truncatingIfNeeded: (bucket >> 32) &>> UInt64(matches.trailingZeroBitCount & ~7)))
    }

    /// Begins to load the buckets of these keys, each moved by `shift`.
    func prefetchBuckets(of keys: [[UInt32]], shift: UInt32 = 0) {
        buckets.withUnsafeBufferPointer { buckets in
            for group in keys {
                for key in group {
                    let place = Self.place(ofBucket: Int((key &+ shift) >> 8))
                    prefetch(UnsafeRawBufferPointer(UnsafeBufferPointer(rebasing: buckets[place...place])))
                }
            }
        }
    }

    func sum(_ keys: [UInt32]) -> Int { keys.reduce(0) { $0 + self[$1] } }

    /// `neighbourDistance` is about 0x3C6F buckets, and the factor is the inverse of that number modulo 2^16.
    @inline(__always)
    private static func place(ofBucket number: Int) -> Int { (number &* 0xA28F) & 0xFFFF }
}
