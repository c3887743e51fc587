package import MailValues
import Synchronization

/// Octets of messages that are being received or written, over all sessions: beyond the limit nobody reads
/// on.
///
/// Without it, a thousand slow senders of large messages decide how much memory the node has.
package final class OctetBudget: Sendable {
    package let limit: Int
    private let used = Atomic<Int>(0)
    private let waiting = Mutex(Waiting())

    private struct Waiting {
        var sessions: [(lane: any Lane, resume: @Sendable () -> Void)] = []
        /// What these sessions hold and cannot release while they wait.
        var octets = 0
    }

    package init(limit: Int) { self.limit = limit }

    package var inUse: Int { used.load(ordering: .sequentiallyConsistent) }

    /// Counts octets in. False: the limit is passed, and the caller should stop reading and `waitForMemory`.
    package func add(_ octets: Int) -> Bool {
        used.wrappingAdd(octets, ordering: .sequentiallyConsistent).newValue <= limit
    }

    package func remove(_ octets: Int) {
        guard octets > 0 else { return }
        let before = used.wrappingSubtract(octets, ordering: .sequentiallyConsistent).oldValue
        // Only the step over the limit wakes anybody: the hot path must not take the lock.
        if before > limit && before - octets <= limit { releaseAll() }
    }

    /// Runs `resume` on `lane` once memory is free again.
    ///
    /// Returns false if the waiting sessions alone would then exceed the limit, so that they would wait for each other for
    /// ever. The caller must release its `octets` instead.
    @discardableResult
    package func waitForMemory(
        holding octets: Int = 0, on lane: any Lane, _ resume: @escaping @Sendable () -> Void
    ) -> Bool {
        let mayWait = waiting.withLock { waiting in
            guard waiting.octets + octets <= limit else { return false }
            waiting.octets += octets
            waiting.sessions.append((lane, resume))
            return true
        }
        // The step over the limit may have come between the caller's look and this line.
        if inUse <= limit { releaseAll() }
        return mayWait
    }

    private func releaseAll() {
        let resumed = waiting.withLock { waiting in
            defer { waiting = Waiting() }
            return waiting.sessions
        }
        for waiter in resumed { waiter.lane.run(waiter.resume) }
    }
}
