import Synchronization

/// Lets any number of tasks wait for a state that others change.
package final class Condition: Sendable {
    private let waiters = Mutex<[ObjectIdentifier: Latch]>([:])

    package init() {}

    /// Call it after each change of the state.
    package func changed() {
        for waiter in waiters.withLock({ exchange(&$0, with: [:]) }).values { waiter.open() }
    }

    /// Returns whether the state is reached in time. It is checked now and after each change.
    @discardableResult
    package func wait(atMost limit: Duration, until isMet: @escaping @Sendable () -> Bool) async -> Bool {
        await Timeout.run(within: limit) { [self] in await wait(until: isMet) }
    }

    /// Without a timer. Returns false if the task is cancelled before the state is reached.
    package func wait(until isMet: () -> Bool) async -> Bool {
        while true {  // ends: with the state, or with the task's cancellation
            let latch = Latch()
            waiters.withLock { $0[ObjectIdentifier(latch)] = latch }
            defer { waiters.withLock { $0[ObjectIdentifier(latch)] = nil } }
            if isMet() || Task.isCancelled { return isMet() }
            await latch.wait()
        }
    }
}
