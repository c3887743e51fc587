import Agreement
import BounceService
import ClusterInterface
import ClusterNode
import ClusterSharing
import ClusterViews
import Cryptography
import CustomerEvents
import CustomerObjects
import DNSRecords
import DNSResolution
import Delivery
import Dispatch
import EventRecording
import FilterKnowledge
import FilterService
import FilterValues
import Glibc
import HTTPClient
package import HostSystem
import HostWatch
import InjectService
import Intake
import LDAPClient
import LocalMail
import MailValues
import MilterAndRspamd
import NodeConfiguration
import OAuth
import Pacing
import Quarantine
import QueueCopies
import QueueEngine
import QueueHandover
import QueueStorage
import RecipientSources
import SMTPProtocol
import SMTPTransport
import Services
import SharedConfiguration
import SharedLimits
import SourceWatch
import Synchronization
import TLSPolicies
import Telemetry
import Timers

/// The node: the one place where all parts meet.
///
/// Parts start from the ground up (store, resolver, delivery, intake, listeners) and stop in reverse order.
package final class RelayNode: Sendable {
    /// What a reload replaces.
    struct InForce: Sendable {
        var plan: NodePlan
        var loadedAt: Timestamp
        /// Set by `drain`: sessions end and no listener accepts, while delivery goes on.
        var isDraining = false
        var openListeners: [(configuration: ListenerConfiguration, listener: OpenListener)] = []
        /// What a drained node's listeners leave behind, so that they can come back.
        var restingSockets: [(configuration: ListenerConfiguration, socket: RestingSocket)] = []
        /// When the file was last read again and refused, and why; nil once it was taken.
        var reloadRefusal: (at: Timestamp, why: String)?
    }

    let source: ConfigurationSource
    /// One reload at a time.
    let reloading = Mutex(())
    let sharedConfiguration: ConfigurationService
    let customers: Customers
    let startedAt: Timestamp
    /// Changes of messages must go through `copies.store`.
    let store: RocksQueue
    let agreement: Agreement
    let verdicts: TermVerdicts
    let copies: CopyService
    let returning: NodeCatchUp
    let orderedLeave = OrderedLeave()
    /// False for a floating address whose lease has ended.
    let mayUseAddress = Hook<IPAddress, Bool> { _ in true }
    let copyPolicies = Mutex<(usual: CopyPolicy, byListener: [ListenerName: CopyPolicy])>((.prefer, [:]))
    /// Set during a planned restart: the listening sockets, which the next process takes.
    let keptSockets = Mutex<[Int32]?>(nil)
    /// Those that earlier processes found.
    let unreadableRecordsKnown: Set<UnreadableRecord>
    let resolver: UnboundResolver
    /// For the watch over source addresses.
    let uncachedResolver: OnDemandResolver
    let sourceChanges = Wakeup()
    let floating = Mutex<FloatingAddresses?>(nil)
    let events: RecentRefusals
    let eventFile: EventFile?
    let metrics = NodeMetrics()
    let dispatcher: Dispatcher
    let dialer: SMTPDialer
    private let web: CurlClient
    let tlsPolicies: PolicyService
    let knowledge: SharedKnowledge
    let filter: MailFilter
    let hosts: HostWatch
    let page = Mutex<Page?>(nil)
    let milters: Milters
    let policyServices: PolicyServices
    let recipients: RecipientSources
    let directories = LDAPDirectories()
    let quarantine: QuarantineService
    let dropped: DroppedMail
    let removedDomains: RemovedDomains
    let spoolPickup = SpoolPickup()
    let bounces: BounceService
    let intake: IntakeFlow
    let injection: InjectService
    let campaignWatch: CampaignWatch
    let authenticator: Authenticator
    let tokens: AccessTokens
    let openID = OpenIDService(send: OAuthRequest.overHTTP, clock: WallClock.now)
    let server: SMTPServer
    let certificates: [ListenerName: TLSServerContextStore]
    let sessions: Mutex<[ListenerName: SessionSettings]>
    let inForce: Mutex<InForce>
    let cluster: ClusterService
    let coordinator: Coordinator
    let localOrders: LocalOrders
    let acceptance = Acceptance()
    /// Gives mail to other members and takes it from them; nil as long as there are none.
    let leaving = Mutex<LeavingShell?>(nil)
    /// Messages that an earlier life had offered, for as long as nobody settles that.
    let offeredAtStart = Atomic<Int>(0)
    let leavingRun = Mutex<Task<Void, Never>?>(nil)
    private let endReason = Mutex<NodeError?>(nil)
    private let isEndWanted = Atomic(false)
    private let clusterContent: ClusterStore.Content?
    let isLoaded = Atomic<Bool>(false)
    let reported = Mutex(Reported())
    let lanes: EventLoopLanes
    private let stopRequests = AsyncStream<Void>.makeStream()
    let systemd = ServiceManager()
    let services = ServiceList<NodePlan>()
    let ids: QueueIDSource

    // MARK: Start

    init(_ start: Start, _ sockets: NodeSockets) throws(NodeError) {
        var plan = start.plan
        let configuration = plan.configuration
        let now = WallClock.now()
        source = start.source
        startedAt = now
        try NodeFolders.prepare(configuration, owner: nil)
        eventFile = try Self.eventFile(configuration.events)
        events = RecentRefusals(passingTo: eventFile ?? NoEvents())
        let lastWrite = RocksQueue.lastWrite(in: configuration.dataDirectory + "/queue")
        (store, clusterContent) = try Self.openStore(configuration, sockets, now: now)
        unreadableRecordsKnown = Set(Self.unreadableRecords(in: store))
        ClockService.resume(from: store, lastWrite: lastWrite)
        let dns = NodePlan.resolver(configuration.dns, threads: Cores.usable.resolverThreads)
        do { resolver = try UnboundResolver(dns) } catch {
            throw .part("dns", error)
        }
        let cutLedger = Self.warning(ledger: store.ledgerReach, configured: configuration.queue.ledgerOctets)
        let sizes =
            [Cores.warning, cutLedger].compactMap(\.self)
            + MemoryBound(configuration).warnings(files: Privileges.descriptorLimit)
        for warning in resolver.warnings + sizes {
            NodeLog.say("warning: \(warning)")
        }

        let loops =
            configuration.filter.mode == .off ? Cores.usable.eventLoops : Cores.usable.eventLoopsBesideFilter
        lanes = EventLoopLanes(count: configuration.eventLoopCount ?? loops)
        tokens = AccessTokens(
            folder: configuration.dataDirectory, send: OAuthRequest.overHTTP, clock: Self.monotonicClock)
        var dialing = DialerSettings()
        dialing.connectTimeout = configuration.delivery.connectTimeout
        dialer = SMTPDialer(lanes: lanes, clientTLS: plan.clientTLS, settings: dialing)
        dialer.present(plan.clientCertificate)
        let clusterStore = ClusterStore(store, lane: DispatchLane.shared)
        cluster = ClusterService(
            ClusterService.Settings(
                folder: configuration.dataDirectory, address: configuration.cluster.address,
                port: configuration.cluster.port, name: configuration.hostname.name), store: clusterStore)
        let agreeing = NodeAgreement()
        (agreement, verdicts) = try agreeing.make(store, cluster.sharing)
        copies = CopyService(CopyContext(configuration, store, cluster.sharing, events))
        let queue = copies.store
        var seams = DeliverySeams(
            store: queue, resolver: resolver,
            dialer: TokenDialer(dialer, tokens: tokens),
            events: events,
            clock: SystemDeliveryClock())
        let (own, system) = (dns.hosts, SystemHostsFile())
        seams.hostsFile = { name in
            // What `dns.hosts` says of a name counts more, and the resolver knows it.
            DNSName.normalized(name).flatMap(own.addresses(of:)) == nil ? system.addresses(of: name) : nil
        }
        seams.serviceAddresses = { [names = ServiceNames(configuration.dns)] in await names.addresses(of: $0)
        }
        web = CurlClient(
            authoritiesFile: configuration.tls.serverAuthoritiesFile, userAgent: "Chappe/\(NodeVersion.text)")
        let context = ServiceContext(
            store: queue, cluster: cluster.sharing, events: events, metrics: metrics.registry,
            clock: WallClock.now, expiry: WallClock.expiry)
        let shelf = ConfigurationShelf(dataDirectory: configuration.dataDirectory)
        sharedConfiguration = ConfigurationService(context, shelf: shelf, choice: try shelf.choice())
        customers = Customers(
            context, start.customers, configuration, cluster: cluster, agreement: agreement,
            resolver: resolver)
        store.add(customers.webhooks)
        store.add(customers.usage)
        events.watch(customers.webhooks.notice)
        plan.addSourceObjects()
        tlsPolicies = PolicyService(context, resolver: resolver, web: web)
        bounces = BounceService(context) { [directory = start.customers] in directory.lastRemoval($0) }
        hosts = HostWatch(context) { [directory = start.customers] in directory.dailyQuota(ofTenant: $0) }
        bounces.objected.set { [hosts] in
            hosts.objected(
                $0.recipient, toMailFrom: $0.senders, tenant: $0.tenant, isComplaint: $0.isComplaint)
        }
        (seams.policies, seams.bounces, seams.sourceRefused) = (tlsPolicies, bounces, sourceChanges.request)
        returning = NodeCatchUp(cluster: cluster.sharing, clock: WallClock.now)
        seams.hasRight = { [mayUseAddress, returning] in
            returning.mayDeliver($0) && queue.hasRight(to: $0) && $1.map { mayUseAddress($0) } != false
        }
        seams.risksRepeat = queue.risksRepeat
        seams.recipientRefused = { [weak hosts] in hosts?.refused($0, of: $1) }
        removedDomains = RemovedDomains(configuration.relay, store: store, customers: start.customers)
        dispatcher = Dispatcher(
            settings: removedDomains.guarding(plan.delivery), seams: seams,
            executors: lanes.all, seed: .random(in: 0...UInt64.max))

        let secret = try TextFile.keep(configuration.dataDirectory + "/login-secret") {
            var random = SecureRandom()
            return random.octets(count: 32)
        }
        var logins = AuthenticationSettings()
        logins.offersChannelBinding = configuration.authentication.mechanisms.contains("SCRAM-SHA-256-PLUS")
        authenticator = Authenticator(
            accounts: plan.accounts, settings: logins, serverSecret: secret,
            workers: PasswordPool(threads: Cores.usable.passwordThreads))
        knowledge = SharedKnowledge(
            node: SharedKnowledge.nobody, settings: SharedKnowledge.Settings(configuration),
            clock: SharedKnowledge.systemClock())
        coordinator = Coordinator(
            etcd: configuration.etcd, kind: configuration.coordinator, zone: configuration.cluster.zone,
            dataDirectory: configuration.dataDirectory, clusterPort: configuration.cluster.port,
            .init(
                context, name: configuration.hostname.name, dispatcher: dispatcher, cluster: cluster.sharing,
                clock: seams.clock, lane: DispatchLane.shared))
        var environment = FilterEnvironment(clock: context.clock)
        (environment.store, environment.cluster, environment.events) = (queue, context.cluster, events)
        (environment.metrics, environment.resolver, environment.web) = (context.metrics, resolver, web)
        (environment.relayBlocks, environment.campaigns) = (knowledge, knowledge)
        environment.resolverHasBacklog = { [resolver] in resolver.hasBacklog }
        environment.queryingMost *= max(1, dns.limits.promptLookups / ResolverLimits().promptLookups)
        environment.serviceAddresses = seams.serviceAddresses
        environment.settledTime = WallClock.settledTime
        environment.customers = start.customers
        environment.isRestricted = { [hosts] context in
            guard hosts.restrictsAnybody, let id = context.id else { return false }
            let sender = WatchedSender(
                client: context.client, account: context.account, reversePath: context.reversePath ?? .null)
            return hosts.hold(for: sender, message: id, since: context.receivedAt) != nil
        }
        hosts.attach(dispatcher)
        filter = MailFilter(environment, more: [RspamdPart(), hosts])
        milters = Milters(version: NodeVersion.text, metrics: metrics.registry)
        policyServices = PolicyServices(before: milters)
        recipients = RecipientSources(
            directories: directories, hops: NextHops(dialer: dispatcher, targets: dispatcher.targets),
            metrics: metrics.registry, clock: Self.monotonicClock)
        var random = SystemRandomNumberGenerator()
        ids = QueueIDSource(using: &random)
        quarantine = QuarantineService(
            LocalQuarantine(
                context, dispatcher: dispatcher, customers: start.customers, clock: seams.clock,
                nextID: ids.next, rescan: filter.rescan,
                falsePositive: filter.released(score:), teach: filter.released(_:content:by:tenant:)),
            change: customers.change)
        dropped = DroppedMail(beside: quarantine)
        var uncached = NodePlan.resolver(configuration.dns)
        uncached.limits = .uncached
        uncachedResolver = OnDemandResolver(uncached)
        intake = IntakeFlow(
            policy: plan.intake, store: queue, feed: dispatcher, events: events, metrics: metrics,
            authenticator: authenticator, resolver: resolver,
            budget: OctetBudget(limit: configuration.intake.octetsInFlight(within: .current)),
            census: SessionCensus(),
            ids: ids, gate: knowledge, responder: quarantine, bounces: bounces,
            reports: ReportReader(filter, senders: hosts), senders: hosts, milters: policyServices,
            recipients: recipients,
            signingExecutor: ComputeExecutor.shared, clock: context.clock)
        quarantine.attach(intake.bar)
        injection = InjectService(
            receivers: intake, keys: IdempotencyKeys(context),
            bodyOctetsMost: configuration.intake.octetsInFlight(within: .none))
        campaignWatch = CampaignWatch(
            knowledge: knowledge, dispatcher: dispatcher, cluster: cluster.sharing, store: queue,
            metrics: metrics, rule: { [intake] in intake.policy.listeners[$0]?.verdicts ?? .reject })
        server = SMTPServer(lanes: lanes, clock: Self.monotonicClock, wallClock: context.clock)
        certificates = Dictionary(
            uniqueKeysWithValues: plan.listeners.compactMap { listener in
                listener.tls.map { (listener.configuration.name, TLSServerContextStore($0)) }
            })
        sessions = Mutex(
            Dictionary(uniqueKeysWithValues: plan.listeners.map { ($0.configuration.name, $0.session) }))
        inForce = Mutex(InForce(plan: plan, loadedAt: now))
        localOrders = LocalOrders(store, lane: DispatchLane.shared)
        // A member delivers once it knows that it may.
        dispatcher.pause(true)
        agreeing.attach(coordinator, isExternal: !configuration.etcd.endpoints.isEmpty, dispatcher)
        services.add(agreement, stops: .afterDelivery)
        services.add(verdicts, stops: .afterDelivery)
        addServices(context, sockets)
        addOrderedLeaveService()
        services.adopt(plan)
        intake.adopt(filter.installed(in: plan.intake))
        sharedConfiguration.attach(self)
        copies.attach(self)
        start.customers.watch { [weak self] in self?.customersChanged($0) }
    }

    /// Timeouts must not follow steps of the wall clock.
    static let monotonicClock: @Sendable () -> Timestamp = {
        Timestamp(milliseconds: Int64(DispatchTime.now().uptimeNanoseconds / 1_000_000))
    }

    private static func eventFile(_ configuration: EventConfiguration) throws(NodeError) -> EventFile? {
        guard let file = configuration.file else { return nil }
        var settings = EventFile.Settings(path: file)
        if let octets = configuration.waitingOctets { settings.waitingOctets = octets }
        do { return try EventFile(settings) } catch { throw .part("events", error) }
    }

    // MARK: Run

    /// Takes and delivers mail until `stop`, then ends every part in order.
    package func run(_ sockets: NodeSockets) async throws(NodeError) {
        await cluster.attach(self)
        // Before the cluster's: of two about one subject the newer holds.
        try obeyLocalOrders()
        await resumeDrain()
        for restriction in services.restrictions { await restriction.load() }
        answerViewCalls()
        try await cluster.start(clusterContent)
        barUntilCaughtUp()
        // After the stored orders, which include suspensions, and before the first delivery.
        services.prepare()
        // A node never accepts mail while it cannot be monitored.
        let adminServers: Task<Void, any Error>
        do { adminServers = try await startAdminServers() } catch {
            await closeListeners(forGood: true)
            await closeGround()
            throw error
        }
        if !sockets.areInherited { await openListeners(of: sockets) }
        services.start()
        let delivery = Task { await dispatcher.run { self.wakeFromFreeze() } }
        let loading = Task { await load() }
        if sockets.areInherited { await openListeners(of: sockets) }
        publishInsideAddress()
        tell("ready", listeners: true)
        systemd.ready("accepting mail")

        let failed = Task {
            do { try await adminServers.value } catch {
                NodeLog.say("error: admin: \(error)")
                stop(because: "admin: \(error)")
            }
        }
        for await _ in stopRequests.stream { break }

        // One grace for all: deliveries in hand end while sessions do, and what still comes in waits on the disk.
        let grace = inForce.withLock { $0.plan.configuration.shutdownGrace }
        // † Killed between a final dot and its reply, the node would send the message again. The rest is for a restart's sessions and the store.
        systemd.stopping(atMost: grace + .seconds(90))
        tell("stopping", listeners: false)
        let sessionGrace = await prepareStop(grace: grace, isRestart: isRestarting, after: delivery)
        services.cancel(.first)
        await closeListeners(forGood: true)
        dispatcher.stop(grace: grace)
        web.close()
        customers.close()
        await server.drain(grace: sessionGrace)
        await services.stop(.first)
        await services.stop(.afterSessions)
        let failure = await loading.value
        await services.stop(.afterFilter)
        await delivery.value
        await park()
        await services.stop(.afterDelivery)
        adminServers.cancel()
        await failed.value
        await closeGround()
        guard let failure = failure ?? endReason.withLock({ $0 }) else { return }
        if isRestarting { InheritedSockets.pass(keptSockets.withLock { $0 } ?? [], to: systemd) }
        if failure.exit != .restart || isRestarting { throw failure }
    }

    private var isRestarting: Bool {
        endReason.withLock { $0?.exit == .restart } && !isEndWanted.load(ordering: .relaxed)
    }

    /// Stops the parts that the servers depend on.
    private func closeGround() async {
        await endLeaving()
        await cluster.stop()
        await resolver.close()
        await uncachedResolver.close()
        store.close()
        tell("stopped", listeners: false)
        eventFile?.close()
        await lanes.stop()
    }

    /// Asks `run` to end; may be called from anywhere, any number of times.
    package func stop() { stopRequests.continuation.yield() }

    /// Also cancels a restart that is under way.
    package func stopForGood() {
        isEndWanted.store(true, ordering: .relaxed)
        stop()
    }

    /// As `stop`, and `run` fails with the reason.
    func stop(because why: String, exit: NodeError.Exit = .configuration) {
        endReason.withLock { $0 = $0 ?? NodeError(why, exit: exit) }
        stop()
    }

    /// The event file was moved away: open it anew.
    package func reopenEvents() { eventFile?.reopen() }

    func session(for name: ListenerName) -> SessionSettings {
        guard let settings = sessions.withLock({ $0[name] }) else {
            preconditionFailure(
                "an open listener has no settings")
        }
        return settings
    }

    /// Schedules what the store holds, on a thread of its own: the scan waits for the disk.
    ///
    /// What cannot be read must not be taken for not there: a damaged queue ends the node.
    private func load() async -> NodeError? {
        let report = await withTaskExecutorPreference(DiskExecutor.shared) {
            Result { () throws(StoreError) in try dispatcher.rebuild() }
        }
        switch report {
        case .success(let report):
            // Who has left has given them away.
            if clusterContent?.hasLeft != true { offeredAtStart.store(report.offered, ordering: .relaxed) }
            isLoaded.store(true, ordering: .releasing)
            for restriction in services.restrictions { restriction.queueLoaded() }
            NodeLog.say("queue: \(report.messages) messages scheduled")
            store.beginExamining()
        case .failure(.damaged(let detail)):
            stop()
            return NodeError.part(
                "store",
                StoreOpenError.damaged(file: "the queue", detail: store.statistics.damages.first ?? detail))
        case .failure(let error):
            NodeLog.say("error: the queue could not be read (\(error)); run `chappe store verify`")
        }
        return nil
    }

    func keepWatchdog() async {
        guard let interval = systemd.watchdogInterval else { return }
        // If the node stays silent, systemd restarts it.
        await repeating(every: interval) { if await isLive() { systemd.alive() } }
    }

    func tell(_ what: String, listeners: Bool) {
        var event = Event(.lifecycle, at: WallClock.now())
        event.add("event", what)
        event.add("version", NodeVersion.text)
        if listeners {
            event.add(
                "listeners",
                .list(
                    inForce.withLock {
                        $0.openListeners.map { "\($0.configuration.name):\($0.listener.port)" }
                    }))
        }
        events.write(event.encoded())
    }
}

/// Discards events when no event file is configured.
private final class NoEvents: EventSink {
    func write(_ line: [UInt8]) {}
}
