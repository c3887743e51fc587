import Dispatch

/// The shell's own serial queue, so that its disk reads block no other task.
final class LeavingExecutor: SerialExecutor {
    private let queue = DispatchQueue(label: "leaving")

    func enqueue(_ job: consuming ExecutorJob) {
        let job = UnownedJob(job)
        queue.async { job.runSynchronously(on: self.asUnownedSerialExecutor()) }
    }
}
