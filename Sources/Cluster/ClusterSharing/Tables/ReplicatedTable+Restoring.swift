package import MailValues
package import QueueEngine

extension ReplicatedTable {
    /// Merges the records of a table from one store into another, while no node uses them. Reads on the caller's thread.
    ///
    /// - Parameter writes: Gets the merged records, and returns further values with their times.
    package static func merge(
        _ name: String, of source: any QueueStore, into target: any QueueStore,
        adding writes: ([UInt64: TableRecord]) -> [(UInt64, [UInt8], Timestamp)]
    ) async throws(StoreError) {
        let prefix = Array(Self.prefix(of: name).utf8)
        var (records, changed) = ([UInt64: TableRecord](), Set<UInt64>())
        func take(_ record: TableRecord?, isStored: Bool) {
            guard let record, records[record.key].map({ $0.version < record.version }) ?? true else { return }
            records[record.key] = record
            if !isStored { changed.insert(record.key) }
        }
        for store in [target, source] {
            try store.notes(under: prefix) { _, octets in
                take(TableRecord(octets: octets), isStored: store === target)
                return true
            }
        }
        for (key, value, time) in writes(records) {
            take(
                TableRecord(key: key, value: value, milliseconds: UInt64(clamping: time.milliseconds)),
                isStored: false)
        }
        guard !changed.isEmpty else { return }
        try await target.commit(
            changed.map { .note(key: TableRecord.noteKey($0, under: prefix), value: records[$0]?.octets) })
    }
}
