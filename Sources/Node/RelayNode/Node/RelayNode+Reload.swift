package import AdminProtocol
import ClusterNode
import ClusterViews
import CustomerObjects
import Delivery
import FilterKnowledge
import FilterService
import Glibc
import HostSystem
import Intake
package import NodeConfiguration
import RoutingPolicy
import SMTPTransport
import Services
import SharedConfiguration
import SourceWatch
import Synchronization
import Telemetry

extension RelayNode {
    /// Reads the configuration again. If it has an error, nothing changes.
    package func reload(by who: String) -> ConfigurationReport {
        systemd.reloading()
        defer { systemd.ready("accepting mail") }
        let report = sharedConfiguration.reload(on: self, by: who)
        if report.hasErrors { refuse(report, by: who) }
        return report
    }

    package var ownFile: String? { source.path }

    package func examine(
        _ choice: ConfigurationShelf.Choice, with changes: LocalChanges? = nil
    ) -> (NodePlan?, ConfigurationReport) {
        let old = configuration
        let shelf = ConfigurationShelf(dataDirectory: old.dataDirectory)
        var (source, path) = (source, source.name)
        // A key that was unusable at the start must not block other changes. One that works must not be lost to a bad copy.
        source.toleratesKeyProblem = { [known = Set(old.unusableKeys)] in known.contains($0) }
        let (plan, problems) = NodePlan.examine(customers: customers.directory) {
            () throws(ConfigurationError) in
            do throws(ConfigurationError) {
                let configuration = try source.load(choice, from: shelf, with: changes)
                path = configuration.shared?.path ?? path
                return configuration
            } catch {
                path = error.path
                throw error
            }
        }
        var report = ConfigurationReport(path, problems)
        guard let plan else { return (nil, report) }
        if plan.listeners.isEmpty, !old.listeners.isEmpty {
            report.findings.append(
                .init(.error, "this node has no file of its own, so it would accept no mail"))
        }
        report.needsRestart = plan.configuration.settingsThatNeedRestart(since: old)
        report.findings += plan.configuration.emptiedLists(since: old).map(ConfigurationReport.Finding.init)
        if plan.configuration.relay.domains != old.relay.domains {
            report.findings += removedDomains.queue(of: dispatcher).warnings(for: plan.configuration)
        }
        return (plan, report)
    }

    package func adopt(_ plan: NodePlan, report: ConfigurationReport, by who: String) {
        reloading.withLock { _ in
            // A reload that began before a switch must not undo it.
            guard
                let choice = try? ConfigurationShelf(dataDirectory: plan.configuration.dataDirectory)
                    .choice(),
                [choice.version, choice.fallback].contains(plan.configuration.shared?.version ?? "")
            else { return }
            var plan = plan
            plan.addSourceObjects(floating: floating.withLock { $0 }?.held ?? [])
            adopt(plan)
            inForce.withLock { ($0.loadedAt, $0.reloadRefusal) = (WallClock.now(), nil) }
        }
        record(reload: report, by: who)
        for finding in report.isApplied ? [] : report.findings { NodeLog.say(report.line(finding)) }
        NodeLog.say(report.isApplied ? "configuration reloaded" : "some changes are not in effect")
    }

    /// Reads no file, so an edit that nobody has reloaded stays without effect.
    func adoptSourceObjects() {
        reloading.withLock { _ in
            var plan = inForce.withLock { $0.plan }
            plan.addSourceObjects(floating: floating.withLock { $0 }?.held ?? [])
            adopt(plan)
        }
    }

    private func refuse(_ report: ConfigurationReport, by who: String) {
        record(reload: report, by: who)
        let errors = report.findings.count { $0.severity == .error }
        let why = (report.firstError ?? report.path) + (errors > 1 ? " (and \(errors - 1) more)" : "")
        inForce.withLock { $0.reloadRefusal = (WallClock.now(), why) }
        for finding in report.findings { NodeLog.say(report.line(finding)) }
        NodeLog.say("reload refused: the previous configuration stays in use")
    }

    /// An open transaction ends with the old settings. An open session keeps its TLS and its extensions.
    private func adopt(_ plan: NodePlan) {
        plan.configuration.directory.putInForce()
        knowledge.adopt(SharedKnowledge.Settings(plan.configuration))
        authenticator.adopt(plan.accounts)
        services.adopt(plan)
        intake.adopt(filter.installed(in: plan.intake))
        dialer.present(plan.clientCertificate)
        dispatcher.apply(removedDomains.guarding(plan.delivery))
        sessions.withLock { sessions in
            for listener in plan.listeners where sessions[listener.configuration.name] != nil {
                sessions[listener.configuration.name] = listener.session
            }
        }
        for listener in plan.listeners {
            if let tls = listener.tls { certificates[listener.configuration.name]?.replace(with: tls) }
        }
        inForce.withLock { $0.plan = plan }
        publishInsideAddress()
    }

    private func record(reload report: ConfigurationReport, by who: String) {
        var event = Event(.configuration, at: WallClock.now())
        event.add("path", report.path)
        event.add("by", who)
        event.add("applied", .flag(report.isApplied))
        event.add("findings", .number(Int64(report.findings.count)))
        event.add("error", report.firstError)
        if !report.needsRestart.isEmpty { event.add("needs_restart", .list(report.needsRestart)) }
        events.write(event.encoded())
    }
}
