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
    private let state = Mutex(State())

    package init(command: [String]?) { self.command = command }

    /// Why the latest start of a process failed; nil if it succeeded.
    package var startFailure: InspectionFailure? { state.withLock { $0.startFailure } }

    package func stopIdleProcesses() { _ = state.withLock { exchange(&$0.idle, with: []) } }

    /// The timeout includes the wait for a free process. If the task is cancelled, this returns what it has at once.
    package func check(_ parts: PartChoice, of view: MessageView, settings: FileSettings) async -> FileChecks
    {
        let (outcomes, continuation) = AsyncStream<(Int, Outcome)>.makeStream()
        let job = Inspection.Job(
            view: view, parts: parts, deadline: .now + settings.timeout, outcomes: continuation)
        if parts.all.isEmpty { continuation.finish() }
        let needsThread = state.withLock {
            guard !parts.all.isEmpty else { return false }
            $0.waiting.append(job)
            guard $0.threadCount < settings.processes else { return false }
            $0.threadCount += 1
            return true
        }
        if needsThread { WorkerThread(name: "inspect-files") { self.work() }.letGo() }
        var (checks, pending) = (FileChecks(settings), parts.all)
        for await (index, outcome) in outcomes {
            pending.remove(index)
            checks.examine(outcome, of: index, in: view, parts)
        }
        for index in pending.sorted() { checks.examine(.failure(.timedOut), of: index, in: view, parts) }
        if parts.hasLeftOut { checks.reportPicturesLeftOut() }
        return checks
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
        return Inspection(job, process: process) { () throws(InspectionFailure) in
            try self.start(until: job.deadline)
        }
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
