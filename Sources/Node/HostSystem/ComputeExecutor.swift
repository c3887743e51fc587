import Synchronization
import Threads

/// Runs filtering and signing on one thread for each core that the node may use.
///
/// Swift's shared pool ignores the CPU quota of a container. It also runs the node's timers and services, which must not
/// wait behind mail.
package final class ComputeExecutor: TaskExecutor {
    package typealias Work = @Sendable () -> Void

    package static let shared = ComputeExecutor(threads: Cores.usable.count)

    private struct Queue {
        var new: [Work] = []
        /// Older than `new`. The oldest is last.
        var next: [Work] = []

        var count: Int { new.count + next.count }

        mutating func takeOldest() -> Work? {
            if next.isEmpty {
                swap(&next, &new)
                next.reverse()
            }
            return next.popLast()
        }
    }

    private struct State {
        var continued = Queue()
        var newMessages = Queue()
        var sleepingThreads = 0
    }

    private let state = Mutex(State())
    private let wakeUp = Semaphore()

    /// The threads run until the process ends.
    init(threads: Int) {
        for number in 0..<threads { WorkerThread(name: "compute-\(number)") { self.serve() }.letGo() }
    }

    /// The new messages that wait for a thread.
    package var backlog: Int { state.withLock { $0.newMessages.count } }

    package func enqueue(_ job: consuming ExecutorJob) {
        let job = UnownedJob(job)
        run { job.runSynchronously(on: self.asUnownedTaskExecutor()) }
    }

    /// Work starts in the order of these calls. It must not block until other work has run.
    ///
    /// A new message waits until there is no other work. So under load it waits before the timeouts of its checks start.
    package func run(isNewMessage: Bool = false, _ work: @escaping Work) {
        let mustWake = state.withLock { state in
            if isNewMessage { state.newMessages.new.append(work) } else { state.continued.new.append(work) }
            guard state.sleepingThreads > 0 else { return false }
            state.sleepingThreads -= 1
            return true
        }
        if mustWake { wakeUp.signal() }
    }

    private func serve() {
        while true {  // ends: with the process
            let work = state.withLock { state -> Work? in
                let work = state.continued.takeOldest() ?? state.newMessages.takeOldest()
                if work == nil { state.sleepingThreads += 1 }
                return work
            }
            if let work { work() } else { wakeUp.wait() }
        }
    }
}
