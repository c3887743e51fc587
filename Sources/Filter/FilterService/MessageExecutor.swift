import Dispatch

/// Runs all tasks of one message in turn, outside the event loops.
///
/// A message has dozens of short tasks, most of them DNS lookups. On Swift's pool, each would wake another thread.
final class MessageExecutor: TaskExecutor {
    /// Without a target, each queue would get a thread of its own.
    private let queue = DispatchQueue(label: "filter", target: .global())

    static func run<Value: Sendable>(_ body: () async -> Value) async -> Value {
        let executor = MessageExecutor()
        defer { withExtendedLifetime(executor) {} }
        return await withTaskExecutorPreference(executor) { await body() }
    }

    func enqueue(_ job: consuming ExecutorJob) {
        let job = UnownedJob(job)
        queue.async { job.runSynchronously(on: self.asUnownedTaskExecutor()) }
    }
}
