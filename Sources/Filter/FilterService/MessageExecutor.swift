import HostSystem
import Synchronization

/// Runs all tasks of one message in turn, outside the event loops.
///
/// A message has dozens of short tasks, most of them DNS lookups. On Swift's pool, each would wake another thread.
final class MessageExecutor: TaskExecutor {
    private let state = Mutex((jobs: [UnownedJob](), isScheduled: false, isNew: true))

    static func run<Value: Sendable>(_ body: () async -> Value) async -> Value {
        let executor = MessageExecutor()
        defer { withExtendedLifetime(executor) {} }
        return await withTaskExecutorPreference(executor) { await body() }
    }

    func enqueue(_ job: consuming ExecutorJob) {
        let job = UnownedJob(job)
        let (wasScheduled, isNew) = state.withLock { state in
            state.jobs.append(job)
            return (exchange(&state.isScheduled, with: true), exchange(&state.isNew, with: false))
        }
        if !wasScheduled { ComputeExecutor.shared.run(isNewMessage: isNew) { self.runJobs() } }
    }

    private func runJobs() {
        var jobs: [UnownedJob] = []
        repeat {
            jobs.removeAll(keepingCapacity: true)
            state.withLock { state in
                swap(&state.jobs, &jobs)
                state.isScheduled = !jobs.isEmpty
            }
            for job in jobs { job.runSynchronously(on: asUnownedTaskExecutor()) }
        } while !jobs.isEmpty
    }
}
