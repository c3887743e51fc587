import Dispatch

/// Runs blocking disk work outside Swift's shared thread pool.
///
/// Scanning a million messages takes seconds. On the shared pool, two scans would stop delivery on a machine
/// with two processors.
package final class DiskExecutor: TaskExecutor {
    package static let shared = DiskExecutor()
    private let queue = DispatchQueue(label: "disk", attributes: .concurrent)

    package func enqueue(_ job: consuming ExecutorJob) {
        let job = UnownedJob(job)
        queue.async { job.runSynchronously(on: self.asUnownedTaskExecutor()) }
    }
}
