import Synchronization

/// Lets busy threads ask one background loop for a round, at the cost of one atomic operation.
package final class Wakeup: Sendable {
    private let isRequested = Atomic(false)
    private let requests = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))

    package init() {}

    package func request() {
        if !isRequested.exchange(true, ordering: .acquiringAndReleasing) { requests.continuation.yield() }
    }

    /// Checks the condition now and after each request, without a timer. Returns false if the task is cancelled.
    package func wait(until isMet: () -> Bool) async -> Bool {
        while !isMet(), await next() {}
        return !Task.isCancelled
    }

    /// Runs a round after each request, with a pause between rounds, until the task is cancelled.
    ///
    /// - Parameter timeout: After each round, the longest wait for a request. If it is nil, no timer runs.
    package func run(
        pause: Duration, timeout: () -> Duration? = { nil }, _ round: () async -> Void
    ) async {
        var timer: Task<Void, Never>?
        while await next() {
            timer?.cancel()
            await round()
            timer = timeout().map { wait in
                Task { if (try? await Task.sleep(for: wait)) != nil { request() } }
            }
            if pause > .zero { try? await Task.sleep(for: pause) }
        }
        timer?.cancel()
    }

    /// Runs a round at most 1.5 seconds after a request, until the task is cancelled.
    ///
    /// All such loops of the process run together, once a second, so they share wake-ups and syncs.
    package func runBatched(_ round: () async -> Void) async {
        while await requests.stream.first(where: { true }) != nil {
            await SharedTimer.pause(about: .seconds(1))
            isRequested.store(false, ordering: .sequentiallyConsistent)
            await round()
        }
    }

    private func next() async -> Bool {
        defer { isRequested.store(false, ordering: .sequentiallyConsistent) }
        return await requests.stream.first { true } != nil
    }
}
