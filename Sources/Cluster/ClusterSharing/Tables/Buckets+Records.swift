/// The content of a `ReplicatedTable`.
extension Buckets<TableRecord> {
    var records: [TableRecord] { entries.flatMap { $0.values } }

    func lacks(_ version: TableRecord.Version, of key: UInt64) -> Bool {
        self[key].map { $0.version < version } ?? true
    }

    /// Returns false if the table has this record or a newer one.
    mutating func merge(_ record: TableRecord) -> Bool {
        guard lacks(record.version, of: record.key) else { return false }
        self[record.key] = record
        return true
    }

    /// The oldest records beyond the capacity. All members choose the same.
    func surplus(over capacity: Int) -> [TableRecord] {
        guard count > capacity else { return [] }
        let ages = entries.flatMap { $0.values.map { ($0.version.milliseconds, $0.key) } }
        return ages.sorted(by: <).prefix(count - capacity).compactMap { self[$0.1] }
    }

    /// Returns false if the record has changed or is gone.
    mutating func removeIfUnchanged(_ record: TableRecord) -> Bool {
        guard self[record.key]?.version == record.version else { return false }
        self[record.key] = nil
        return true
    }
}
