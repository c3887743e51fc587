/// What the store has done since it was opened, and holds now: for status and metrics.
package struct StoreStatistics: Sendable, Equatable {
    /// Messages that are queued; an estimate until the first `scan` has ended.
    package var waitingMessages = 0
    /// Messages that were removed since it was opened.
    package var removedMessages = 0
    package var commits = 0
    package var batches = 0
    /// Octets of keys and values given to RocksDB.
    package var batchOctets = 0
    package var failedBatches = 0
    package var tableOctets = 0
    package var blobOctets = 0
    package var freeOctets = 0
    /// Kept back so that a full file system still has space for the progress of what is queued.
    package var reserveOctets = 0
    package var format: UInt32 = 0
    /// Places where octets are not what was written, met since the store was opened …
    package var damageCount = 0
    /// … and the first few of them in words: file, place, message.
    package var damages: [String] = []
    /// Why the store cannot write, for the log; nil while it can.
    package var sickness: String?

    package init() {}
}
