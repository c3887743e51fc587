package import MailValues
package import QueueEngine
import StoreFiles

extension RocksQueue: IndexedLedger {
    /// A search builds this many missing indexes itself. With more, a scan gives its first results sooner.
    static let indexesMissingMost = 3
    /// A scan of a long history takes longer, so one more index may be missing for this many tables.
    static let tablesPerMissingIndex = 64

    package func ledger(
        before id: QueueID, matching terms: [Term], _ body: (QueueID, UnsafeRawBufferPointer) -> Bool
    ) throws(StoreError) -> Bool {
        try reading { database throws(DatabaseError) in
            let tables = indexes.tables(in: database)
            let missingMost = Self.indexesMissingMost + tables.count / Self.tablesPerMissingIndex
            guard tables.count(where: indexes.isMissing) <= missingMost else { return false }
            var walk = IndexWalk(indexes: indexes, query: LedgerGrams.Query(terms), end: id)
            try walk.run(database, body)
            return true
        }
    }
}

/// Merges the matching lines of all tables, last first. It reads an index or a segment only when its last id is next.
///
/// It reads the tables without RocksDB, whose iterator reads a block of every table for each seek.
private struct IndexWalk {
    enum Item {
        case table(LedgerIndexes.Table)
        case segment(LedgerIndexes.Table, LedgerIndex.Segment)
        case line([UInt8])
    }

    let indexes: LedgerIndexes
    let query: LedgerGrams.Query
    let end: QueueID
    var grams = LedgerGrams()
    /// `order` is the end of a line's key. Tables and segments have the highest, so they are read first.
    var pending: [(id: QueueID, order: UInt128, item: Item)] = []

    mutating func run(
        _ database: Database, _ body: (QueueID, UnsafeRawBufferPointer) -> Bool
    ) throws(DatabaseError) {
        // Memory first: a flush between the two steps then repeats lines, and hides none.
        try database.walk(.ledger, isMemoryOnly: true) {
            add($0, $1)
            return true
        }
        pending += indexes.tables(in: database).filter { $0.first < end }.map { ($0.last, .max, .table($0)) }
        sort()
        let isRewritten = try database.get(.state, Key.notePrefix + Key.rewrittenNote) { _ in true } ?? false
        while let (id, order, item) = pending.popLast() {
            var line: [UInt8] = if case .line(let line) = item { line } else { [] }
            if isRewritten, !line.isEmpty {
                line = Array(try database.ledgerEntry(LedgerKey(id: id, order: order)).line)
            }
            guard id >= end || line.withUnsafeBytes({ body(id, $0) }) else { return }
            let count = pending.count
            try expand(item)
            if pending.count > count { sort() }
        }
    }

    private mutating func sort() { pending.sort { ($0.id, $0.order) < ($1.id, $1.order) } }

    private mutating func expand(_ item: Item) throws(DatabaseError) {
        switch item {
        case .line: break
        case .table(let table):
            for segment in try indexes.candidates(in: table, query) where segment.first < end {
                pending.append((segment.last, .max, .segment(table, segment)))
            }
        case .segment(let table, let segment):
            try indexes.reading(table) {
                try LedgerIndex.lines(of: $0, blocks: segment.blocks) { _, key, value in
                    if let id = Key.id(key), id >= segment.first, id <= segment.last { add(key, value) }
                }
            }
        }
    }

    private mutating func add(_ key: UnsafeRawBufferPointer, _ value: UnsafeRawBufferPointer) {
        guard let key = LedgerKey(key), key.id < end,
            let line = try? StoredValue.body(of: value), grams.line(line, mayMatch: query)
        else { return }
        pending.append((key.id, key.order, .line(Array(line))))
    }
}
