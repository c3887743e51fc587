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
            let bucket = bucket(of: key)
            let old =
                if let newValue { entries[bucket].updateValue(newValue, forKey: key) } else {
                    entries[bucket].removeValue(forKey: key)
                }
            if let old { tally(key, old, by: -1) }
            if let newValue { tally(key, newValue, by: 1) }
        }
    }

    /// The buckets in which a member with these checksums may have entries that this node lacks.
    package func differing(from theirs: [UInt64]) -> [Int] {
        zip(checksums.indices, theirs).filter { $1 != checksums[$0] && $1 != 0 }.map(\.0)
    }

    /// Of one entry. That of several entries is the XOR of theirs.
    package static func checksum(of key: UInt64, version: UInt64) -> UInt64 {
        let mixed = (key ^ version).multipliedFullWidth(by: 0x9E37_79B9_7F4A_7C15)
        return mixed.high ^ mixed.low
    }

    private func bucket(of key: UInt64) -> Int { Int(key >> (64 - bits)) }

    private mutating func tally(_ key: UInt64, _ entry: Entry, by step: Int) {
        checksums[bucket(of: key)] ^= Self.checksum(of: key, version: version(entry))
        count += step
    }
}
