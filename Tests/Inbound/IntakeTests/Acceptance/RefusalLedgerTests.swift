import MailValues
import QueueEngine
import TestSupport
import Testing

@testable import Intake

@Suite("Refusals in the ledger")
struct RefusalLedgerTests {
    private static let burst = RefusalLedger.burstOctets / RefusalLedger.octetsPerSecond
    private let store = MemoryQueue()

    /// Each line uses the allowance of one second.
    private func flood(_ ledger: RefusalLedger, atSeconds seconds: Int64...) {
        let octets = [UInt8](repeating: 0x20, count: RefusalLedger.octetsPerSecond)
        for second in seconds {
            let line = LedgerLine(id: QueueID(high: 1, low: 1), at: Timestamp(seconds: second), line: octets)
            for _ in 0...Self.burst { ledger.write(line) }
        }
    }

    @Test("after a burst, a flood is written at the limited rate, also if the clock is set back")
    func rate() {
        let ledger = RefusalLedger(store)
        flood(ledger, atSeconds: 1000, 999, 1000)
        #expect(store.contents.commitCount == Self.burst)
        flood(ledger, atSeconds: 1003, 10, 12)
        #expect(store.contents.commitCount == Self.burst + 5)
    }

    @Test("no more than one burst waits for a stalled store")
    func stalled() {
        store.stall()
        flood(RefusalLedger(store), atSeconds: 1000, 9000)
        store.proceed()
        #expect(store.contents.commitCount == Self.burst)
    }

    @Test("nothing is written to a full disk")
    func full() {
        store.intakeRefusal = .full
        flood(RefusalLedger(store), atSeconds: 1000)
        #expect(store.contents.commitCount == 0)
    }
}
