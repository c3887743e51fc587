import Dispatch

/// The driver's own thread.
///
/// On the shared pool the driver would wait behind other work, and a late failure detector reports running
/// nodes as dead.
final class DriverExecutor: SerialExecutor {
    private let queue = DispatchQueue(label: "cluster", qos: .userInitiated)

    func enqueue(_ job: consuming ExecutorJob) {
        let job = UnownedJob(job)
        queue.async { job.runSynchronously(on: self.asUnownedSerialExecutor()) }
    }
}
