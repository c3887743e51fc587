import MailValues
import Synchronization

/// Signs messages outside the event loops, and returns the results together.
///
/// Signatures finish one by one. If each message went on at once, it would get its own sync of the store and its own
/// wake-ups of the loops, which cost more than half of an RSA signature. So a result waits while other messages are
/// being signed. A single message never waits.
final class SigningBatch: Sendable {
    /// As many as the store gathers for one sync.
    static let resultsMost = 32
    /// After this time, the next signature ends the batch.
    static let waitLongest: Duration = .milliseconds(20)

    private struct Waiting {
        let lane: any Lane
        let since: Timestamp
        let resume: @Sendable () -> Void
    }

    private let executor: (any TaskExecutor)?
    private let clock: @Sendable () -> Timestamp
    private let state = Mutex((running: 0, waiting: [Waiting]()))

    init(executor: (any TaskExecutor)? = nil, clock: @escaping @Sendable () -> Timestamp) {
        (self.executor, self.clock) = (executor, clock)
    }

    /// - Parameter work: must not wait for I/O, because other messages wait for it. It is not cancelled.
    func run<Value: Sendable>(
        for lane: any Lane, _ work: @escaping @Sendable () async -> Value
    ) async -> Value {
        begin()
        return await withCheckedContinuation { continuation in
            Task.detached(executorPreference: executor) {
                let value = await work()
                self.finish(on: lane) { continuation.resume(returning: value) }
            }
        }
    }

    func begin() { state.withLock { $0.running += 1 } }

    func finish(on lane: any Lane, resume: @escaping @Sendable () -> Void) {
        let now = clock()
        let batch = state.withLock { state -> [Waiting] in
            state.running -= 1
            state.waiting.append(Waiting(lane: lane, since: now, resume: resume))
            let isComplete =
                state.running == 0 || state.waiting.count >= Self.resultsMost
                || now - state.waiting[0].since >= Self.waitLongest
            return isComplete ? exchange(&state.waiting, with: []) : []
        }
        for group in Dictionary(grouping: batch, by: { ObjectIdentifier($0.lane) }).values {
            group[0].lane.run { for waiting in group { waiting.resume() } }
        }
    }
}
