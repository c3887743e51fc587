import MailValues
import StoreFiles

/// Reads all lines of the ledger before an id, last first. It can miss changes that come after its start.
///
/// RocksDB's iterator holds a block of every table, which is gigabytes for a long history. This reads a block only when
/// its lines are next.
final class LedgerScan {
    /// A table, or the lines that are in no table yet.
    private final class Source {
        /// Of equal keys, that with the highest number is in force.
        let number: UInt64
        var entries: [LedgerEntry] = []
        /// The blocks before `entries`. Nil until the table is opened.
        var unreadBlocks: Int?
        /// No further entry has a higher key.
        var next: LedgerKey

        init(number: UInt64, last: QueueID) {
            (self.number, next) = (number, LedgerKey(id: last, order: .max))
        }

        static func < (left: Source, right: Source) -> Bool {
            (left.next, left.number) < (right.next, right.number)
        }
    }

    /// A table of store format 1 has about a thousand small blocks, and each read opens the file.
    private static let readsPerTable = 32

    private let end: QueueID
    private let mayBeDeleted: Bool
    /// Sorted. The last has the next entry.
    private var sources: [Source]
    private var previous: LedgerKey?
    /// `nextMessage` has read it, but not returned it.
    private var ahead: LedgerEntry?
    private(set) var blocksRead = 0

    /// - Parameter mayFlush: The disk has room for a table.
    init(before end: QueueID, in database: Database, mayFlush: Bool) throws(DatabaseError) {
        // Otherwise the scan has to look each line up, which is slow.
        if mayFlush, database.hasLedgerDeletionsInMemory { try? database.flush(.ledger) }
        let memory = Source(number: .max, last: end)
        memory.unreadBlocks = 0
        try database.walk(.ledger, isMemoryOnly: true) { key, value in
            if let id = Key.id(key), id >= end { return false }
            memory.entries.append(key: key, value: value)
            return true
        }
        (self.end, mayBeDeleted) = (end, database.hasLedgerDeletionsInMemory)
        sources = database.ledgerTables.filter { $0.ids.lowerBound < end }
            .map { Source(number: $0.number, last: $0.ids.upperBound) }.sorted(by: <)
        putBack(memory)
    }

    func next(in database: Database) throws(DatabaseError) -> LedgerEntry? {
        if let entry = ahead.take() { return entry }
        while let source = sources.popLast() {
            let last = source.entries.popLast()
            if last == nil { try readBlocks(of: source, in: database) }
            putBack(source)
            guard let last, exchange(&previous, with: last.key) != last.key else { continue }
            let entry = mayBeDeleted ? try database.ledgerEntry(last.key) : last
            if entry.isReadable { return entry }
        }
        return nil
    }

    /// All entries of the next message, oldest first. Empty at the end.
    func nextMessage(in database: Database) throws(DatabaseError) -> [LedgerEntry] {
        var entries: [LedgerEntry] = []
        while ahead == nil || entries.isEmpty, let entry = try next(in: database) {
            if entry.key.id == (entries.first ?? entry).key.id {
                entries.append(entry)
            } else {
                ahead = entry
            }
        }
        return entries.reversed()
    }

    private func putBack(_ source: Source) {
        guard !source.entries.isEmpty || source.unreadBlocks != 0 else { return }
        source.next = source.entries.last?.key ?? source.next
        guard let last = sources.last, source < last else { return sources.append(source) }
        // Thousands of tables can wait with a few lines of retries each, so free the unused room.
        if source.entries.capacity > 4 * source.entries.count { source.entries = source.entries.map { $0 } }
        var (low, high) = (0, sources.count)
        while low < high {
            let middle = (low + high) / 2
            if source < sources[middle] { high = middle } else { low = middle + 1 }
        }
        sources.insert(source, at: low)
    }

    private func readBlocks(of source: Source, in database: Database) throws(DatabaseError) {
        let rest = try database.reading(ledgerTable: source.number) { table in
            let count = try source.unreadBlocks ?? LedgerOutline(table).blockCount(before: end)
            let blocks = try (0..<count).suffix(max(1, table.dataBlocks().count / Self.readsPerTable))
            source.entries = try table.ledgerEntries(inBlocks: blocks).filter { $0.key.id < end }
            blocksRead += blocks.count
            return blocks.lowerBound
        }
        source.unreadBlocks = rest ?? 0
    }
}
