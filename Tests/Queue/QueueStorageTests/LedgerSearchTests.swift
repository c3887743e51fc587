import MailValues
import QueueEngine
import Testing

@testable import QueueStorage

@Suite struct LedgerSearchTests {
    let scratch = ScratchDirectory()

    @Test("messages are found by what stands in their ledger, oldest first and each once")
    func search() throws {
        let queue = try RocksQueue.openSample(scratch)
        defer { queue.close() }
        for (number, text) in [(3, "id a@b"), (1, "id a@b"), (1, "again a@b"), (2, "id c@d"), (1, "tried")] {
            let line = LedgerLine(id: Sample.id(number), at: Sample.start, line: Array(text.utf8))
            #expect(queue.commitAndWait([.ledger(line)]).isSuccess)
        }
        #expect(try queue.ids(withLedgerText: Array("a@b".utf8)) == [Sample.id(1), Sample.id(3)])
        #expect(try queue.ids(withLedgerText: Array("x@y".utf8)) == [])
    }
}
