import Synchronization
import Timers

/// The lookups that one task waits for. The task resumes after the last, or after the first that is not negative.
final class LookupBatch: Sendable {
    private let latch = Latch()
    private let state: Mutex<(outcomes: [LookupOutcome?], missing: Int)>

    /// - Parameter asked: How many of the `count` outcomes will arrive.
    init(count: Int, asked: Int) {
        state = Mutex((Array(repeating: nil, count: count), asked))
        if asked == 0 { latch.open() }
    }

    func finish(_ index: Int, with outcome: LookupOutcome) {
        let isComplete = state.withLock { state in
            state.outcomes[index] = outcome
            state.missing -= 1
            return state.missing == 0
        }
        if isComplete || !outcome.isNegative { latch.open() }
    }

    /// Nil for the lookups that still run. They go on if the task is cancelled, and fill the cache.
    func outcomes(within limit: Duration? = nil) async -> [LookupOutcome?] {
        if !latch.isOpen {
            if let limit { await latch.wait(atMost: limit) } else { await latch.wait() }
        }
        return state.withLock { $0.outcomes }
    }
}
