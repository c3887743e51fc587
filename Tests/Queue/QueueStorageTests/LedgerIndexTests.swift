import Glibc
import MailValues
import QueueEngine
import Testing

@testable import QueueStorage
@testable import StoreFiles

@Suite struct LedgerIndexTests {
    let scratch = ScratchDirectory()

    private func open() throws -> RocksQueue {
        try RocksQueue.openSample(scratch) { $0.shrinkPause = .seconds(3600) }
    }

    private static func id(_ number: Int) -> QueueID {
        QueueID(at: Sample.start + .seconds(number), entropyHigh: 0, entropyLow: UInt64(number))
    }

    private func write(
        _ numbers: some Sequence<Int>, to queue: RocksQueue, flush: Bool = true,
        fields: (Int) -> String = { #""from":"Sender\#($0)@a.example","to":["x@y","to\#($0)@b.example"]"# }
    ) throws {
        let lines = numbers.map {
            LedgerLine(
                id: Self.id($0), at: Sample.start, line: Array(#"{"kind":"reception",\#(fields($0))}"#.utf8))
        }
        try queue.commitAndWait(lines.map { .ledger($0) }).get()
        if flush { try queue.reading { database throws(DatabaseError) in try database.flush(.ledger) } }
    }

    /// Nil if the index does not serve the search.
    private func find(
        _ text: String, _ field: String, in queue: RocksQueue, before: Int = 9999
    ) throws -> [Int]? {
        var found: [Int] = []
        let isServed = try queue.ledger(before: Self.id(before), matching: [(text, [field])]) { id, line in
            if !line.isEmpty { found.append(Int(id.low)) }
            return true
        }
        return isServed ? found : nil
    }

    private func files(of queue: RocksQueue) -> [String] {
        scratch.files.filter { $0.contains(".index") }.map { scratch.store + "/" + $0 }
    }

    @Test("lines in memory and in overlapping tables, as after a handover, are found last first")
    func order() throws {
        let queue = try open()
        defer { queue.close() }
        for start in 0..<3 { try write(stride(from: start, to: 4000, by: 3), to: queue, flush: start < 2) }
        for number in [0, 1, 2, 1533, 1536, 3999] {
            #expect(try find("sender\(number)@A.example", "from", in: queue) == [number])
            #expect(try find("to\(number)@b.ex*", "to", in: queue) == [number])
        }
        #expect(try find("@a.example", "to", in: queue) == [])
        let all = Array((0..<3000).reversed())
        for (text, field) in [("@a.example", "from"), ("short", "from"), ("has-no-index", "id")] {
            #expect(try find(text, field, in: queue, before: 3000) == all)
        }
    }

    @Test(
        "the index hides no line that a search can match",
        arguments: [
            (#""subject":"a \"quotation\" \\","reply":"x""#, #""quotation" \"#, "subject"),
            (#""subject":"\\","reply":"550 greylisted""#, "greylisted", "reply"),
            (#""to":["anna@a.example","bert@b.example"]"#, "a.example, bert@b.ex", "to"),
            ("\"subject\":\"300-\u{212A}ELVIN\"", "300-kelvin", "subject"),
            (#""listener":"quarantine""#, "only-in-the-original", "subject"), (#""from":"""#, "<>", "from"),
        ])
    func oddLines(fields: String, text: String, field: String) throws {
        let queue = try open()
        defer { queue.close() }
        try write([1], to: queue) { _ in fields }
        #expect(try find(text, field, in: queue) == [1])
    }

    @Test("a search reads only the segment with the match")
    func skipping() throws {
        let queue = try open()
        defer { queue.close() }
        try write(0..<4000, to: queue)
        let table = try #require(try queue.reading { queue.indexes.tables(in: $0) }.first)
        let segments = try queue.indexes.candidates(in: table, .init([("sender2345@a.example", ["from"])]))
        #expect(segments.map { Int($0.last.low - $0.first.low) + 1 } == [LedgerIndex.linesMost])
    }

    @Test(
        "an index that is missing, damaged or of another table is built again, and one without a table is removed"
    )
    func cache() throws {
        let queue = try open()
        defer { queue.close() }
        let numbers = 0...RocksQueue.indexesMissingMost
        for number in numbers { try write([number], to: queue) }
        #expect(try find("@a.example", "from", in: queue) == nil)
        #expect(
            try queue.ids(withLedgerText: Array("to1@b".utf8), matching: [("to1@b", ["to"])]) == [Self.id(1)])
        queue.indexes.update { _ in false }
        #expect(files(of: queue).count == 1)
        queue.indexes.update { _ in true }
        let paths = files(of: queue)
        let size = try ScratchDirectory.read(paths[0]).count
        #expect(truncate(paths[0], 120) == 0 && truncate(paths[0], size) == 0)
        #expect(rename(paths[1], paths[2]) == 0 && rename(paths[3], scratch.store + "/999999.index") == 0)
        #expect(try find("@a.example", "from", in: queue) == Array(numbers.reversed()))
        queue.indexes.update { _ in true }
        #expect(files(of: queue) == paths)
    }

    @Test("a search of a longer history builds more of the missing indexes itself")
    func missingShare() throws {
        let queue = try open()
        defer { queue.close() }
        for number in 0..<RocksQueue.tablesPerMissingIndex { try write([number], to: queue) }
        queue.indexes.update { $0 > RocksQueue.indexesMissingMost + 2 }
        #expect(try find("sender0@a.example", "from", in: queue) == nil)
        queue.indexes.update { _ in false }
        #expect(try find("sender0@a.example", "from", in: queue) == [0])
    }

    @Test("under load, one round builds so many indexes that a search also serves the next table")
    func underLoad() throws {
        let queue = try open()
        defer { queue.close() }
        for number in 0..<10 { try write([number], to: queue) }
        queue.indexes.followTables(isOpen: { true }, isQuiet: { false })
        #expect(files(of: queue).count == 11 - RocksQueue.indexesMissingMost)
        for count in 11...12 {
            try write([count], to: queue)
            queue.indexes.followTables(isOpen: { true }, isQuiet: { true })
            #expect(files(of: queue).count == count)
        }
    }

    @Test(
        "only an upgraded store uses Zstandard, and all history is found after the upgrade and after a repair"
    )
    func upgrade() throws {
        var queue = try open()
        defer { queue.close() }
        func check(compressions: Set<String>) throws {
            let names = try queue.reading { queue.indexes.tables(in: $0) }.map { table in
                try queue.indexes.reading(table) { try $0.properties()["rocksdb.compression"] ?? [] } ?? []
            }
            #expect(
                Set(names.map { String(decoding: $0, as: UTF8.self) }) == compressions && queue.format == 2)
            #expect(try find("@a.example", "from", in: queue)?.count == 300)
            #expect(try queue.ids(withLedgerText: Array("@a.example".utf8)).count == 300)
            #expect(try (0..<300).flatMap { try queue.ledger(Self.id($0)) }.count == 300)
            var count = 0
            try queue.ledger(before: Self.id(9999)) { _, _ in
                count += 1
                return true
            }
            #expect(try count == 300 && queue.examine { _ in true }.damageCount == 0)
        }
        try queue.commitAndWait([try #require(queue.upgrade)]).get()
        try write(0..<100, to: queue)
        queue.close()
        queue = try open()
        #expect(queue.upgrade == nil)
        for numbers in [100..<200, 200..<300] { try write(numbers, to: queue) }
        try check(compressions: ["LZ4", "ZSTD"])
        queue.close()
        _ = try RocksQueue.repair(directory: scratch.store, now: Sample.start)
        queue = try open()
        try check(compressions: ["ZSTD"])
    }
}
