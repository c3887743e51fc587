import CRocksDB
import Glibc
import StoreFiles
import Synchronization

/// Compaction of blob files. A blob file stays as long as it contains one queued message.
extension Database {
    /// Octets in blob files.
    var contentOctets: Int { property("rocksdb.live-blob-file-size", .content) }

    /// What blob files hold, and which tables point into them.
    var contentUse: ContentUse {
        ContentUse(
            stored: contentOctets,
            garbage: property("rocksdb.live-blob-file-garbage-size", .content),
            files: property("rocksdb.num-blob-files", .content), tables: contentTables)
    }

    private var contentTables: [ContentUse.Table] {
        tables(of: .content).map { ContentUse.Table(first: $0.first, last: $0.last, entries: $0.entries) }
            .sorted { $0.first.lexicographicallyPrecedes($1.first) }
    }

    /// Writes the contents between two keys anew, each that is still needed, so that their old files can go.
    func rewriteContents(from first: [UInt8], to last: [UInt8]) {
        let options = rocksdb_compactoptions_create()
        defer { rocksdb_compactoptions_destroy(options) }
        rocksdb_compactoptions_set_exclusive_manual_compaction(options, 0)
        // `kForce`: the last level too, where nothing else would be merged any more.
        rocksdb_compactoptions_set_bottommost_level_compaction(options, 2)
        first.withUnsafeBytes { first in
            last.withUnsafeBytes { last in
                rocksdb_compact_range_cf_opt(
                    raw, self[.content], options, first.baseAddress?.assumingMemoryBound(to: CChar.self),
                    first.count,
                    last.baseAddress?.assumingMemoryBound(to: CChar.self), last.count)
            }
        }
    }

    /// Merges tables while that may empty `count` of the blob files, the oldest. Otherwise each merge may empty up to
    /// a quarter. The library has no such choice for a single merge in its C interface.
    func collecting(
        _ count: Int, of files: Int, _ merge: () throws(DatabaseError) -> Void
    ) throws(DatabaseError) {
        // The library rounds down.
        let part = count == 0 ? 0 : min(1, (Double(count) + 0.5) / Double(max(files, 1)))
        // With a threshold of 1 the library begins nothing by itself.
        try setCollection(ageCutoff: part, forceThreshold: 1)
        defer {
            try? setCollection(
                ageCutoff: blobAgeCutoff.withLock { $0 },
                forceThreshold: DatabaseSettings.blobForceThreshold)
        }
        try merge()
    }

    /// Limits every later compaction to rewriting `count` blob files. The caller holds `OpenDatabase.merging`.
    func limitCollection(toFiles count: Int) throws(DatabaseError) {
        let cutoff = ContentUse.ageCutoff(files: property("rocksdb.num-blob-files", .content), atMost: count)
        guard cutoff != blobAgeCutoff.withLock({ $0 }) else { return }
        // RocksDB applies the option even if it then fails to write its manifest.
        blobAgeCutoff.withLock { $0 = cutoff }
        try setCollection(ageCutoff: cutoff, forceThreshold: DatabaseSettings.blobForceThreshold)
    }

    private func setCollection(ageCutoff: Double, forceThreshold: Double) throws(DatabaseError) {
        let settings = [
            "blob_garbage_collection_age_cutoff": "\(ageCutoff)",
            "blob_garbage_collection_force_threshold": "\(forceThreshold)",
        ]
        try set(settings, of: .content)
    }

    /// Changes options of the open database.
    func set(_ settings: [String: String], of family: Family) throws(DatabaseError) {
        let names = settings.keys.map { strdup($0) }
        let values = settings.keys.map { strdup(settings[$0]!) }
        defer { for text in names + values { free(text) } }
        var failure: UnsafeMutablePointer<CChar>?
        rocksdb_set_options_cf(
            raw, self[family], Int32(names.count), names.map { UnsafePointer($0) },
            values.map { UnsafePointer($0) },
            &failure)
        if let failure { throw DatabaseError(taking: failure) }
    }

    /// Breaks off merges that were asked for, and begins none any more. Waits for those that the library began by itself.
    func endMerges() { rocksdb_disable_manual_compaction(raw) }

    /// Breaks off all merges, without waiting for any: the first step of closing.
    ///
    /// † For when nothing is written any more. The library refuses a write that would have to wait for a merge.
    func endBackgroundWork() { rocksdb_cancel_all_background_work(raw, 0) }
}
