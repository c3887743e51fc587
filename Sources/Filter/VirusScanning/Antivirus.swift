package import AdminProtocol
import ClusterInterface
package import FilterValues
import MailValues
package import MessageAnalysis
import Synchronization
package import Telemetry
import Timers
package import VirusProtocols

/// All virus engines of a node, their health checks and their database updates.
package final class Antivirus: Sendable {
    private struct Setup {
        var settings = VirusSettings()
        var engines: [VirusEngine] = []
        var updater: DatabaseUpdater?

        var servers: [ScannerServer] { engines.flatMap(\.servers) }
    }

    private static let statusTimeout = Duration.seconds(3)

    private let environment: ScanEnvironment
    private let current = Mutex(Setup())
    private let changes = AsyncStream<Void>.makeStream(bufferingPolicy: .bufferingNewest(1))
    /// One update at a time, also across a reload.
    private let updateSlot = Slots(1)
    private let scans: CounterTable<VirusEngine.Outcome>

    private var setup: Setup { current.withLock { $0 } }

    package init(_ environment: ScanEnvironment, metrics: MetricRegistry) {
        self.environment = environment
        scans = metrics.counters(
            "chappe_virus_scans_total", "Virus scans, one per message and engine.", label: "result")
        metrics.gauge("chappe_virus_servers_down", "Virus scanners that fail their health check.") {
            [weak self] in
            Double(self?.setup.servers.count { $0.health.failure != nil } ?? 0)
        }
        metrics.gauge("chappe_virus_database_age_seconds", "Age of the oldest signature database.") {
            [weak self] in
            guard let date = self?.setup.servers.compactMap(\.health.databaseDate).min() else { return 0 }
            return max(0, (environment.clock() - date) / Duration.seconds(1))
        }
        for call in MemberCall.allCases {
            environment.cluster?.answer(call.rawValue) { [weak self] (request, _) async throws(CallFailure) in
                do { return try await self?.answer(call, request) ?? [] } catch {
                    throw CallFailure("\(error)")
                }
            }
        }
    }

    /// An engine whose settings are unchanged keeps its connections and counts.
    package func adopt(_ settings: VirusSettings) {
        let old = setup
        guard settings != old.settings else { return }
        var new = Setup(settings: settings)
        for var engine in settings.engines where settings.mode != .off && engine.mode != .off {
            if settings.mode == .watch { engine.mode = .watch }
            new.engines.append(
                old.engines.first { $0.settings == engine } ?? VirusEngine(engine, environment: environment))
        }
        if settings.mode != .off {
            let clamds = new.servers.filter { !$0.address.isICAP }
            new.updater = DatabaseUpdater(
                settings.update, servers: clamds, slot: updateSlot, environment: environment)
        }
        current.withLock { $0 = new }
        changes.continuation.yield()
    }

    package var hasEngines: Bool { current.withLock { !$0.engines.isEmpty } }

    package func scan(_ view: MessageView, context: MailContext) async -> CheckResult {
        let setup = setup
        let results = await setup.engines.concurrentMap { [environment] engine in
            await engine.scan(view, context: context) {
                environment.ignoredSignatures.contains($0.name)
                    ? nil : $0.classified(overrides: setup.settings.signatures)
            }
        }
        var merged = CheckResult()
        for (result, outcome) in results {
            scans[outcome].increment()
            merged.merge(result)
        }
        // If one engine found a virus, there is no reason to wait for another.
        if merged.findings.contains(where: { $0.hardReason != nil && !$0.isWatched }) {
            for index in merged.skipped.indices { merged.skipped[index].action = .accept }
        }
        return merged
    }

    /// Runs health checks and updates until the task is cancelled. They restart when the settings change.
    package func run() async {
        var changes = changes.stream.makeAsyncIterator()
        await changes.next()
        while !Task.isCancelled {
            let setup = setup
            let interval = setup.settings.checkInterval
            await withTaskGroup(of: Void.self) { group in
                for server in setup.servers {
                    group.addTask { await repeating(every: interval) { await server.checkHealth() } }
                }
                if let updater = setup.updater {
                    group.addTask { await repeating(every: interval) { await updater.doWhatIsDue() } }
                }
                await changes.next()
                group.cancelAll()
            }
        }
    }

    package var problems: [NodeStatus.Problem] {

        let outages = setup.settings.isEnforced ? setup.engines.compactMap(\.outage) : []
        return outages + servers.flatMap(\.problems) + (setup.updater?.problems ?? [])
    }

    /// Why all mail is deferred; nil if it is not.
    package var obstacle: String? {
        let setup = setup
        guard setup.settings.isEnforced,
            let engine = setup.engines.first(where: { $0.outageAction == .tempfail })
        else { return nil }
        return "virus scanner \(engine.settings.name) has no usable server"
    }

    /// The scanners of all members.
    package func status() async -> AntivirusStatus {
        guard let cluster = environment.cluster else {
            return AntivirusStatus(members: [ownStatus], ignored: [])
        }
        let members = await cluster.members.sorted { $0.name < $1.name }.concurrentMap { member in
            var status = AntivirusStatus.Member()
            do {
                status = try await .init(
                    json: cluster.call(
                        MemberCall.status.rawValue, on: member.id, [], timeout: Self.statusTimeout))
            } catch {
                status.problems = [.init(.degraded, "\(error)", advice: "see: chappe members")]
            }
            status.name = member.name
            return status
        }
        return AntivirusStatus(members: members, ignored: environment.ignoredSignatures)
    }

    /// Makes one member download the database now, and the others copy it.
    package func update() async throws(AdminProblem) -> AntivirusUpdate { try await updater.updateCluster() }

    var servers: [ScannerServer] { setup.servers }

    var updater: DatabaseUpdater {
        get throws(AdminProblem) {
            if let updater = setup.updater { return updater }
            throw AdminProblem(
                .refused, "this node does not manage the virus database",
                advice:
                    "switch the filter on and set filter.viruses.update.directory (see runbooks/filter-viruses.md)"
            )
        }
    }

    private var ownStatus: AntivirusStatus.Member {
        .init(servers: servers.map(\.status), problems: problems)
    }

    private func answer(_ call: MemberCall, _ request: [UInt8]) async throws -> [UInt8] {
        switch call {
        case .status: ownStatus.json
        case .download: try await updater.download().json
        case .copy: try await updater.copy(from: NodeID(octets: request)).json
        case .manifest: try await blocking { _ in try self.updater.directory.manifest.json }
        case .read: try await blocking { _ in try self.updater.directory.read(.init(json: request)) }
        }
    }
}
