/// How large the store's parts may grow. The defaults suit a disk of many gigabytes; `fitted(to:)` shrinks
/// them for a small one.
package struct StoreOptions: Sendable, Equatable {
    /// Octets of write-ahead log after which RocksDB writes out what only memory and log hold.
    package var logOctetsLargest = 128 << 20
    /// Octets of content held in memory before they are written out; what is delivered earlier never is.
    package var contentBufferOctets = 32 << 20
    /// The same for envelopes, and for ledger lines.
    package var smallBufferOctets = 16 << 20
    /// Blocks of tables kept in memory.
    package var blockCacheOctets = 16 << 20
    /// One batch takes no more commits once it holds so many octets: this bounds how long the next one waits.
    package var batchOctets = 4 << 20
    /// Octets of chunks written between two syncs, so that a large message delays no small one.
    package var chunkOctetsPerBatch = 256 << 10
    /// Octets of chunks a second while small messages come: what they are bounded to, and what they get in any case.
    package var chunkRateBesideSmall = 24 << 20
    /// The ledger forgets its oldest lines beyond this size …
    package var ledgerOctets = 1 << 30
    /// … or this age.
    package var ledgerAge: Duration = .seconds(14 * 86_400)
    /// The ledger's largest share of the file system. Nil means a sixteenth.
    package var ledgerDiskPercent: Int?
    /// Whether that share has lowered `ledgerOctets`.
    private(set) var isLedgerLimitedByDisk = false
    /// RocksDB's threads for writing out and for compaction.
    package var backgroundThreads = 2
    /// False opens nothing that is not there yet.
    package var createIfMissing = true
    /// A start compares the checksums of tables for no longer than this; mail waits meanwhile.
    package var startExamination: Duration = .milliseconds(300)
    /// Octets a second that an examination of the open store reads, so that it delays nobody.
    package var examinationRate = 64 << 20
    /// From the end of one examination to the beginning of the next.
    package var examinationPause: Duration = .seconds(24 * 3600)
    /// How often to look whether removed messages left much space behind …
    package var shrinkPause: Duration = .seconds(10)
    /// … in contents of so many octets at least, while no more than this is written in a second.
    package var quietOctetsPerSecond = 1 << 20
    package var shrinkOctetsLeast: Int { 2 * contentBufferOctets }
    /// A new store gets the newest format, as after `store upgrade`.
    package var createsNewestFormat = false
    /// Set from the store when it is opened.
    var format = StoredState.firstFormat
    var packsContent = false
    /// The ledger drops whole tables, so each must be a small part of it.
    var ledgerBufferOctets: Int { min(smallBufferOctets, ledgerOctets / 4) }
    /// The manifest lists each table of the ledger. If that alone were larger, each flush would write it anew.
    var manifestOctetsLargest: Int { min(max(4 << 20, ledgerOctets / 1024), 256 << 20) }
    var blobFileOctets: Int { 2 * contentBufferOctets }

    package init() {}

    /// For a command that opens a node's store without its configuration, and must not shorten the history.
    package static var forTools: StoreOptions {
        var options = StoreOptions()
        (options.ledgerAge, options.ledgerOctets) = (.seconds(50 * 365 * 86_400), 1 << 50)
        (options.ledgerDiskPercent, options.createIfMissing) = (100, false)
        return options
    }

    /// The same for a file system of `octets`: log and buffers are an eighth of it at most, so that a full
    /// disk still has space to empty them.
    package func fitted(to octets: Int) -> StoreOptions {
        var fitted = self
        fitted.logOctetsLargest = min(logOctetsLargest, max(octets / 8, 2 << 20))
        fitted.contentBufferOctets = min(contentBufferOctets, max(octets / 32, 1 << 20))
        fitted.smallBufferOctets = min(smallBufferOctets, max(octets / 64, 512 << 10))
        let share = max(ledgerDiskPercent.map { octets / 100 * $0 } ?? octets / 16, 1 << 20)
        if share < ledgerOctets { (fitted.ledgerOctets, fitted.isLedgerLimitedByDisk) = (share, true) }
        return fitted
    }
}
