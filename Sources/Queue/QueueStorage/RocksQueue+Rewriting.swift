package import MailValues
package import QueueEngine
import StoreFiles

/// Replaces or deletes a ledger line or a note, unless that has changed since it was read.
package struct Rewrite: Sendable {
    let family: Family
    let key: [UInt8]
    let old: [UInt8]
    let new: [UInt8]?

    package static func note(_ key: [UInt8], from old: [UInt8], to new: [UInt8]?) -> Rewrite {
        Rewrite(family: .state, key: Key.notePrefix + key, old: old, new: new)
    }

    /// On the writer's thread. The caller has just read the line of a ledger, and nothing else changes one.
    func add(to batch: Batch, _ database: Database) {
        if family == .ledger {
            batch.note(Key.rewrittenNote, [], to: database)
        } else if (try? database.get(family, key) { $0.dropFirst().elementsEqual(old) }) != true {
            return
        }
        guard let new else { return batch.delete(database[family], key: key) }
        batch.put(database[family], key: key, value: [StoredValue.version] + new)
    }
}

extension RocksQueue {
    /// Returns the new lines of a message, in the same order. Nil deletes all.
    package typealias HistoryEdit = (QueueID, [[UInt8]]) -> [[UInt8]]?
    private typealias History = (id: QueueID, keys: [[UInt8]], lines: [[UInt8]])

    /// Bounds the time for which a rewrite delays new mail.
    private static let rewritesPerCommit = 500
    static let historiesPerStep = 5000

    package func commit(rewrites: [Rewrite]) async throws(StoreError) {
        for batch in rewrites.batches(of: Self.rewritesPerCommit) {
            let result: Result<Void, StoreError> = await withCheckedContinuation { continuation in
                var commit = Inbox.Commit(changes: [], epoch: epoch.number, lane: StoreThreadLane()) {
                    continuation.resume(returning: $0)
                }
                commit.rewrites = Array(batch)
                enqueue(commit)
            }
            try result.get()
        }
    }

    /// Edits the histories of all messages up to a time, or until the task is cancelled. Reads on the caller's thread.
    package func rewriteHistories(until end: Timestamp, _ edit: HistoryEdit) async throws(StoreError) {
        var start: [UInt8] = []
        while !Task.isCancelled {
            let found = try histories(from: start, to: nil).filter { $0.id.time <= end }
            guard let last = found.last else { return }
            try await commit(rewrites: Self.rewrites(of: found, edit))
            start = Key.end(of: last.id)
            await Task.yield()
        }
    }

    package func rewriteHistories(of ids: Set<QueueID>, _ edit: HistoryEdit) async throws(StoreError) {
        var all: [Rewrite] = []
        for id in ids.sorted() {
            all += Self.rewrites(of: try histories(from: id.octets, to: Key.end(of: id)), edit)
        }
        try await commit(rewrites: all)
    }

    private func histories(from start: [UInt8], to end: [UInt8]?) throws(StoreError) -> [History] {
        var found: [History] = []
        try reading { database throws(DatabaseError) in
            try database.walk(.ledger, from: start, to: end) { key, value in
                guard let id = Key.id(key), let line = try? StoredValue.body(of: value) else { return true }
                if id != found.last?.id {
                    guard found.count < Self.historiesPerStep else { return false }
                    found.append((id, [], []))
                }
                found[found.count - 1].keys.append(Array(key))
                found[found.count - 1].lines.append(Array(line))
                return true
            }
        }
        return found
    }

    /// The first line of a message comes last, because an edit needs it again after a crash.
    private static func rewrites(of histories: [History], _ edit: HistoryEdit) -> [Rewrite] {
        histories.flatMap { id, keys, lines in
            let new = edit(id, lines)
            return lines.indices.reversed().filter { new?[$0] != lines[$0] }.map {
                Rewrite(family: .ledger, key: keys[$0], old: lines[$0], new: new?[$0])
            }
        }
    }
}
