package import AdminProtocol
import AdminServer
import Cryptography
import CustomerObjects
import DNSResolution
import Delivery
import EventRecording
import FilterService
import Glibc
import HostSystem
import Intake
import MailValues
import NodeConfiguration
import Quarantine
import QueueEngine
import QueueStorage
import RoutingPolicy
import SMTPProtocol
import SMTPTransport
import Services
import SharedConfiguration
import Synchronization
import Telemetry

extension RelayNode: AdminBackend, HealthSource {
    func adminServer(onRunning: @escaping @Sendable () -> Void = {}) -> AdminServer {
        let admin = inForce.withLock { $0.plan.configuration.admin }
        var settings = AdminServer.Settings()
        settings.path = admin.socket
        // A node that runs for one person, without the usual group, leaves its socket to that person.
        settings.group = getgrnam(admin.group) == nil ? nil : admin.group
        settings.obstacle = { self.witnessObstacle(to: $0) }
        return AdminServer(
            settings, backend: self, cluster: self,
            operations: services.operations + filterOperations + paceOperations + viewOperations,
            onRunning: onRunning)
    }

    /// Starts the admin and metrics servers. The task runs them until it is cancelled, or one of them fails.
    ///
    /// A node cannot be monitored without them, so it does not start if they fail.
    func startAdminServers() async throws(NodeError) -> Task<Void, any Error> {
        let (openings, opened) = AsyncStream.makeStream(of: Void.self)
        let endpoint = inForce.withLock { $0.plan.configuration.admin.metrics }
        let adminServers = Task {
            defer { opened.finish() }
            try await withThrowingTaskGroup(of: Void.self) { tasks in
                tasks.addTask { try await self.adminServer { opened.yield() }.run() }
                if let endpoint {
                    let page = MetricsServer(
                        MetricsServer.Settings(host: endpoint.address.description, port: Int(endpoint.port)),
                        source: self, onRunning: { _ in opened.yield() })
                    tasks.addTask { try await page.run() }
                }
                // Not `waitForAll`: it would keep the failure of one until the other has ended too.
                while try await tasks.next() != nil {}
            }
        }
        var missing = endpoint == nil ? 1 : 2
        for await _ in openings {
            missing -= 1
            if missing == 0 { return adminServers }
        }
        switch await adminServers.result {
        case .success: throw NodeError("admin: the server stopped before it was listening")
        case .failure(let error): throw .part("admin", error)
        }
    }

    package func version() async -> VersionAnswer {
        VersionAnswer(version: NodeVersion.text, hostname: hostname)
    }

    var hostname: String { inForce.withLock { $0.plan.configuration.hostname.name } }

    // MARK: Status

    /// All but the cluster's part. May wait for the disk.
    func ownStatus() -> NodeStatus {
        let delivery = dispatcher.status
        let statistics = store.statistics
        let inForce = inForce.withLock { $0 }
        var status = NodeStatus(
            hostname: hostname, version: NodeVersion.text, pid: getpid(), startedAt: Moment(startedAt),
            now: Moment(WallClock.now()))
        status.isDraining = inForce.isDraining
        status.configurationPath = path
        status.configurationLoadedAt = Moment(inForce.loadedAt)
        status.listeners = inForce.openListeners.map {
            NodeStatus.Listener(name: $0.configuration.name, address: "port \($0.listener.port)")
        }
        status.intake.accepted = Int(metrics.messagesAccepted.value)
        status.intake.refused = NodeMetrics.RefusalStage.allCases.reduce(0) {
            $0 + Int(metrics.refusals[$1].value)
        }
        status.intake.refusedTemporarily = NodeMetrics.RefusalStage.allCases.reduce(0) {
            $0 + Int(metrics.temporaryRefusals[$1].value)
        }
        status.intake.sessions = server.sessionCount
        status.intake.stopped = intakeObstacle
        status.queue.messages = delivery.messages + offeredMessages
        status.queue.held = delivery.held
        status.queue.offered = offeredMessages
        status.queue.quarantined = quarantinedMessages
        status.queue.deferred = delivery.waiting
        status.queue.active = delivery.inFlight
        status.queue.oldest = dispatcher.oldest.map(Moment.init)
        status.queue.octets = delivery.octets
        status.queue.isLoaded = isLoaded.load(ordering: .acquiring)
        status.delivery.delivered = delivery.counters.delivered
        status.delivery.deferred = delivery.counters.deferred
        status.delivery.bounced = delivery.counters.bounced
        status.delivery.expired = delivery.counters.expired
        status.delivery.connections = delivery.connections
        status.delivery.possibleDuplicates = delivery.counters.possibleDuplicates
        status.delivery.stopped = store.deliveryRefusal?.description
        status.store.format = Int(statistics.format)
        status.store.freeOctets = statistics.freeOctets
        status.store.reserveOctets = statistics.reserveOctets
        status.store.usedOctets = statistics.tableOctets + statistics.blobOctets
        status.store.sick = statistics.sickness
        status.history = Self.reach(of: store.ledgerReach, now: status.now.timestamp)
        status.quarantine = quarantine.reach
        if let eventFile {
            status.events.written = Int(eventFile.counts.written)
            status.events.dropped = Int(eventFile.counts.dropped)
        }
        status.problems = problems(status)
        return status
    }

    static let draining = NodeStatus.Problem(
        .degraded, "draining: no new sessions", advice: "`chappe undrain`")

    private func problems(_ status: NodeStatus) -> [NodeStatus.Problem] {
        var problems: [NodeStatus.Problem] = []
        if let sick = status.store.sick {
            problems.append(
                .init(.critical, "the store cannot write: \(sick)", advice: "see \(Runbook.storeSick.path)"))
        } else if let time = store.slowWrite {
            problems.append(
                .init(
                    .degraded, "the disk is slow: the last write took \(time.components.seconds) s",
                    advice: "check the disk and its load; see \(Runbook.storeSick.path)"
                ).alerting(.node, about: ["slow disk"]))
        }
        switch store.intakeRefusal {
        case .full?:
            problems.append(
                .init(
                    .critical, "the disk is full: new mail is refused with 452",
                    advice: "free space in the data directory (\(Runbook.diskFull.path))"))
        case .sick?, .damaged?, nil:
            break
        }
        if let stopped = status.delivery.stopped, status.store.sick == nil {
            problems.append(
                .init(
                    .critical, "delivery is paused, because results cannot be stored: \(stopped)",
                    advice: "free space in the data directory (\(Runbook.diskFull.path))"))
        }
        if let refusal = inForce.withLock({ $0.reloadRefusal }) {
            problems.append(
                .init(
                    .degraded,
                    "the configuration was refused at \(Moment(refusal.at)), and the previous one stays in use: "
                        + refusal.why,
                    advice:
                        "correct it, then `chappe reload`; if the change needs a restart: `systemctl restart chappe`"
                )
            )
        }
        let statistics = store.statistics
        for damage in statistics.damages {
            problems.append(
                .init(
                    .critical, "the store is damaged: \(damage)",
                    advice: "unreadable messages are held; stop the node, then `chappe store repair` "
                        + "(\(Runbook.storeSick.path))"))
        }
        if statistics.damageCount > statistics.damages.count {
            problems.append(
                .init(
                    .critical,
                    "the store is damaged in \(statistics.damageCount - statistics.damages.count) more places",
                    advice: "`chappe store verify`"))
        }
        problems += Self.problems(
            unreadable: Self.unreadableRecords(in: store), known: unreadableRecordsKnown)
        problems += Self.problems(ledger: store.ledgerReach, now: status.now.timestamp)
        let unreadable = dispatcher.status.counters.unreadable
        if unreadable > 0 && statistics.damageCount == 0 {
            problems.append(
                .init(
                    .critical,
                    "\(unreadable) delivery attempts failed because the message cannot be read from the disk",
                    advice:
                        "events of kind `store` give the queue ids; stop the node, then `chappe store repair`"
                ))
        }
        problems += dispatcher.status.problems
        if !status.queue.isLoaded { problems.append(.init(.degraded, "the queue is still being read")) }
        if let hold = store.heldSince,
            dispatcher.status.heldForReview.keys.contains(where: { $0.owner == hold.by })
        {
            problems.append(
                .init(
                    .degraded, "everything that was queued is held: \(hold.reason)",
                    advice:
                        "releasing it unchecked can send mail twice. List it with `chappe queue ls --held-by \(hold.by)`, "
                        + "and run `chappe queue sort` (\(Runbook.restoreBackup.path)); "
                        + "`chappe queue release --held-by \(hold.by)` sends all of it, even what was deleted or held since"
                ).alerting(.heldMail, about: [hold.by]))
        }
        if let expiry = firstExpiry(warnedAt: status.now.timestamp) {
            let isOver = expiry <= status.now.timestamp
            problems.append(
                .init(
                    isOver ? .critical : .degraded,
                    "a certificate \(isOver ? "expired" : "expires") at \(Moment(expiry))",
                    advice: "renew it, then `chappe reload` (\(Runbook.certificateExpires.path))"
                ).alerting(.certificate, about: ["\(Moment(expiry)) \(isOver ? "expired" : "expires")"]))
        }
        if status.isDraining { problems.append(Self.draining) }
        if status.events.dropped > 0 {
            problems.append(
                .init(
                    .degraded, "\(status.events.dropped) events dropped",
                    advice: "is the disk of the event file slow?"))
        }
        if let problem = resolver.signatureProblem {
            problems.append(
                .init(
                    .critical, "\(problem.what): mail that is routed by MX records is deferred",
                    advice: problem.remedy))
        }
        if let problem = Self.problem(resolver: resolver.checkCondition(), filterLacksDNS: filter.lacksDNS) {
            problems.append(problem)
        }
        problems += memoryBound.problems
        let warnings = resolver.warnings + [Cores.warning].compactMap(\.self)
        problems += warnings.map { .init(.degraded, $0, isAdvisory: true) }
        return problems + Self.problems(held: dispatcher.status.heldForReview) + services.problems
    }

    /// - Parameter filterLacksDNS: The resolver notices an outage sooner, but only if DNS has worked since the start.
    static func problem(resolver: ResolverCondition, filterLacksDNS: Bool) -> NodeStatus.Problem? {
        switch (resolver, filterLacksDNS) {
        case (.working, false): nil
        case (.overloaded, _):
            .init(
                .degraded, "the DNS resolver is overloaded: mail waits for its checks, and may get 451",
                advice: "use a faster resolver; see runbooks/filter-lists.md", isAdvisory: true)
        case (.down, _), (.working, true):
            .init(
                .degraded, "DNS lookups fail: mail is accepted without SPF, DKIM, DMARC and DNS lists",
                advice: "check the network and the section `dns`; `chappe explain ID` shows the error",
                isAdvisory: filterLacksDNS ? nil : true)
        }
    }

    /// A check that holds a message works as configured, so that is only a note. A failed milter has not checked it.
    static func problems(held: [HoldingCheck: Int]) -> [NodeStatus.Problem] {
        [HoldingCheck.failedMilter, .filter, .milter].compactMap { check -> NodeStatus.Problem? in
            guard let count = held[check], count > 0 else { return nil }
            let what = "\(count.counted("message is", "messages are")) held"
            let list = "`chappe queue ls --held-by \(check.owner)`"
            guard check == .failedMilter else {
                return NodeStatus.Problem(
                    .ok, "\(what) by \(check == .filter ? "the filter" : "a milter")",
                    advice: "review this mail with \(list), "
                        + "then `chappe queue release ID` or `chappe queue delete ID --reason TEXT`"
                ).alerting(.heldMail, about: [check.owner])
            }
            return NodeStatus.Problem(
                .degraded, "\(what) because a milter failed",
                advice: "check this mail with \(list); "
                    + "`chappe queue release --held-by \(check.owner)` sends it without the milter"
            ).alerting(.heldMail, about: [check.owner])
        }
    }

    // MARK: Configuration

    package func hasAccount(_ name: String) async -> Bool {
        guard let name = PreparedName(name) else { return false }
        return inForce.withLock { $0.plan.accounts[name] != nil }
    }

    package func checkConfiguration() async throws(AdminProblem) -> ConfigurationReport {
        sharedConfiguration.reload(on: self, by: nil)
    }

    package func reloadConfiguration(by caller: Caller) async throws(AdminProblem) -> ConfigurationReport {
        reload(by: caller.recordName)
    }

    // MARK: Selftest

    package func selftestFacts() async throws(AdminProblem) -> SelftestFacts {
        let inForce = inForce.withLock { $0 }
        let configuration = inForce.plan.configuration
        let listeners = configuration.listeners.filter { !$0.isHTTP }.flatMap { listener in
            listener.endpoints.map { endpoint in
                SelftestFacts.Listener(
                    name: listener.name, host: endpoint.address.description, port: Int(endpoint.port),
                    implicitTLS: listener.tls == .implicit)
            }
        }
        return SelftestFacts(
            hostname: hostname, listeners: listeners,
            relayDomains: configuration.directory.ownDomains,
            sharedNetworks: configuration.relay.sharedNetworks.map {
                SelftestFacts.SharedNetwork(
                    network: $0.networks.all.map(\.description).sorted().joined(separator: ", "),
                    senderDomains: $0.senderDomains.map(\.name),
                    fromDomains: $0.authorDomains.map(\.name), header: $0.headerName, value: $0.headerValue)
            })
    }
}
