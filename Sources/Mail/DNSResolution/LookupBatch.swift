import Synchronization
import Timers

/// The lookups that one task waits for. The task resumes after the last, or after the first that is not negative.
final class LookupBatch: Sendable {
    private let latch = Latch()
    private let state: Mutex<(outcomes: [LookupOutcome?], missing: Int)>

    init(count: Int) {
        state = Mutex((Array(repeating: nil, count: count), count))
        if count == 0 { latch.open() }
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
    func outcomes() async -> [LookupOutcome?] {
        if !latch.isOpen { await latch.wait() }
        return state.withLock { $0.outcomes }
    }
}
