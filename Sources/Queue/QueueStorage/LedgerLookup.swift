import MailValues
import StoreFiles
import Synchronization

/// Reads the lines of one message from only the tables that can have some.
///
/// RocksDB's iterator takes microseconds for every table, and a handover reads the lines of each queued message.
final class LedgerLookup: Sendable {
    /// With fewer tables, the iterator is fast enough, and needs no second cache.
    static let tablesFewest = 256
    static let cacheOctetsMost = 16 << 20

    private struct Place: Hashable {
        let table: UInt64
        let block: Int
    }

    private let outlines = Mutex<[UInt64: LedgerOutline]>([:])
    /// Messages are often read in the order of their ids, so the next one has the same blocks.
    private let cache = Mutex<(blocks: [Place: [LedgerEntry]], octets: Int)>(([:], 0))

    var cachedOctets: Int { cache.withLock { $0.octets } }

    /// Oldest first. Nil if it meets a table without a filter, which the iterator reads faster.
    func entries(of id: QueueID, in database: Database) throws(DatabaseError) -> [LedgerEntry]? {
        var found = try database.ledgerEntries(of: id, isMemoryOnly: true)
        let (mayBeDeleted, tables) = (database.hasLedgerDeletionsInMemory, database.ledgerTables)
        forgetOutlines(keeping: tables)
        for table in tables where table.ids.contains(id) {
            guard let outline = try outline(of: table.number, in: database) else { continue }
            guard let blocks = outline.blocks(of: id) else { return nil }
            for block in blocks {
                let entries = try entries(at: Place(table: table.number, block: block), in: database)
                found += entries.lazy.filter { $0.key.id == id }
            }
        }
        var (keys, result) = (Set<UInt128>(), [LedgerEntry]())
        // The newest entry of each key comes first.
        for entry in found where keys.insert(entry.key.order).inserted {
            result.append(mayBeDeleted ? try database.ledgerEntry(entry.key) : entry)
        }
        return result.filter { !$0.value.isEmpty }.sorted { $0.key < $1.key }
    }

    private func outline(of table: UInt64, in database: Database) throws(DatabaseError) -> LedgerOutline? {
        if let known = outlines.withLock({ $0[table] }) { return known }
        let outline = try database.reading(ledgerTable: table) { try LedgerOutline($0) }
        outlines.withLock { $0[table] = outline }
        return outline
    }

    /// Does nothing until many tables are dropped, because it visits all outlines.
    private func forgetOutlines(keeping tables: [Database.Table]) {
        outlines.withLock { outlines in
            guard outlines.count > tables.count + Self.tablesFewest else { return }
            outlines = outlines.filter { $0.key >= tables.last?.number ?? .max }
        }
    }

    private func entries(at place: Place, in database: Database) throws(DatabaseError) -> [LedgerEntry] {
        if let known = cache.withLock({ $0.blocks[place] }) { return known }
        let entries =
            try database.reading(ledgerTable: place.table) {
                try $0.ledgerEntries(inBlocks: place.block..<place.block + 1)
            }
            ?? []
        let octets = entries.reduce(0) { $0 + $1.value.count + 2 * MemoryLayout<LedgerEntry>.stride }
        cache.withLock { cache in
            if cache.octets + octets > Self.cacheOctetsMost { cache = ([:], 0) }
            cache.blocks[place] = entries
            cache.octets += octets
        }
        return entries
    }
}
