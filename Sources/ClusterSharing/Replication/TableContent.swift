/// The records of a table in buckets, with a checksum for each bucket that members compare.
struct TableContent {
    static let bucketCount = 256

    private(set) var buckets = [[UInt64: TableRecord]](repeating: [:], count: bucketCount)
    private(set) var checksums = [UInt64](repeating: 0, count: bucketCount)
    private(set) var count = 0

    subscript(key: UInt64) -> TableRecord? { buckets[Self.bucket(of: key)][key] }

    var records: [TableRecord] { buckets.flatMap(\.values) }

    func lacks(_ version: TableRecord.Version, of key: UInt64) -> Bool {
        self[key].map { $0.version < version } ?? true
    }

    /// Returns false if the table has this record or a newer one.
    mutating func merge(_ record: TableRecord) -> Bool {
        guard lacks(record.version, of: record.key) else { return false }
        if let old = self[record.key] { remove(old) }
        buckets[Self.bucket(of: record.key)][record.key] = record
        tally(record, by: 1)
        return true
    }

    /// Keeps the newest records, so that all members keep the same. Returns the keys of the others.
    mutating func trim(to capacity: Int) -> [UInt64] {
        guard count > capacity else { return [] }
        let ages = buckets.flatMap { $0.values.map { ($0.version.milliseconds, $0.key) } }
        let keys = ages.sorted(by: <).prefix(count - capacity).map(\.1)
        for case let record? in keys.map({ self[$0] }) { remove(record) }
        return keys
    }

    private mutating func remove(_ record: TableRecord) {
        buckets[Self.bucket(of: record.key)][record.key] = nil
        tally(record, by: -1)
    }

    private mutating func tally(_ record: TableRecord, by step: Int) {
        let word = record.key ^ record.version.milliseconds ^ record.version.checksum
        let mixed = word.multipliedFullWidth(by: 0x9E37_79B9_7F4A_7C15)
        checksums[Self.bucket(of: record.key)] ^= mixed.high ^ mixed.low
        count += step
    }

    private static func bucket(of key: UInt64) -> Int { Int(key >> 56) }
}
