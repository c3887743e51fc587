import AdminProtocol
import MailValues
import QueueEngine
import TestSupport
import Testing

@testable import QueueStorage
@testable import RelayNode

@Suite("History and unreadable records in the status")
struct KeepingProblemTests {
    @Test("a history that will be too short is a warning from half of its size")
    func history() {
        let now = Timestamp(seconds: 1_800_000_000)
        var ledger = LedgerReach(
            since: now - Duration.seconds(36_000), octets: 1 << 29 - 1, octetsMost: 1 << 30,
            age: .seconds(14 * 86_400))
        #expect(RelayNode.problems(ledger: ledger, now: now).isEmpty)
        ledger.octets += 1
        let early = RelayNode.problems(ledger: ledger, now: now).first
        #expect(early?.what.hasSuffix("will reach back 20 hours instead of 14 days") == true)
        #expect(early?.advice?.contains("ledger-size") == true)
        #expect(early?.advice?.contains("config apply --restart") == true)
        #expect(RelayNode.problems(ledger: ledger, now: now + ledger.age / 2).isEmpty)
        (ledger.octets, ledger.isFull, ledger.isLimitedByDisk) = (1 << 30, true, true)
        let problems = RelayNode.problems(ledger: ledger, now: now)
        #expect(problems.map(\.severity) == [.degraded])
        #expect(
            problems.first?.what
                == "the message history is full at 1024 MiB, and reaches back 10 hours instead of 14 days")
        #expect(problems.first?.advice?.contains("ledger-disk-percent") == true)
        #expect(RelayNode.warning(ledger: ledger, configured: 2 << 30)?.contains("only 1024 MiB") == true)
        #expect(RelayNode.warning(ledger: ledger, configured: 1 << 30) == nil)
    }

    @Test(
        "the history's share of the disk can be raised",
        arguments: [(nil, 200), (25, 800), (50, 1024)] as [(Int?, Int)])
    func share(percent: Int?, mebibytes: Int) {
        var options = StoreOptions()
        options.ledgerDiskPercent = percent
        let fitted = options.fitted(to: 3200 << 20)
        #expect(fitted.ledgerOctets >> 20 == mebibytes && fitted.isLedgerLimitedByDisk == (mebibytes < 1024))
        #expect(StoreOptions.forTools.fitted(to: 3200 << 20).ledgerOctets == 3200 << 20)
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
