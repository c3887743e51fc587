import Synchronization

/// Lets busy threads ask a background loop for a round, at the cost of one atomic operation.
package final class Wakeup: Sendable {
    private let isRequested = Atomic(false)
    private let requests = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))

    package init() {}

    package func request() {
        if !isRequested.exchange(true, ordering: .acquiringAndReleasing) { requests.continuation.yield() }
    }

    /// Runs a round after each request, with a pause between rounds, until the task is cancelled.
    package func run(pause: Duration, _ round: () async -> Void) async {
        for await _ in requests.stream {
            isRequested.store(false, ordering: .sequentiallyConsistent)
            await round()
            try? await Task.sleep(for: pause)
        }
    }
}
