import Synchronization

/// Runs jobs concurrently, and cancels them when the time is up. A cancelled job still returns what it has.
enum Deadline {
    /// Returns the results in the order of the jobs. If no job has to wait, no timer starts and no thread is woken.
    static func run<Value: Sendable>(
        _ jobs: [@Sendable () async -> Value], within limit: Duration
    ) async -> [Value] {
        guard !jobs.isEmpty else { return [] }
        let results = Results<Value>(count: jobs.count)
        await withTaskGroup(of: Bool.self) { group in
            for (index, job) in jobs.enumerated() {
                group.addImmediateTask {
                    let value = await job()
                    results.values.withLock { $0[index] = value }
                    return results.isComplete
                }
            }
            guard !results.isComplete else { return }
            group.addTask {
                try? await Task.sleep(for: limit)
                return true
            }
            for await isOver in group where isOver { group.cancelAll() }
        }
        return results.values.withLock { $0.compactMap { $0 } }
    }

    private final class Results<Value: Sendable>: Sendable {
        let values: Mutex<[Value?]>

        init(count: Int) { values = Mutex(Array(repeating: nil, count: count)) }

        var isComplete: Bool { values.withLock { $0.allSatisfy { $0 != nil } } }
    }
}
