package import AdminProtocol
import FileInspection
package import FilterValues
import HostSystem
import MessageAnalysis
package import NodeConfiguration
import Synchronization

/// The checks on attachments.
package final class FilePart: FilterPart {
    private let inspector = FileInspector(
        command: InspectionWorker.command, processes: Cores.usable.inspectionProcesses,
        waitingMost: Cores.usable.filterBacklog)
    /// Nil while the checks are off.
    private let settings = Mutex<FileSettings?>(nil)

    package init(_ environment: FilterEnvironment) {}

    package func adopt(_ configuration: Configuration) {
        var checks = configuration.filter.files.checks
        // The filter cancels an inspection after half of its time, which defers the message. A slow file must time out first.
        checks.timeout = min(checks.timeout, configuration.filter.decision.timeout * 0.4)
        settings.withLock { $0 = configuration.filter.mode == .off || checks.mode == .off ? nil : checks }
        inspector.stopIdleProcesses()
    }

    /// Nil if no part needs a worker process. The filter runs it before the queries of all parts.
    func inspection(of message: ExaminedMessage) -> (@Sendable () async -> FileChecks)? {
        guard let settings = settings.withLock({ $0 }) else { return nil }
        let isIncoming = message.context.arrives
        let parts = PartChoice(
            message.view, readsCodes: settings.qrCodes == .all || settings.qrCodes == .incoming && isIncoming)
        guard !parts.all.isEmpty || parts.hasLeftOut else { return nil }
        return { [inspector, view = message.view] in
            await inspector.check(parts, of: view, settings: settings)
        }
    }

    package func examine(_ message: ExaminedMessage, result: inout CheckResult) {
        guard let settings = settings.withLock({ $0 }) else { return }
        var checks = FileChecks(settings, continuing: result)
        checks.examine(message.view)
        result = checks.result
    }

    package var problems: [NodeStatus.Problem] {
        guard settings.withLock({ $0 != nil }), let failure = inspector.startFailure else { return [] }
        return [
            NodeStatus.Problem(
                .degraded, "archives and documents are not examined: \(failure)",
                advice:
                    "Check that libmagic-mgc is installed, /proc is mounted and the service may use seccomp.")
        ]
    }
}
