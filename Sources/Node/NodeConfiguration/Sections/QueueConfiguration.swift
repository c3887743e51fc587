import QueueStorage

/// Sizes of the queue's store. If a field is nil, the default of `StoreOptions` applies.
package struct QueueConfiguration: Sendable, Equatable {
    package var ledgerOctets: Int?
    package var ledgerDiskPercent: Int?
    package var ledgerAge: Duration?
    package var logOctets: Int?
    package var contentBufferOctets: Int?
    package var blockCacheOctets: Int?
    package init() {}

    static var settings: SettingTable<Self> {
        let store = StoreOptions()
        return SettingTable<Self> {
            Setting(
                "ledger-size", optional: \.ledgerOctets, .size(from: "1MiB", to: "16TiB"),
                default: store.ledgerOctets, "disk space for the message history that `chappe explain` shows")
            Setting(
                "ledger-age", optional: \.ledgerAge, .duration(from: "1h", to: "3650d"),
                default: store.ledgerAge, "how long that history is kept")
            Setting(
                "ledger-disk-percent", optional: \.ledgerDiskPercent, .count(1...50),
                "its largest share of the file system, up to 50; default: a sixteenth", .example("25"))
            Setting(
                "log-size", optional: \.logOctets, .size(from: "4MiB", to: "128MiB"),
                default: store.logOctetsLargest,
                """
                Size of the store's write-ahead log, from 4MiB to 128MiB. The store writes new mail to this log \
                first. When the log is full, the store moves its data to table files, so this does not limit the \
                size of the queue. With a smaller log the node starts faster after a crash, but writes to table \
                files more often.
                """)
            Setting(
                "content-buffer", optional: \.contentBufferOctets, .size(from: "1MiB", to: "1GiB"),
                default: store.contentBufferOctets,
                "write buffer for message content; mail that is delivered before the buffer fills is written only to the write-ahead log"
            )
            Setting(
                "block-cache", optional: \.blockCacheOctets, .size(from: "1MiB", to: "64GiB"),
                default: store.blockCacheOctets, "memory for the store's read cache")
        }
    }
}
