package import MessageAnalysis
import Synchronization
import Threads

/// Opens attachments in a pool of confined worker processes. It starts them when they are first needed.
package final class FileInspector: Sendable {
    package typealias Outcome = Result<FileReport, InspectionFailure>

    private struct State {
        /// At most one job per session, oldest first.
        var waiting: [Inspection.Job] = []
        var idle: [WorkerProcess] = []
        var threadCount = 0
        var startFailure: InspectionFailure?
    }

    private let command: [String]?
    private let processes: Int
    private let waitingMost: Int
    private let jobCount = Atomic(0)
    private let state = Mutex(State())

    /// - Parameters:
    ///   - command: Starts a worker process.
    ///   - processes: Applies if the settings have no number.
    ///   - waitingMost: If so many messages wait for a process, further ones are deferred.
    package init(command: [String]?, processes: Int = 1, waitingMost: Int = .max) {
        (self.command, self.processes, self.waitingMost) = (command, processes, waitingMost)
    }

    /// Why the latest start of a process failed; nil if it succeeded.
    package var startFailure: InspectionFailure? { state.withLock { $0.startFailure } }

    package func stopIdleProcesses() { _ = state.withLock { exchange(&$0.idle, with: []) } }

    /// The timeout starts when a process is free. If the task is cancelled, this returns what it has at once.
    package func check(_ parts: PartChoice, of view: MessageView, settings: FileSettings) async -> FileChecks
    {
        let (outcomes, continuation) = AsyncStream<(Int, Outcome)>.makeStream()
        let job = Inspection.Job(
            number: jobCount.add(1, ordering: .relaxed).newValue, view: view, parts: parts,
            timeout: settings.timeout, outcomes: continuation)
        let isQueued = !parts.all.isEmpty && enqueue(job, processes: settings.processes ?? processes)
        if !isQueued { continuation.finish() }
        var (checks, pending) = (FileChecks(settings), parts.all)
        for await (index, outcome) in outcomes {
            pending.remove(index)
            checks.examine(outcome, of: index, in: view, parts)
        }
        if Task.isCancelled { state.withLock { $0.waiting.removeAll { $0.number == job.number } } }
        let failure: InspectionFailure = isQueued && !Task.isCancelled ? .timedOut : .busy
        for index in pending.sorted() { checks.examine(.failure(failure), of: index, in: view, parts) }
        if parts.hasLeftOut { checks.reportPicturesLeftOut() }
        return checks
    }

    /// Returns false if too many jobs wait.
    private func enqueue(_ job: Inspection.Job, processes: Int) -> Bool {
        let (isQueued, needsThread) = state.withLock {
            guard $0.waiting.count < waitingMost else { return (false, false) }
            $0.waiting.append(job)
            guard $0.threadCount < processes else { return (true, false) }
            $0.threadCount += 1
            return (true, true)
        }
        if needsThread { WorkerThread.detach(name: "inspect-files") { self.work() } }
        return isQueued
    }

    private func work() {
        while let inspection = next() {
            if let process = inspection.run() { state.withLock { $0.idle.append(process) } }
            inspection.job.outcomes.finish()
        }
    }

    private func next() -> Inspection? {
        let found: (Inspection.Job, WorkerProcess?)? = state.withLock {
            if !$0.waiting.isEmpty { return ($0.waiting.removeFirst(), $0.idle.popLast()) }
            $0.threadCount -= 1
            return nil
        }
        guard let (job, process) = found else { return nil }
        return Inspection(job, process: process, start: start)
    }

    private func start(until deadline: ContinuousClock.Instant) throws(InspectionFailure) -> WorkerProcess {
        do throws(InspectionFailure) {
            guard let command else { throw .cannotStart("this program has no worker mode") }
            let process = try WorkerProcess(command, deadline: deadline)
            state.withLock { $0.startFailure = nil }
            return process
        } catch {
            if error != .timedOut { state.withLock { $0.startFailure = error } }
            throw error
        }
    }
}
