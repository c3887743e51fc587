import MailValues
import QueueEngine
import Synchronization

/// Writes refusals to the ledger, where `chappe explain` finds them. The reply does not wait for the write.
///
/// Anybody can cause refusals, and the ledger drops its oldest lines when it is full. So the rate is limited, and
/// refusals over the limit are only in the event file.
final class RefusalLedger: Sendable {
    /// About 20 refusals of the usual size.
    static let octetsPerSecond = 8 * 1024
    /// Octets that may be written in a burst, and that may wait for a slow store.
    static let burstOctets = 4 << 20

    private struct State {
        var allowanceOctets = RefusalLedger.burstOctets
        var refilledAtSecond: Int64 = 0
        var waitingOctets = 0

        mutating func admit(_ octets: Int, now: Timestamp) -> Bool {
            let second = now.milliseconds / 1000
            // Lanes report slightly out of order. Only a larger step back is a clock that was set.
            if second != refilledAtSecond - 1 {
                let refill = Int(max(0, second - refilledAtSecond)) * RefusalLedger.octetsPerSecond
                allowanceOctets = min(RefusalLedger.burstOctets, allowanceOctets + refill)
                refilledAtSecond = second
            }
            guard octets <= allowanceOctets, waitingOctets + octets <= RefusalLedger.burstOctets else {
                return false
            }
            allowanceOctets -= octets
            waitingOctets += octets
            return true
        }
    }

    private let store: any QueueStore
    /// The session's lane may have stopped before the commit ends.
    private let lane = StoreThreadLane()
    private let state = Mutex(State())

    init(_ store: any QueueStore) { self.store = store }

    func write(_ line: LedgerLine) {
        let octets = line.line.count
        // The last free space on the disk is reserved for delivering the queue.
        guard store.intakeRefusal == nil, state.withLock({ $0.admit(octets, now: line.at) }) else { return }
        store.commit([.ledger(line)], lane: lane) { [self] _ in state.withLock { $0.waitingOctets -= octets }
        }
    }
}
