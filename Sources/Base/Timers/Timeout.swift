import Synchronization

/// Limits the time of asynchronous work.
@usableFromInline
package enum Timeout {
    /// Runs jobs concurrently, cancels them when the time is up, and returns their results in order.
    ///
    /// A cancelled job still returns what it has. If no job has to wait, no timer starts and no thread is woken.
    @inlinable
    package static func run<Value: Sendable>(
        _ jobs: [@Sendable () async -> Value], within limit: Duration
    ) async -> [Value] {
        await results(count: jobs.count, within: limit) { await jobs[$0]() }
    }

    @inlinable
    package static func run<Value: Sendable>(
        within limit: Duration, _ job: @escaping @Sendable () async -> Value
    ) async -> Value {
        await results(count: 1, within: limit) { _ in await job() }[0]
    }

    /// Runs one job per item.
    @inlinable
    package static func map<Item: Sendable, Value: Sendable>(
        _ items: [Item], within limit: Duration, _ job: @escaping @Sendable (Item) async -> Value
    ) async -> [Value] {
        await results(count: items.count, within: limit) { await job(items[$0]) }
    }

    /// Returns nil at the timeout, also if `ask` ignores cancellation. It is then cancelled, but not awaited.
    package static func answer<Answer: Sendable>(
        within limit: Duration, on executor: (any TaskExecutor)? = nil,
        _ ask: @escaping @Sendable () async -> Answer
    ) async -> Answer? {
        let (answers, continuation) = AsyncStream.makeStream(of: Answer.self)
        let asking = Task(executorPreference: executor) { continuation.yield(await ask()) }
        defer { asking.cancel() }
        return await run(within: limit) { await answers.first { _ in true } }
    }

    /// Inlinable, so that each caller gets code for its own type of result.
    @inlinable
    static func results<Value: Sendable>(
        count: Int, within limit: Duration, _ job: @escaping @Sendable (Int) async -> Value
    ) async -> [Value] {
        guard count > 0 else { return [] }
        // Each job writes only its own element, and all have ended before the elements are read.
        nonisolated(unsafe) let values = UnsafeMutablePointer<Value>.allocate(capacity: count)
        defer { values.deallocate() }
        await runAll(count: count, within: limit) { (values + $0).initialize(to: await job($0)) }
        return (0..<count).map { (values + $0).move() }
    }

    @usableFromInline
    static func runAll(
        count: Int, within limit: Duration, _ job: @escaping @Sendable (Int) async -> Void
    ) async {
        let countdown = Countdown(from: count)
        await withTaskGroup(of: Void.self) { group in
            for index in 0..<count {
                group.addImmediateTask {
                    await job(index)
                    countdown.step()
                }
            }
            guard !countdown.end.isOpen else { return }
            await SharedTimer.open(countdown.end, after: limit) { await countdown.end.wait() }
            group.cancelAll()
        }
    }

    private final class Countdown: Sendable {
        let end = Latch()
        private let missing: Atomic<Int>

        init(from count: Int) { missing = Atomic(count) }

        func step() {
            if missing.subtract(1, ordering: .acquiringAndReleasing).newValue == 0 { end.open() }
        }
    }
}
