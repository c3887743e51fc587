import MailValues
import StoreFiles

/// A ledger line as it is stored.
struct LedgerEntry: Equatable {
    let key: LedgerKey
    /// Empty if the line is deleted.
    let value: [UInt8]

    /// False if it is deleted, or of an unknown version.
    var isReadable: Bool { value.first == StoredValue.version }
    var line: ArraySlice<UInt8> { value.dropFirst() }
}

extension [LedgerEntry] {
    mutating func append(key: UnsafeRawBufferPointer, value: UnsafeRawBufferPointer) {
        if let key = LedgerKey(key) { append(LedgerEntry(key: key, value: [UInt8](value))) }
    }
}

extension TableFile {
    /// Nil if the file is missing.
    static func reading<R>(
        _ name: String, in directory: String, _ body: (TableFile) throws -> R
    ) throws(DatabaseError) -> R? {
        do {
            return try body(TableFile(FileWindow("\(directory)/\(name)")))
        } catch let error as FileContent.Failure {
            if error.isMissing { return nil }
            throw .other("\(name): \(error)")
        } catch {
            throw .damaged("\(name): \(error)")
        }
    }

    func ledgerEntries(inBlocks blocks: Range<Int>) throws(Fault) -> [LedgerEntry] {
        var entries: [LedgerEntry] = []
        try LedgerIndex.lines(of: self, blocks: blocks) { entries.append(key: $1, value: $2) }
        return entries
    }
}

extension Database {
    /// A walk over memory skips deletions, so a line in a table may then be deleted.
    ///
    /// Read the memory, then this, then `ledgerTables`. A flush between these steps then repeats lines, and hides none.
    var hasLedgerDeletionsInMemory: Bool {
        ["active-mem-table", "imm-mem-tables"].contains { property("rocksdb.num-deletes-\($0)", .ledger) > 0 }
    }

    func ledgerEntry(_ key: LedgerKey) throws(DatabaseError) -> LedgerEntry {
        LedgerEntry(key: key, value: try get(.ledger, key.octets) { [UInt8]($0) } ?? [])
    }

    /// Oldest first.
    func history(of id: QueueID) throws(DatabaseError) -> [LedgerEntry] {
        // The iterator needs no free file descriptor, and decides whether a table is damaged.
        if ledgerTables.count >= LedgerLookup.tablesFewest,
            let found = try? ledgerLookup.entries(of: id, in: self)
        {
            return found
        }
        return try ledgerEntries(of: id, isMemoryOnly: false)
    }

    /// With RocksDB's iterator.
    func ledgerEntries(of id: QueueID, isMemoryOnly: Bool) throws(DatabaseError) -> [LedgerEntry] {
        var entries: [LedgerEntry] = []
        try walk(.ledger, from: id.octets, to: Key.end(of: id), isMemoryOnly: isMemoryOnly) {
            entries.append(key: $0, value: $1)
            return true
        }
        return entries
    }

    /// Nil if RocksDB has dropped the table meanwhile.
    func reading<R>(ledgerTable number: UInt64, _ body: (TableFile) throws -> R) throws(DatabaseError) -> R? {
        let name = Examination.name(ofTable: number)
        if let result = try TableFile.reading(name, in: directory, body) { return result }
        guard ledgerTables.contains(where: { $0.number == number }) else { return nil }
        throw .damaged("\(name): it is missing")
    }
}
