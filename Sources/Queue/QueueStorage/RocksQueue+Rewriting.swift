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
        let after = QueueID(at: end + .milliseconds(1), entropyHigh: 0, entropyLow: 0)
        let scan = try reading { database throws(DatabaseError) in
            try LedgerScan(before: after, in: database, mayFlush: space.mayTakeMail)
        }
        while !Task.isCancelled, let ids = try nextIDs(of: scan, changedBy: edit) {
            // This reads them again, because the scan misses the lines that have arrived since its start.
            try await rewriteHistories(of: ids, edit)
            await Task.yield()
        }
    }

    package func rewriteHistories(of ids: Set<QueueID>, _ edit: HistoryEdit) async throws(StoreError) {
        var all: [Rewrite] = []
        for id in ids.sorted() {
            let history = try reading { database throws(DatabaseError) in try database.history(of: id) }
            all += Self.rewrites(of: history.filter(\.isReadable), edit)
        }
        try await commit(rewrites: all)
    }

    /// Nil at the end of the scan.
    private func nextIDs(of scan: LedgerScan, changedBy edit: HistoryEdit) throws(StoreError) -> Set<QueueID>?
    {
        var histories: [[LedgerEntry]] = []
        try reading { database throws(DatabaseError) in
            while histories.count < Self.historiesPerStep {
                let history = try scan.nextMessage(in: database)
                guard !history.isEmpty else { break }
                histories.append(history)
            }
        }
        guard !histories.isEmpty else { return nil }
        return Set(histories.filter { !Self.rewrites(of: $0, edit).isEmpty }.map(\.[0].key.id))
    }

    /// The first line of a message comes last, because an edit needs it again after a crash.
    private static func rewrites(of history: [LedgerEntry], _ edit: HistoryEdit) -> [Rewrite] {
        guard let id = history.first?.key.id else { return [] }
        let lines = history.map { Array($0.line) }
        let new = edit(id, lines)
        return lines.indices.reversed().filter { new?[$0] != lines[$0] }.map {
            Rewrite(family: .ledger, key: history[$0].key.octets, old: lines[$0], new: new?[$0])
        }
    }
}
