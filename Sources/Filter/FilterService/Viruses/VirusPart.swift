package import AdminProtocol
import FilterValues
package import NodeConfiguration
import VirusProtocols
import VirusScanning

/// Sends each message to the configured virus scanners.
package final class VirusPart: FilterPart {
    private let antivirus: Antivirus
    private let isOffline: Bool

    package init(_ environment: FilterEnvironment) {
        antivirus = Antivirus(
            ScanEnvironment(
                cluster: environment.cluster, events: environment.events, clock: environment.clock),
            metrics: environment.metrics)
        isOffline = environment.resolver == nil
    }

    package func adopt(_ configuration: Configuration) {
        var settings = configuration.filter.viruses.scanning
        if configuration.filter.mode == .off { settings.mode = .off }
        settings.isEnforced = configuration.filter.mode == .on
        antivirus.adopt(settings)
    }

    package func run() async { await antivirus.run() }

    package func query(for message: ExaminedMessage) -> Query? {
        guard antivirus.hasEngines else { return nil }
        if isOffline { return { CheckResult(skipped: [SkippedCheck("virus", reason: "offline")]) } }
        return { [antivirus] in await antivirus.scan(message.view, context: message.context) }
    }

    package var problems: [NodeStatus.Problem] { antivirus.problems }

    package var obstacle: String? { antivirus.obstacle }

    package var operations: [AdminOperation] {
        [
            AdminOperation(.get, "av") { [antivirus] _ in .json(await antivirus.status()) },
            AdminOperation(.post, "av/update") { [antivirus] _ in .json(try await antivirus.update()) },
        ]
    }
}
