import BounceService
import ClusterInterface
import ClusterSharing
import CustomerEvents
import CustomerObjects
import CustomerService
import DNSResolution
import Delivery
import HostSystem
import Intake
import MailValues
import NodeConfiguration
import QueueEngine
import QueueStorage
import RoutingPolicy
import Services
import SharedConfiguration
import SourceWatch
import Synchronization
import Timers

/// The services for the customers, and what a change of them does to the other parts.
extension RelayNode {
    func addCustomerServices(_ context: ServiceContext) {
        let log = customers.service.log
        log.distrust(restoredAt: store.heldSince?.since) { [dispatcher] in dispatcher.isOnHold }
        services.add(sharedConfiguration, stops: .first)
        services.add(customers.service, stops: .afterSessions) { [customers] in
            customers.service.adopt($0.configuredNames)
        }
        services.add(customers.proofs, stops: .first) { [customers] plan in
            let settings = plan.delivery
            customers.proofs.adopt(
                names: settings.ownNames.union(
                    ([settings.hostName] + plan.configuration.admin.web.mailHosts).map(\.name)),
                addresses: settings.ownAddresses, endpoints: plan.configuration.memberEndpoints)
        }
        let setup = SetupService(customers.proofs, resolver: uncachedResolver)
        services.add(setup, stops: .first) { setup.adopt($0.configuration.domainSetup) }
        dispatcher.attach(self)
        intake.proofCheck.set { [customers] in customers.proofs.pendingCheck(of: $0) }
        removedDomains.proofCheck.set { [customers] domain in Task { await customers.proofs.mayProve(domain) }
        }
        services.add(customers.webhooks, stops: .first) { [customers] plan in
            let (own, networks) = (plan.delivery.ownAddresses, plan.configuration.relay.networks)
            let sources = Set(plan.sources.addresses.keys)
            customers.webhooks.adopt {
                own.contains($0) || sources.contains($0) || networks.contains($0)
                    || InterfaceAddresses.canBind($0)
            }
        }
        services.add(customers.usage, stops: .afterDelivery)
        let former = FormerTenants(context, customers.directory) {
            log.isLeading || context.cluster.livingOthers.isEmpty
        }
        former.caughtUp.set { [dispatcher] in dispatcher.reviewOrders(of: $0) }
        services.add(former, stops: .afterDelivery)
        services.add(restriction: former)
        bounces.formerOwners.set { [directory = customers.directory] tenant, domain in
            directory.formerOwners(ofMailOf: tenant, from: domain)
        }
        bounces.allFormerOwners.set { [directory = customers.directory] in directory.formerOwners(of: $0) }
        addErasureService(context, former)
        addCatchUpService()
        addKnowledgeGapService()
    }

    private func addErasureService(_ context: ServiceContext, _ former: FormerTenants) {
        let (service, book) = (ErasureService(self, context), customers.service.erasures)
        former.lastErasure.set { book.current.time(ofTenant: $0) }
        bounces.pseudonym.set { book.current.pseudonym(of: $0) }
        bounces.afterErasing.set { book.current.rest(of: $0) }
        returning.longStep.set { [weak service] in service?.stepAfterReturn }
        store.add(service)
        services.add(service, stops: .first)
        services.add(restriction: service)
    }

    func customersChanged(_ changes: [CustomerDirectory.Change]) {
        reviewOrders(after: changes)
        adoptRecipientSources(of: changes)
        var (rerouted, removed, hasNew) = (Set<Domain>(), [String](), false)
        for (old, new) in changes {
            guard let record = new ?? old, record.kind == .domain else { continue }
            let (before, after) = (old?.routing, new?.routing)
            if before != after { rerouted.insert(Domain(record.name)) }
            // A member that catches up gets a removal and the next addition as one change.
            let isReplaced = old?.tenant != new?.tenant || old?.stamp.createdAt != new?.stamp.createdAt
            if before != nil, after == nil || isReplaced { removed.append(record.name) }
            hasNew = hasNew || before == nil && after != nil
        }
        if !removed.isEmpty || hasNew && dispatcher.status.held > 0 {
            let proved = changes.compactMap(\.old).filter { $0.kind == .domain && $0.proof != .pending }.map(
                \.name)
            removedDomains.customersChanged(removing: removed, unproved: Set(removed).subtracting(proved))
        }
        if !rerouted.isEmpty { dispatcher.reroute(rerouted) }
        let changesDelivery = changes.contains { old, new in
            let kind = (new ?? old)?.kind
            return kind == .source || kind == .tenant && old?.fields["rates"] != new?.fields["rates"]
        }
        if changesDelivery { adoptSourceObjects() }
        if customers.comparison.state.withLock({ $0.gap != nil }) { customers.comparison.wakeup.request() }
    }

    private func reviewOrders(after changes: [CustomerDirectory.Change]) {
        let ordering = changes.compactMap { $0.new ?? $0.old }.filter {
            $0.kind == .tenant || $0.kind == .mailing
        }
        let removed = changes.compactMap { $0.new?.stoppedTenant }
        guard !ordering.isEmpty || !removed.isEmpty else { return }
        let owners: [String?] = ordering.map(\.tenant) + removed.map { Optional($0) }
        let labelling = changes.compactMap { $0.old == nil ? $0.new : nil }.filter(\.namesLabel)
        dispatcher.reviewOrders(of: Set(owners), labelling: Set(labelling.map(\.tenant)))
    }
}
