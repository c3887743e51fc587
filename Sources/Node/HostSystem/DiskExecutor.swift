import Dispatch

/// Runs blocking disk work outside Swift's shared thread pool.
///
/// Scanning a million messages takes seconds. On the shared pool, two scans would stop delivery on a machine
/// with two processors.
package final class DiskExecutor: TaskExecutor {
    package static let shared = DiskExecutor()

    package func enqueue(_ job: consuming ExecutorJob) {
        let job = UnownedJob(job)
        // A concurrent queue would use the shared pool. Serial queues have a pool that grows when they block.
        DispatchQueue(label: "disk").async { job.runSynchronously(on: self.asUnownedTaskExecutor()) }
    }
}
