import Synchronization

/// Limits how many tasks do something at once. The others wait in order, without a thread.
package final class Slots: Sendable {
    private static let pollInterval = Duration.milliseconds(50)

    private let state: Mutex<(free: Int, waiting: [AsyncStream<Void>.Continuation])>

    package init(_ count: Int) { state = Mutex((count, [])) }

    package var waitingCount: Int { state.withLock { $0.waiting.count } }

    /// Takes a slot, which the caller frees by opening the latch. Nil if none was free in time, or the task is cancelled.
    ///
    /// - Parameter goesFirst: The task passes those that wait already.
    package func take(within wait: Duration, goesFirst: Bool = false) async -> Latch? {
        if !acquireIfFree(), await !Timeout.run(within: wait, { await self.acquire(goesFirst: goesFirst) }) {
            return nil
        }
        return Latch { self.release() }
    }

    /// Throws `CancellationError` if the task is cancelled while it waits.
    package func with<Value: Sendable>(_ body: @Sendable () async throws -> Value) async throws -> Value {
        guard await acquire() else { throw CancellationError() }
        defer { release() }
        return try await body()
    }

    /// Spreads out a burst. `body` runs without a slot if none was free in time, and goes on without it if it is slow.
    ///
    /// - Parameter isPaused: While it is true, the task keeps its slot and goes on waiting.
    package func with<Value: Sendable>(
        waitingAtMost wait: Duration, holdingAtMost hold: Duration, isPaused: () -> Bool = { false },
        _ body: () async -> Value
    ) async -> Value {
        let start = ContinuousClock.now
        guard let end = await take(within: wait) else { return await body() }
        while isPaused(), .now - start < wait, await SharedTimer.pause(about: Self.pollInterval) {}
        defer { end.open() }
        return await SharedTimer.open(end, after: hold, during: body)
    }

    private func acquireIfFree() -> Bool {
        state.withLock { state in
            guard state.free > 0 else { return false }
            state.free -= 1
            return true
        }
    }

    private func acquire(goesFirst: Bool = false) async -> Bool {
        let turn: AsyncStream<Void>? = state.withLock { state in
            guard state.free > 0 else {
                return AsyncStream { state.waiting.insert($0, at: goesFirst ? 0 : state.waiting.count) }
            }
            state.free -= 1
            return nil
        }
        guard let turn else { return true }
        // Cancelling ends the stream, but a slot that was already passed on still arrives.
        for await _ in turn { return true }
        return false
    }

    private func release() {
        state.withLock { state in
            while !state.waiting.isEmpty {
                if case .enqueued = state.waiting.removeFirst().yield() { return }
            }
            state.free += 1
        }
    }
}
