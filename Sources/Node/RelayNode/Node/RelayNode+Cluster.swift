package import AdminProtocol
import Campaigns
import ClusterNode
import ClusterViews
import Cryptography
import CustomerService
import DNSResolution
import Delivery
import EtcdService
import FilterKnowledge
import HandoverProtocol
import HostSystem
import MailValues
import Membership
import NodeConfiguration
import QueueCopies
import QueueEngine
import QueueHandover
import ReplicatedFacts
import Reputation
import RoutingPolicy
import SharedConfiguration
import SharedLimits
import Synchronization

extension RelayNode: ClusterBackend {
    package func clusterFacts() async throws(AdminProblem) -> ClusterFacts {
        var facts = try await cluster.facts()
        // The next order's number must also exceed those of local orders.
        if let newest = localOrders.newest { facts.newestOrder = max(facts.newestOrder ?? 0, newest) }
        return facts
    }

    package func found(
        _ request: FoundRequest, by caller: Caller
    ) async throws(AdminProblem) -> MemberList {
        try await enter(request.token, isFounding: true, by: caller) { () async throws(AdminProblem) in
            try await cluster.found(request, by: caller)
            await coordinator.ownEtcd.clusterFounded()
        }
    }

    package func openJoinPort(
        _ request: JoinPortRequest, by caller: Caller
    ) async throws(AdminProblem) -> JoinPortAnswer {
        try await cluster.openJoinPort(request, by: caller)
    }

    package func join(
        _ request: JoinRequestBody, by caller: Caller
    ) async throws(AdminProblem) -> MemberList {
        try await enter(request.token, isFounding: false, by: caller) { () async throws(AdminProblem) in
            try await cluster.join(request, by: caller)
            await barIfBehind()
            await coordinator.ownEtcd.fetchPolicy()
        }
    }

    private func enter(
        _ token: String, isFounding: Bool, by caller: Caller, _ body: () async throws(AdminProblem) -> Void
    ) async throws(AdminProblem) -> MemberList {
        if await cluster.isOut, let id = Token(token)?.permit.cluster {
            try await customers.service.enter("\(id)", isFounding: isFounding)
            sharedConfiguration.forgetOrders()
        }
        let wasLeaving = leaving.withLock { $0 }?.progress.isUnderWay == true
        let wasGone = await cluster.hasLeft
        try await body()
        await noteLeave(isStarted: false)
        if wasGone, !isFounding { await coordinator.ownEtcd.clusterRejoined() }
        // Leaving has closed the listeners.
        if wasGone || wasLeaving {
            try await drain(false, reason: "in a cluster again", by: caller.recordName)
        }
        return await cluster.list()
    }

    package func obey(
        _ request: OrderRequest, by caller: Caller
    ) async throws(AdminProblem) -> OrderAnswer {
        let order = Base64.decode(request.order.utf8).flatMap { OrderFact(octets: $0) }?.order
        if let order, order.subject.kind == .leave, !order.isLifted,
            let node = NodeID(octets: order.subject.octets),
            let problem = await leaveRefusal(of: node)
        {
            throw problem
        }
        var answer = try await cluster.obey(request, by: caller)
        answer.protection = order.flatMap { protection(from: $0) }
        return answer
    }

    /// The part of a block that this node's configuration overrides.
    func protection(from order: Order) -> OrderAnswer.Protection? {
        guard order.subject.kind == .block, !order.isLifted,
            let subject = BlockSubject(octets: order.subject.octets)
        else { return nil }
        switch knowledge.protection(of: subject) {
        case .none: return nil
        case .partly(let networks): return OrderAnswer.Protection(isWhole: false, networks)
        case .wholly(let networks): return OrderAnswer.Protection(isWhole: true, networks)
        }
    }

    package func rotateLinkKey(by caller: Caller) async throws(AdminProblem) -> RotationAnswer {
        try await cluster.rotateLinkKey(by: caller)
    }

    package func mark(of node: String) async throws(AdminProblem) -> OriginMark {
        try await cluster.mark(of: node)
    }

    package func doctor(isQuick: Bool) async throws(AdminProblem) -> Checkup {
        async let proofs = isQuick ? [] : customers.proofs.findings()
        async let aliases = isQuick ? [] : aliasFindings()
        async let tried = isQuick ? [] : loginFindings()
        var dns: [Checkup.Finding] = []
        // A node that sends through a smarthost may have no access to public DNS.
        if case .mx = inForce.withLock({ $0.plan.configuration.relay.routes.defaultRoute }),
            let problem = await resolver.probe()
        {
            dns = [Checkup.Finding(.degraded, problem.what, advice: problem.remedy)]
        }
        if dns.isEmpty { dns = await recordFindings() }
        let logins = await tried
        let status = try await status()
        let findings =
            logins
            + status.problems.map {
                Checkup.Finding($0.severity, $0.what, advice: $0.advice)
            }
        let routes = dispatcher.failingRoutes().sorted { $0.key < $1.key }.map { host, reason in
            Checkup.Finding(
                .degraded, "the last attempt to reach the next hop \(host) failed (\(reason))",
                advice: "check that host, then run `chappe queue retry --all`; see \(Runbook.queueGrows.path)"
            )
        }
        let others = await AlertService.findings(ofOthersIn: cluster.sharing)
        let domains = await proofs + aliases + dns + inForce.withLock { $0.plan.configuration }.natFindings
        return await Checkup(findings + others + routes + domains + cluster.examine() + copyFindings())
    }
}

extension OrderAnswer.Protection {
    fileprivate init(isWhole: Bool, _ networks: [Network]) {
        self.init(isWhole: isWhole, networks: networks.map(\.description).sorted())
    }
}
