import Synchronization

/// Runs an actor, and the tasks that prefer this executor, on one thread with one timer.
///
/// The timer wakes only this thread. `Task.sleep` also wakes the timer thread of Dispatch and a thread of the pool, when
/// it starts and when it ends.
package final class ThreadExecutor: SerialExecutor, TaskExecutor {
    private struct State {
        var jobs: [@Sendable () -> Void] = []
        var timer: (end: ContinuousClock.Instant, action: @Sendable () -> Void)?
        var isAsleep = false
        var isStopping = false
    }

    private let state = Mutex(State())
    private let semaphore = Semaphore()

    /// The thread runs until `stop`.
    package init(name: String) { WorkerThread(name: name) { self.serve() }.letGo() }

    package func enqueue(_ job: consuming ExecutorJob) {
        let job = UnownedJob(job)
        run { [self] in
            job.runSynchronously(isolatedTo: asUnownedSerialExecutor(), taskExecutor: asUnownedTaskExecutor())
        }
    }

    /// Jobs run in the order of these calls.
    package func run(_ job: @escaping @Sendable () -> Void) { change { $0.jobs.append(job) } }

    /// Replaces the timer. The action runs on the thread, between two jobs.
    package func setTimer(until end: ContinuousClock.Instant, action: @escaping @Sendable () -> Void) {
        change { $0.timer = (end, action) }
    }

    /// Ends the thread after the waiting jobs. Later jobs never run.
    package func stop() { change { $0.isStopping = true } }

    private func change(_ body: (inout State) -> Void) {
        let mustWake = state.withLock { state in
            body(&state)
            return exchange(&state.isAsleep, with: false)
        }
        if mustWake { semaphore.signal() }
    }

    private func serve() {
        while true {
            takeDueAction()?()
            let (jobs, end, isStopping) = state.withLock { state in
                state.isAsleep = state.jobs.isEmpty
                return (exchange(&state.jobs, with: []), state.timer?.end, state.isStopping)
            }
            for job in jobs { job() }
            guard jobs.isEmpty else { continue }
            if isStopping { return }
            if let end { semaphore.wait(atMost: max(.zero, end - .now)) } else { semaphore.wait() }
        }
    }

    private func takeDueAction() -> (@Sendable () -> Void)? {
        state.withLock { state in
            state.isAsleep = false
            guard let timer = state.timer, timer.end <= .now else { return nil }
            state.timer = nil
            return timer.action
        }
    }
}
