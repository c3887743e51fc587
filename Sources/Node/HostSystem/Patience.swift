/// Waits for an answer, with a timeout.
package enum Patience {
    /// Returns nil at the timeout, also if `ask` ignores cancellation. It is then cancelled, but not awaited.
    package static func answer<Answer: Sendable>(
        within limit: Duration, on executor: (any TaskExecutor)? = nil,
        _ ask: @escaping @Sendable () async -> Answer
    ) async -> Answer? {
        let (answers, continuation) = AsyncStream.makeStream(
            of: Answer?.self, bufferingPolicy: .bufferingOldest(1))
        let asking = Task(executorPreference: executor) { continuation.yield(await ask()) }
        let timer = Task {
            try? await Task.sleep(for: limit)
            continuation.yield(nil)
        }
        defer {
            asking.cancel()
            timer.cancel()
        }
        for await answer in answers { return answer }
        return nil
    }
}
