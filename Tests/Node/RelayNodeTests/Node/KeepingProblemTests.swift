import AdminProtocol
import MailValues
import QueueEngine
import TestSupport
import Testing

@testable import QueueStorage
@testable import RelayNode

@Suite("History and unreadable records in the status")
struct KeepingProblemTests {
    @Test("a full history that reaches back 10 hours is a warning, and a young one is none")
    func history() {
        let now = Timestamp(seconds: 1_800_000_000)
        var ledger = LedgerReach(
            since: now - Duration.seconds(36_000), octets: 1 << 30, octetsMost: 1 << 30,
            age: .seconds(14 * 86_400))
        #expect(RelayNode.problems(ledger: ledger, now: now).isEmpty)
        ledger.isFull = true
        let problems = RelayNode.problems(ledger: ledger, now: now)
        #expect(problems.map(\.severity) == [.degraded])
        #expect(
            problems.first?.what
                == "the message history is full at 1024 MiB, and reaches back 10 hours instead of 14 days")
    }

    @Test("an unreadable record is a warning, and a note after the next start")
    func records() async throws {
        let store = MemoryQueue()
        try await store.commit([.note(key: Array("traffic".utf8), value: [])])
        store.readRecords(under: Array("traffic".utf8)) { _, _ in throw RecordError.malformed }
        let all = try store.unreadableRecords(countMost: RelayNode.unreadableRecordsMost)
        let problems = RelayNode.problems(unreadable: all, known: [])
        #expect(
            problems.map(\.what) == ["1 stored record could not be read: traffic (it has an unknown form)"])
        #expect(problems.map(\.severity) == [.degraded])
        #expect(RelayNode.problems(unreadable: all, known: Set(all)).map(\.severity) == [.ok])
        #expect(RelayNode.problems(unreadable: [], known: []).isEmpty)
    }
}
