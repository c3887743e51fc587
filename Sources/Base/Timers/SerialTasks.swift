import Synchronization

/// Runs jobs one after the other. A job also finishes if its caller is cancelled.
package final class SerialTasks<Value: Sendable>: Sendable {
    private let last = Mutex<Task<Value, Never>?>(nil)

    package init() {}

    package func run(
        on executor: (any TaskExecutor)? = nil, _ job: @escaping @Sendable () async -> Value
    ) async -> Value {
        await last.withLock { last in
            let task = Task(executorPreference: executor) { [last] in
                _ = await last?.value
                return await job()
            }
            last = task
            return task
        }.value
    }
}
