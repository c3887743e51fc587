import AdminProtocol
import Agreement
import BounceService
import ClusterInterface
import ClusterNode
import ClusterSharing
import Delivery
import FilterKnowledge
import FilterService
import FilterValues
import HostSystem
import HostWatch
import InjectService
import Intake
import LDAPClient
import MailValues
import MilterAndRspamd
import NodeConfiguration
import Quarantine
import Services
import SourceWatch
import Synchronization
import TLSPolicies

extension RelayNode {
    /// The list of services. Its order is also that of their problems in `chappe status`.
    func addServices(_ context: ServiceContext, _ sockets: NodeSockets) {
        let filterServer = FilterServer(filter, clock: context.clock)
        let sourceWatch = SourceWatch(
            context, delivery: dispatcher, resolver: uncachedResolver, changes: sourceChanges,
            hasAddress: InterfaceAddresses.canBind)
        cluster.sharing.wake(sourceChanges, for: [.sourceListings, .sourceUse], .sourceAddresses)

        services.add(restriction: hosts)
        services.add(restriction: campaignWatch)
        services.add(restriction: removedDomains)
        services.add(restriction: sourceWatch)
        intake.coreSlack.set { CoreSlack.current }
        intake.restrictions.set { [services] new in services.restrictions.compactMap { $0.hold(forNew: new) }
        }
        services.add(ClockService(context, store: store), stops: .afterDelivery)
        services.add(views(context), stops: .afterDelivery)
        services.add(coordinator, stops: .afterDelivery)
        addMovingServices(sourceWatch)
        services.add(campaignWatch, stops: .afterFilter)
        services.add(bounces, stops: .afterDelivery) { [bounces] in
            bounces.adopt($0.bounces, isOwnDomain: $0.delivery.isOwnDomain)
        }
        services.add(milters, stops: .afterSessions) { [milters] in
            milters.adopt($0.configuration.milters, hostname: $0.configuration.hostname.name)
        }
        services.add(directories, stops: .afterSessions) {
            self.directories.adopt($0.configuration.directories)
        }
        addLookupServices()
        services.add(dropped, stops: .first)
        addLoginServices(context)
        services.add(spoolService, stops: .first)
        services.add(removedDomainService, stops: .first) {
            self.removedDomains.adopt($0.configuration.relay)
        }
        services.add(NodeJob(work: announceCampaignMail), stops: .first)
        services.add(serving(filterServer, at: sockets), stops: .afterSessions, adopt: filterServer.adopt)
        services.add(NodeJob { await self.servePage(sockets.web) }, stops: .afterSessions, adopt: adoptPage)
        services.add(filter, stops: .afterSessions) { [filter] in filter.adopt($0.configuration) }
        services.add(quarantine, stops: .afterSessions) {
            let settings = $0.configuration.filter
            self.quarantine.adopt(
                settings.quarantine, hostname: settings.mode == .on ? $0.configuration.hostname : nil)
        }
        services.add(sourceWatch, stops: .afterDelivery) {
            sourceWatch.adopt($0.sources, hostname: $0.configuration.hostname)
        }
        agreement.add(to: context.metrics)
        agreement.addVoterGauge(to: context.metrics)
        addFloatingAddresses(context)
        shareBlame(in: context.cluster)
        services.add(tlsService, stops: .afterDelivery) { [tlsPolicies] in
            tlsPolicies.adopt($0.delivery.security, isDialable: $0.delivery.isDialable)
        }
        services.add(gatewayCheck, stops: .first) {
            for warning in $0.configuration.gatewayWarnings { NodeLog.say("warning: \(warning.message)") }
        }
        addCustomerServices(context)
        addFigureServices(context)
        let shares = QueueShareService(
            dispatcher: dispatcher, store: store, directory: customers.directory, webhooks: customers.webhooks
        )
        shares.add(to: context.metrics)
        intake.queueRefusal.set { shares.refusal(of: $0) }
        services.add(shares, stops: .afterSessions)
        services.add(RecipientCheckService(intake: intake), stops: .first)
        services.add(injection.keys, stops: .afterSessions)
        addCopyServices()
        services.add(alertService(context), stops: .first)
        services.add(NodeJob(work: watchForStalls), stops: .afterDelivery)
        services.add(NodeJob(work: findMovedMembers), stops: .first)
        services.add(NodeJob(work: remindOfLocalOrders), stops: .afterDelivery)
        // Last, because systemd also watches a node that stops.
        services.add(NodeJob(work: keepWatchdog), stops: .afterDelivery)
    }

    private func addFloatingAddresses(_ context: ServiceContext) {
        let clock = SystemDeliveryClock()
        var seams = FloatingAddresses.Seams(
            uptime: { clock.now },
            isWilling: { [self] in isConfirmed && !inForce.withLock { $0.isDraining } },
            changed: { [self] in adoptSourceObjects() })
        seams.isMember = { [cluster] in cluster.sharing.currentRoster.place != nil }
        seams.hasAddress = InterfaceAddresses.canBind
        let use = Broadcast("sources/use", cluster: context.cluster)
        seams.shareUse = { [dispatcher] in use.send(dispatcher.paceRecords(of: $0)) }
        let service = FloatingAddresses(context, leases: RegisterLeases(agreement), seams)
        use.receive { [dispatcher] in dispatcher.adoptPace($0, of: service.elsewhere) }
        floating.withLock { $0 = service }
        mayUseAddress.set { service.mayUse($0) }
        services.add(service, stops: .afterDelivery) {
            service.adopt($0.configuration.sources, hostname: $0.configuration.hostname)
        }
    }

    private var gatewayCheck: NodeJob {
        NodeJob(work: {}, status: { self.inForce.withLock { $0.plan.configuration }.gatewayProblems })
    }

    private var tlsService: NodeJob {
        let outbox: PolicyService.Outbox = (nextID: ids.next, signed: dispatcher.signed, feed: dispatcher)
        return NodeJob(
            operations: tlsPolicies.operations(outbox) { await self.dispatcher.security(of: $0) },
            work: { await self.tlsPolicies.run(outbox) }, status: { self.tlsPolicies.problems })
    }
}

/// A service whose work needs several parts of the node.
struct NodeJob: Service {
    var operations: [AdminOperation] = []
    let work: @Sendable () async -> Void
    var status: @Sendable () -> [NodeStatus.Problem] = { [] }

    var problems: [NodeStatus.Problem] { status() }

    func run() async { await work() }
}
