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

    /// The oldest records beyond the capacity. All members choose the same.
    func surplus(over capacity: Int) -> [TableRecord] {
        guard count > capacity else { return [] }
        let ages = buckets.flatMap { $0.values.map { ($0.version.milliseconds, $0.key) } }
        return ages.sorted(by: <).prefix(count - capacity).compactMap { self[$0.1] }
    }

    /// Returns false if the record has changed or is gone.
    mutating func removeIfUnchanged(_ record: TableRecord) -> Bool {
        guard self[record.key]?.version == record.version else { return false }
        remove(record)
        return true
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
