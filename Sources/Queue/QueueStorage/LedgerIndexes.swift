import Glibc
import MailValues
import SmallFiles
import StoreFiles
import Synchronization

/// The files `000012.index` beside the ledger's tables. They are a cache: one that is missing or damaged is built again.
final class LedgerIndexes: Sendable {
    struct Table {
        let name: String
        let first, last: QueueID
        /// After a restore, another table can get the same number.
        let label: [UInt8]
        var indexName: String { name.dropLast("sst".count) + "index" }
    }

    private let directory: StoreDirectory
    private let database: OpenDatabase
    private let space: DiskSpace
    /// `LedgerIndex.first` by label. The table's own first id is often that of a retry, days earlier.
    private let firstIDs = Mutex<[[UInt8]: QueueID]>([:])
    private let indexedTables = Mutex<[UInt64]?>(nil)

    init(directory: StoreDirectory, database: OpenDatabase, space: DiskSpace) {
        (self.directory, self.database, self.space) = (directory, database, space)
    }

    func tables(in database: Database) -> [Table] {
        database.ledgerTables.map { table in
            let label = table.first + table.last + table.entries.bigEndianOctets
            return Table(
                name: Examination.name(ofTable: table.number),
                first: firstIDs.withLock { $0[label] } ?? table.ids.lowerBound,
                last: table.ids.upperBound, label: label)
        }
    }

    func isMissing(for table: Table) -> Bool { directory.size(of: table.indexName) == nil }

    /// Calls `update`, unless it has finished for the same tables. Under load, a few indexes may stay missing.
    func followTables(isOpen: () -> Bool, isQuiet: () -> Bool) {
        guard let numbers = try? database.read({ $0.ledgerTables.map(\.number) }),
            numbers != indexedTables.withLock({ $0 }),
            update({ isOpen() && ($0 >= RocksQueue.indexesMissingMost || isQuiet()) })
        else { return }
        indexedTables.withLock { $0 = numbers }
    }

    /// Removes the indexes of dropped tables, and builds the missing ones. Calls `goOn` after each.
    ///
    /// - Returns: Whether each table has an index now.
    @discardableResult
    func update(_ goOn: (_ missing: Int) -> Bool) -> Bool {
        guard let names = try? directory.files, let tables = try? database.read({ tables(in: $0) }) else {
            return false
        }
        let files = Set(names.filter { $0.hasSuffix(".index") || $0.contains(".index.") })
        for name in files.subtracting(tables.map(\.indexName)) { unlink("\(directory.path)/\(name)") }
        let labels = Set(tables.map(\.label))
        firstIDs.withLock { $0 = $0.filter { labels.contains($0.key) } }
        let missing = tables.filter { !files.contains($0.indexName) }
        for (place, table) in missing.enumerated() where space.mayTakeMail {
            // `Examiner` reports a damaged table.
            if (try? build(for: table)) != nil, !goOn(missing.count - place - 1) { break }
        }
        return !missing.contains(where: isMissing)
    }

    func candidates(
        in table: Table, _ query: LedgerGrams.Query
    ) throws(DatabaseError) -> [LedgerIndex.Segment] {
        let read = { LedgerIndex($0, label: table.label, query: query) }
        let window = try? FileWindow("\(directory.path)/\(table.indexName)")
        var index = withExtendedLifetime(window) {
            (try? window?.octets(at: 0, count: window?.count ?? 0)).flatMap(read)
        }
        if index == nil { index = try build(for: table)?.withUnsafeBytes(read) }
        firstIDs.withLock { $0[table.label] = index?.first }
        return index?.candidates ?? []
    }

    /// Nil if RocksDB has dropped the table meanwhile.
    func reading<R>(_ table: Table, _ body: (TableFile) throws -> R) throws(DatabaseError) -> R? {
        try TableFile.reading(table.name, in: directory.path, body)
    }

    private func build(for table: Table) throws(DatabaseError) -> [UInt8]? {
        let file = try reading(table) {
            try LedgerIndex.file(for: $0, label: table.label)
        }
        if let file, space.mayTakeMail {
            try? SmallFile("\(directory.path)/\(table.indexName)").replace(with: file)
        }
        return file
    }
}
