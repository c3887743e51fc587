import Synchronization
import Threads

/// Runs the completions of batches in their order. Large batches get a second thread, so that the writer can go on.
///
/// Only the writer's thread calls it.
final class Answerer: Sendable {
    /// A step is a completion or a wake-up. For fewer of them, waking the thread costs the writer as much as it saves.
    static let stepsLeast = 4

    private let thread = ThreadExecutor(name: "store-answers")
    private let unfinished = Atomic(0)

    func run(steps count: Int, _ work: @escaping @Sendable () -> Void) {
        guard count >= Self.stepsLeast || unfinished.load(ordering: .acquiring) > 0 else {
            return work()
        }
        unfinished.add(1, ordering: .relaxed)
        thread.run { [self] in
            work()
            unfinished.subtract(1, ordering: .releasing)
        }
    }

    /// Returns when all completions have run.
    func close() {
        let done = Semaphore()
        thread.run { done.signal() }
        done.wait()
        thread.stop()
    }
}
