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

    init(directory: StoreDirectory, database: OpenDatabase, space: DiskSpace) {
        (self.directory, self.database, self.space) = (directory, database, space)
    }

    func tables(in database: Database) -> [Table] {
        database.tables(of: .ledger).compactMap { table in
            guard let first = table.first.withUnsafeBytes(Key.id),
                let last = table.last.withUnsafeBytes(Key.id)
            else { return nil }
            let label = table.first + table.last + table.entries.bigEndianOctets
            return Table(
                name: Examination.name(ofTable: table.number),
                first: firstIDs.withLock { $0[label] } ?? first,
                last: last, label: label)
        }
    }

    func isMissing(for table: Table) -> Bool { directory.size(of: table.indexName) == nil }

    /// Removes the indexes of dropped tables, and builds the missing ones. Calls `goOn` after each.
    func update(_ goOn: () -> Bool) {
        let files = Set(directory.files.filter { $0.hasSuffix(".index") || $0.contains(".index.") })
        guard let tables = try? database.read({ tables(in: $0) }) else { return }
        for name in files.subtracting(tables.map(\.indexName)) { unlink("\(directory.path)/\(name)") }
        let labels = Set(tables.map(\.label))
        firstIDs.withLock { $0 = $0.filter { labels.contains($0.key) } }
        for table in tables where !files.contains(table.indexName) && space.mayTakeMail {
            // `Examiner` reports a damaged table.
            if (try? build(for: table)) != nil, !goOn() { return }
        }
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
        do {
            return try body(TableFile(FileWindow("\(directory.path)/\(table.name)")))
        } catch let error as FileContent.Failure {
            if error.isMissing { return nil }
            throw .other("\(table.name): \(error)")
        } catch {
            throw .damaged("\(table.name): \(error)")
        }
    }

    private func build(for table: Table) throws(DatabaseError) -> [UInt8]? {
        let file = try reading(table) { try LedgerIndex.file(for: $0, label: table.label) }
        if let file, space.mayTakeMail {
            try? SmallFile("\(directory.path)/\(table.indexName)").replace(with: file)
        }
        return file
    }
}
