import CRocksDB
import MailValues
import StoreFiles
import Synchronization

/// Lists of tables. A long history has tens of thousands, and RocksDB holds its main lock while it lists them.
extension Database {
    struct Table {
        /// A later table has a higher number.
        let number: UInt64
        let first, last: [UInt8]
        let entries: Int
        /// From the id in `first` to that in `last`. A key without an id leaves its side open.
        let ids: ClosedRange<QueueID>

        init(number: UInt64, first: [UInt8], last: [UInt8], entries: Int) {
            (self.number, self.first, self.last, self.entries) = (number, first, last, entries)
            let low = first.withUnsafeBytes(Key.id) ?? QueueID(high: 0, low: 0)
            ids = low...max(low, last.withUnsafeBytes(Key.id) ?? QueueID(high: .max, low: .max))
        }
    }

    struct TableList {
        let tables: [Table]
        /// RocksDB's number for the family's state, and its memtables that wait. A flush lowers the second first.
        let version: (Int, Int)
        let madeAt = ContinuousClock.now

        /// A list lasts one second for each thousand tables, so listing takes a fixed share of the time.
        func isRecent(at now: ContinuousClock.Instant) -> Bool {
            now - madeAt < .seconds(tables.count / 1000)
        }
    }

    /// Newest first.
    var ledgerTables: [Table] {
        // Read before the list, so that a change in between causes a new list next time.
        let version = (
            property("rocksdb.current-super-version-number", .ledger),
            property("rocksdb.num-immutable-mem-table", .ledger)
        )
        if let list = ledgerList.withLock({ $0 }), list.version == version { return list.tables }
        let list = TableList(tables: tables(of: .ledger).sorted { $0.number > $1.number }, version: version)
        ledgerList.withLock { $0 = list }
        return list.tables
    }

    /// It can come from an earlier list, so the table may be deleted already.
    var oldestLedgerTable: Table? {
        if let list = ledgerList.withLock({ $0 }), list.isRecent(at: .now) { return list.tables.last }
        return ledgerTables.last
    }

    func tables(of family: Family) -> [Table] {
        guard let files = rocksdb_livefiles(raw) else { return [] }
        defer { rocksdb_livefiles_destroy(files) }
        return (0..<rocksdb_livefiles_count(files)).compactMap { place in
            let owner = rocksdb_livefiles_column_family_name(files, place).map { String(cString: $0) }
            guard owner == family.name else { return nil }
            // With a slash in front.
            let name = String(cString: rocksdb_livefiles_name(files, place)).drop { $0 == "/" }
            var counts = (first: 0, last: 0)
            let first = rocksdb_livefiles_smallestkey(files, place, &counts.first)
            let last = rocksdb_livefiles_largestkey(files, place, &counts.last)
            return Table(
                number: StoreDirectory.number(of: String(name)) ?? 0,
                first: [UInt8](UnsafeRawBufferPointer(start: first, count: counts.first)),
                last: [UInt8](UnsafeRawBufferPointer(start: last, count: counts.last)),
                entries: Int(clamping: rocksdb_livefiles_entries(files, place))
            )
        }
    }
}
