package import MailValues

/// The stamps of all entries, in buckets by the first bits of their keys.
///
/// Two nodes compare the digests of their buckets to find the entries that one of them lacks.
package struct SuppressionIndex: Sendable {
    package static let bucketCount = 4096

    /// Empty until the first entry, so that an unused list costs no memory.
    private var buckets: [[UInt64: Suppression.Stamp]] = []
    private var sums: [UInt64] = []
    /// Entries that are not removals. Expired ones count until they are obsolete.
    package private(set) var count = 0
    package private(set) var removalCount = 0

    package init() {}

    package static func bucket(of key: UInt64) -> Int { Int(key >> 52) }

    /// Zero for an empty bucket.
    package var digests: [UInt64] { sums.isEmpty ? Array(repeating: 0, count: Self.bucketCount) : sums }

    package subscript(key: UInt64) -> Suppression.Stamp? {
        get { buckets.isEmpty ? nil : buckets[Self.bucket(of: key)][key] }
        set {
            if buckets.isEmpty { (sums, buckets) = (digests, Array(repeating: [:], count: Self.bucketCount)) }
            if let old = self[key] { tally(key, old, by: -1) }
            buckets[Self.bucket(of: key)][key] = newValue
            if let newValue { tally(key, newValue, by: 1) }
        }
    }

    /// Returns the keys that it has dropped.
    package mutating func dropObsolete(inBucket number: Int, now: Timestamp) -> [UInt64] {
        guard !buckets.isEmpty else { return [] }
        let keys = buckets[number].compactMap { $0.value.isObsolete(at: now) ? $0.key : nil }
        for key in keys { self[key] = nil }
        return keys
    }

    private mutating func tally(_ key: UInt64, _ stamp: Suppression.Stamp, by step: Int) {
        let mixed = (key ^ stamp.version).multipliedFullWidth(by: 0x9E37_79B9_7F4A_7C15)
        sums[Self.bucket(of: key)] ^= mixed.high ^ mixed.low
        if stamp.reason == .removed { removalCount += step } else { count += step }
    }
}
