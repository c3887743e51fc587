import MailValues
import QueueEngine
import Testing

@testable import QueueStorage
@testable import StoreFiles

@Suite struct LedgerReachTests {
    private static let hour = Duration.seconds(3600)

    /// One table with 200 KiB that cannot be compressed.
    private static func write(hour number: Int, to queue: RocksQueue) throws {
        let at = Sample.start + hour * number
        let lines = (0..<50).map {
            LedgerLine(id: Sample.id(100 * number + $0), at: at, line: Sample.content(100 * number + $0))
        }
        try queue.commitAndWait(lines.map { .ledger($0) }).get()
        try queue.reading { database throws(DatabaseError) in try database.flush(.ledger) }
    }

    @Test("a young history is not short, and a full one says how far it reaches")
    func reach() async throws {
        let scratch = ScratchDirectory()
        let queue = try RocksQueue.openSample(scratch) { $0.ledgerOctets = 1 << 20 }
        defer { queue.close() }
        #expect(queue.ledgerReach.since == nil)
        let line = LedgerLine(id: Sample.id(0), at: Sample.start, line: [1])
        try queue.commitAndWait([.ledger(line)]).get()
        #expect(queue.ledgerReach.since == Sample.start)
        try Self.write(hour: 1, to: queue)
        #expect(queue.ledgerReach.since == Sample.start)
        #expect(!queue.ledgerReach.isShort(now: Sample.start + Self.hour))
        for number in 2...10 { try Self.write(hour: number, to: queue) }
        while queue.ledgerReach.octets > 1 << 20 { await Task.yield() }
        let (reach, now) = (queue.ledgerReach, Sample.start + Self.hour * 10)
        #expect(reach.since == Sample.start + Self.hour * 6 && reach.isShort(now: now))
        #expect(try queue.ledger(Sample.id(500)).isEmpty && queue.ledger(Sample.id(600)).count == 1)
        #expect(!reach.isShort(now: now + reach.age))
    }
}
