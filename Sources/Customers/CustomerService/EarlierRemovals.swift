import Cryptography
import CustomerObjects
import MailValues
import QueueEngine

/// The objects that were removed in a log that a restore has replaced. A later restore lists those that it brings back.
///
/// The store has only a digest of each name, so an erasure need not look at them.
struct EarlierRemovals {
    private static let prefix = Array("customers/earlier-removal/".utf8)

    /// By the key of the note. An object that was created later is another one with the same name.
    private var times: [[UInt8]: Timestamp] = [:]

    /// Those that `log` has made or has kept from an earlier restore, unless it has such an object again.
    init(in log: LogStore) throws(StoreError) {
        try log.store.notes(under: Self.prefix) { key, value in
            times[key] = Timestamp(milliseconds: Int64(clamping: UInt64(bigEndian: value.prefix(8))))
            return true
        }
        for number in stride(from: log.state.first, through: log.state.head.number, by: 1) {
            guard let entry = log.entry(number) else { continue }
            for record in entry.records where record.isRemoval { insert(record, at: entry.at) }
        }
        guard !times.isEmpty else { return }
        for record in log.directory.allRecords { times[Self.key(of: record)] = nil }
    }

    func contains(_ record: ObjectRecord) -> Bool {
        !times.isEmpty && times[Self.key(of: record)].map { record.stamp.createdAt <= $0 } == true
    }

    mutating func insert(_ record: ObjectRecord, at time: Timestamp) {
        let key = Self.key(of: record)
        times[key] = max(times[key] ?? time, time)
    }

    func add(to store: any QueueStore) async throws(StoreError) {
        guard !times.isEmpty else { return }
        try await store.commit(
            times.map { .note(key: $0, value: UInt64(clamping: $1.milliseconds).bigEndianOctets) })
    }

    private static func key(of record: ObjectRecord) -> [UInt8] {
        prefix + SHA256.digest(of: Array("\(record.key.kind)/\(record.key.name)".utf8)).prefix(16)
    }
}
