import Glibc
import MailValues
import QueueEngine
import StoreFiles
import Synchronization
import Testing

@testable import QueueStorage

@Suite("Reading a history with many tables")
struct LedgerScanTests {
    let scratch = ScratchDirectory()

    private func open(isNewest: Bool = false) throws -> RocksQueue {
        try RocksQueue.openSample(scratch) {
            ($0.shrinkPause, $0.createsNewestFormat) = (.seconds(3600), isNewest)
        }
    }

    private func id(_ number: Int) -> QueueID {
        QueueID(at: Sample.start + .seconds(number), entropyHigh: 0, entropyLow: UInt64(number))
    }

    private func write(_ numbers: [Int], octets: Int = 10, to queue: RocksQueue) async throws {
        let padding = [UInt8](repeating: 0x20, count: octets)
        try await queue.commit(
            numbers.enumerated().map {
                .ledger(LedgerLine(id: id($1), at: Sample.start, line: Array("\($0) \($1)".utf8) + padding))
            })
    }

    private func writeTables(_ count: Int, octets: Int = 10, to queue: RocksQueue) async throws {
        for number in 0..<count {
            try await write([number], octets: octets, to: queue)
            try flush(queue)
        }
    }

    private func flush(_ queue: RocksQueue) throws {
        try queue.reading { database throws(DatabaseError) in try database.flush(.ledger) }
    }

    @Test(
        "a scan and a lookup agree with RocksDB, also after lines were replaced and deleted", arguments: 0..<4
    )
    func sameAsRocksDB(seed: Int) async throws {
        let isNewest = seed < 2
        let queue = try open(isNewest: isNewest)
        defer { queue.close() }
        var random = SplitMix(seed: UInt64(seed))
        func numbers(_ count: Int) -> [Int] { (0..<count).map { _ in .random(in: 0..<60, using: &random) } }
        for round in 0..<12 {
            try await write(numbers(40), octets: seed < 3 ? 30_000 : 2000, to: queue)
            if Bool.random(using: &random) { try flush(queue) }
            try await queue.rewriteHistories(of: Set(numbers(3).map(id))) { _, lines in
                round.isMultiple(of: 3) ? nil : lines.map { [0x78] + $0 }
            }
            try queue.reading { $0 }.expectSameHistories(
                of: (0..<60).map(id), scanningBefore: (numbers(2) + [0, 60]).map(id), mayFlush: round == 6,
                hasFilters: isNewest)
        }
    }

    @Test("a scan reads no table before its lines are next")
    func readsLate() async throws {
        let queue = try open()
        defer { queue.close() }
        try await writeTables(20, to: queue)
        let database = try queue.reading { $0 }
        let scan = try LedgerScan(before: id(10), in: database, mayFlush: true)
        #expect(try scan.next(in: database)?.key.id == id(9) && scan.blocksRead == 1)
    }

    @Test(
        "a table that is missing or cut fails an erasure, but one that RocksDB has dropped is skipped",
        arguments: [true, false])
    func lostTable(isMissing: Bool) async throws {
        let queue = try open()
        defer { queue.close() }
        try await writeTables(3, to: queue)
        #expect(try queue.reading { $0 }.reading(ledgerTable: 999_999) { _ in true } == nil)
        let path = try scratch.store + "/" + queue.reading { queue.indexes.tables(in: $0) }[1].name
        #expect((isMissing ? unlink(path) : truncate(path, 100)) == 0)
        await #expect(throws: StoreError.self) { try await queue.rewriteHistories(until: id(3).time) { $1 } }
    }

    @Test("an erasure also deletes a line that has arrived since its start")
    func lateLine() async throws {
        let queue = try open()
        defer { queue.close() }
        try await writeTables(1, to: queue)
        var late = [QueueChange.ledger(LedgerLine(id: id(0), at: Sample.start, line: [0x78]))]
        try await queue.rewriteHistories(until: id(0).time) { _, _ in
            if let change = late.popLast() {
                #expect(throws: Never.self) { try queue.commitAndWait([change]).get() }
            }
            return nil
        }
        #expect(try queue.ledger(id(0)).isEmpty && late.isEmpty)
    }

    @Test("a table's filter passes all of its messages, and hardly any other")
    func filter() async throws {
        let queue = try open(isNewest: true)
        defer { queue.close() }
        try await write((0..<2000).map { 2 * $0 }, to: queue)
        try flush(queue)
        let database = try queue.reading { $0 }
        let found = try database.reading(ledgerTable: database.ledgerTables[0].number) {
            try LedgerOutline($0)
        }
        let outline = try #require(found)
        let passing = (0..<4000).filter { outline.blocks(of: id($0))?.isEmpty != true }
        #expect(passing.count { $0.isMultiple(of: 2) } == 2000 && passing.count < 2020)
    }

    @Test("with many tables, histories come from the lookup, whose cache stays within its limit")
    func manyTables() async throws {
        let queue = try open(isNewest: true)
        defer { queue.close() }
        let count = LedgerLookup.tablesFewest
        try await writeTables(count, octets: LedgerLookup.cacheOctetsMost / (count - 2), to: queue)
        // RocksDB still reads a table that the lookup cannot open.
        let newest = try queue.reading { queue.indexes.tables(in: $0) }[0]
        #expect(unlink(scratch.store + "/" + newest.name) == 0)
        for number in 0..<count { #expect(try queue.ledger(id(number)).map(\.at) == [Sample.start]) }
        #expect(
            try (1...LedgerLookup.cacheOctetsMost).contains(queue.reading { $0.ledgerLookup.cachedOctets }))
    }

    @Test("the tables are listed again only after a change; the status keeps a long list for some seconds")
    func lists() async throws {
        let queue = try open()
        defer { queue.close() }
        let database = try queue.reading { $0 }
        for count in 1...2 {
            try await write([count], to: queue)
            try flush(queue)
            #expect(database.ledgerTables.count == count)
        }
        let list = try #require(database.ledgerList.withLock { $0 })
        #expect(database.oldestLedgerTable?.first.withUnsafeBytes(Key.id) == id(1))
        #expect(database.ledgerList.withLock { $0?.madeAt } == list.madeAt && !list.isRecent(at: list.madeAt))
        let long = Database.TableList(tables: Array(repeating: list.tables[0], count: 5000), version: (1, 0))
        #expect(long.isRecent(at: long.madeAt + .seconds(4)) && !long.isRecent(at: long.madeAt + .seconds(5)))
    }
}

extension Database {
    fileprivate func expectSameHistories(
        of ids: [QueueID], scanningBefore ends: [QueueID], mayFlush: Bool, hasFilters: Bool
    ) throws {
        func short(_ entries: [LedgerEntry]) -> [LedgerEntry] {
            entries.map { LedgerEntry(key: $0.key, value: Array($0.value.prefix(20))) }
        }
        let expected = try ids.map { short(try ledgerEntries(of: $0, isMemoryOnly: false)) }
        for (id, history) in zip(ids, expected) {
            let found = try ledgerLookup.entries(of: id, in: self).map(short)
            #expect(found == history || found == nil && !hasFilters)
        }
        for end in ends {
            let scan = try LedgerScan(before: end, in: self, mayFlush: mayFlush)
            for history in expected.reversed() where history.contains(where: { $0.key.id < end }) {
                #expect(try short(scan.nextMessage(in: self)) == history)
            }
            #expect(try scan.next(in: self) == nil)
        }
    }
}
