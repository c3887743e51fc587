import Glibc
package import QueueEngine
import StoreFiles

/// Statistics and maintenance operations.
extension RocksQueue {
    /// Nil unless the disk hangs. The store refuses nothing then, because the write may still succeed.
    package var stall: String? { health.stall() }

    /// How long the last write took, if the disk is too slow for the work of a cluster.
    package var slowWrite: Duration? { health.slowWrite() }

    /// How much more it can write before it refuses new mail.
    package var roomOctets: Int { space.roomOctets }

    /// What it has done and holds; cheap enough to be asked every second.
    package var statistics: StoreStatistics {
        var statistics = health.statistics
        statistics.sickness = statistics.sickness ?? stall
        statistics.freeOctets = space.freeOctets
        statistics.reserveOctets = space.reserveOctets
        statistics.format = format + (options.packsContent ? StoredState.packingOffset : 0)
        _ = try? database.read { (database) throws(DatabaseError) in
            for family in Family.allCases {
                // The total includes replaced tables. The ledger replaces none, and its total is slow to count.
                let kind = family == .ledger ? "live" : "total"
                statistics.tableOctets += database.property("rocksdb.\(kind)-sst-files-size", family)
                statistics.blobOctets += database.property("rocksdb.total-blob-file-size", family)
            }
        }
        return statistics
    }

    /// Reads every file of the open store and compares its checksums. Waits for the disk; `goOn` hears how
    /// many octets were read and may end it.
    package func examine(_ goOn: @escaping (Int) -> Bool) throws(StoreOpenError) -> StoreStatistics {
        try OpenExamination(directory: folder, database: database, health: health, goOn: goOn).run()
        return statistics
    }

    /// From now on all files are read and compared from time to time, in the background.
    package func beginExamining() {
        examiner.begin()
    }

    /// From now on `log` gets one line when a write fails, and one when the store is open again.
    package func logFailures(to log: @escaping @Sendable (String) -> Void) { health.logFailures(to: log) }

    /// `body` runs on the writer's thread when the store is open again after a failure, before it takes mail.
    package func beforeRecovery(_ body: @escaping @Sendable () -> Void) { health.beforeRecovery(body) }

    /// Where RocksDB builds a backup before it renames it to `directory`. It first deletes what is there.
    package static func stagingDirectory(ofBackup directory: String) -> String {
        String(directory.dropLast(directory.reversed().prefix { $0 == "/" }.count)) + ".tmp"
    }

    /// Makes a copy in `directory`, which must not exist yet. Whoever opens the copy finds everything held.
    ///
    /// What never changes is shared by hard links where the copy lies on the same file system.
    package func backup(to directory: String) throws(StoreError) {
        let staging = Self.stagingDirectory(ofBackup: directory)
        guard access(staging, F_OK) != 0 else { throw .sick(detail: "\(staging) exists already") }
        do throws(DatabaseError) {
            let done: Void? = try database.read { (database) throws(DatabaseError) in
                try database.checkpoint(to: directory)
            }
            guard done != nil else { throw DatabaseError.other("the store is not open") }
        } catch {
            if case .noSpace = error { throw .full }
            throw .sick(detail: error.detail)
        }
        try Self.markRestored(directory: directory)
    }

    /// What is queued now is held from the next opening on, as in a restored copy: somebody else may have delivered it.
    /// Waits for the disk; false: nothing was written.
    package func holdAtNextOpening(by who: String, reason: String) -> Bool {
        StoreMarker(by: who, reason: reason).write(into: folder.path)
    }

    /// After this change is committed, the next start raises the store to the newest format, which the previous release
    /// refuses. Nil if the store has that format.
    package var upgrade: QueueChange? {
        format < StoredState.newestFormat || !options.packsContent
            ? .note(key: Key.upgradeNote, value: []) : nil
    }
}
