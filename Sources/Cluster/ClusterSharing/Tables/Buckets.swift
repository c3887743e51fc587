/// The entries of a table by the first bits of their keys, with a checksum for each bucket that members compare.
package struct Buckets<Entry: Sendable>: Sendable {
    package private(set) var entries: [[UInt64: Entry]]
    /// Zero for an empty bucket. They are on the wire.
    package private(set) var checksums: [UInt64]
    package private(set) var count = 0
    private let bits: Int
    private let version: @Sendable (Entry) -> UInt64

    /// - Parameter version: differs between two entries of one key.
    package init(bits: Int, version: @escaping @Sendable (Entry) -> UInt64) {
        (self.bits, self.version) = (bits, version)
        (entries, checksums) = (
            Array(repeating: [:], count: 1 << bits), Array(repeating: 0, count: 1 << bits)
        )
    }

    package subscript(key: UInt64) -> Entry? {
        get { entries[bucket(of: key)][key] }
        set {
            if let old = self[key] { tally(key, old, by: -1) }
            entries[bucket(of: key)][key] = newValue
            if let newValue { tally(key, newValue, by: 1) }
        }
    }

    /// The buckets in which a member with these checksums may have entries that this node lacks.
    package func differing(from theirs: [UInt64]) -> [Int] {
        zip(checksums.indices, theirs).filter { $1 != checksums[$0] && $1 != 0 }.map(\.0)
    }

    private func bucket(of key: UInt64) -> Int { Int(key >> (64 - bits)) }

    private mutating func tally(_ key: UInt64, _ entry: Entry, by step: Int) {
        let mixed = (key ^ version(entry)).multipliedFullWidth(by: 0x9E37_79B9_7F4A_7C15)
        checksums[bucket(of: key)] ^= mixed.high ^ mixed.low
        count += step
    }
}
