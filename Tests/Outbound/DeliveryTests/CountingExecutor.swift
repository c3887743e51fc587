import Dispatch
import Synchronization

/// Runs tasks, and knows when all of them wait. Only then may a test move its clock without overtaking them.
final class CountingExecutor: TaskExecutor {
    private struct State {
        var jobCount = 0
        var watchers: [CheckedContinuation<Void, Never>] = []
    }
    private let state = Mutex(State())
    /// Serial queues get threads of their own. A global queue starves while tests yield in a loop.
    private let queues = [DispatchQueue(label: "even"), DispatchQueue(label: "odd")]

    func enqueue(_ job: consuming ExecutorJob) {
        let job = UnownedJob(job)
        let earlier = state.withLock { exchange(&$0.jobCount, with: $0.jobCount + 1) }
        queues[earlier % queues.count].async {
            job.runSynchronously(on: self.asUnownedTaskExecutor())
            self.wakeIfIdle { $0.jobCount -= 1 }
        }
    }

    func untilIdle() async {
        await withCheckedContinuation { watcher in wakeIfIdle { $0.watchers.append(watcher) } }
    }

    private func wakeIfIdle(after change: (inout State) -> Void) {
        let woken = state.withLock { state in
            change(&state)
            return state.jobCount == 0 ? exchange(&state.watchers, with: []) : []
        }
        for watcher in woken { watcher.resume() }
    }
}
