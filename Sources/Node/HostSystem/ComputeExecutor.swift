import Synchronization
import Threads

/// Runs filtering and signing on one thread for each core that the node may use.
///
/// Swift's shared pool ignores the CPU quota of a container. It also runs the node's timers and services, which must not
/// wait behind mail.
package final class ComputeExecutor: TaskExecutor {
    package typealias Work = @Sendable () -> Void

    package static let shared = ComputeExecutor(threads: Cores.usable.count)

    private struct State {
        var new: [Work] = []
        /// Older than `new`. The oldest is last.
        var next: [Work] = []
        var sleepingThreads = 0
    }

    private let state = Mutex(State())
    private let wakeUp = Semaphore()

    /// The threads run until the process ends.
    init(threads: Int) {
        for number in 0..<threads { WorkerThread(name: "compute-\(number)") { self.serve() }.letGo() }
    }

    package func enqueue(_ job: consuming ExecutorJob) {
        let job = UnownedJob(job)
        run { job.runSynchronously(on: self.asUnownedTaskExecutor()) }
    }

    /// Work starts in the order of these calls. It must not block until other work has run.
    package func run(_ work: @escaping Work) {
        let mustWake = state.withLock { state in
            state.new.append(work)
            guard state.sleepingThreads > 0 else { return false }
            state.sleepingThreads -= 1
            return true
        }
        if mustWake { wakeUp.signal() }
    }

    private func serve() {
        while true {  // ends: with the process
            let work = state.withLock { state -> Work? in
                if state.next.isEmpty {
                    swap(&state.next, &state.new)
                    state.next.reverse()
                }
                if state.next.isEmpty { state.sleepingThreads += 1 }
                return state.next.popLast()
            }
            if let work { work() } else { wakeUp.wait() }
        }
    }
}
