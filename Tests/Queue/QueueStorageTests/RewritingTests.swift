import MailValues
import QueueEngine
import StoreFiles
import Testing

@testable import QueueStorage

@Suite struct RewritingTests {
    let scratch = ScratchDirectory()

    private func id(_ number: Int) -> QueueID {
        QueueID(at: Sample.start + .seconds(number), entropyHigh: 0, entropyLow: UInt64(number))
    }

    @Test("the indexed search shows no line that was replaced or deleted, and later lines stay")
    func histories() async throws {
        let queue = try RocksQueue.openSample(scratch) { $0.shrinkPause = .seconds(3600) }
        defer { queue.close() }
        let (old, new) = (Array(#"{"kind":"reception","from":"ann@b.example"}"#.utf8), Array("{}".utf8))
        let last = RocksQueue.historiesPerStep + 2
        try await queue.commit(
            (0...last).map { .ledger(LedgerLine(id: id($0), at: Sample.start, line: old)) })
        for _ in 0..<2 {
            try queue.reading { database throws(DatabaseError) in try database.flush(.ledger) }
            try await queue.rewriteHistories(until: id(last - 1).time) { id, _ in id.low == 1 ? [new] : nil }
            var found: [[UInt8]] = []
            let isServed = try queue.ledger(before: id(last + 1), matching: [("ann@b.example", ["from"])]) {
                if !$1.isEmpty { found.append(Array($1)) }
                return true
            }
            #expect(isServed && found == [old, new])
        }
    }

    @Test("a rewrite does not bring back a note that was changed or deleted")
    func notes() async throws {
        let queue = try RocksQueue.openSample(scratch) { _ in }
        defer { queue.close() }
        try await queue.commit([.note(key: [9, 1], value: [1]), .note(key: [9, 2], value: [2])])
        try await queue.commit(rewrites: (1...3).map { .note([9, $0], from: [1], to: [7]) })
        var values: [UInt8] = []
        try queue.notes(under: [9]) {
            values += $1
            return true
        }
        #expect(values == [7, 2])
    }
}
