package import AdminProtocol
import ClusterInterface
import ClusterSharing
import CustomerObjects
import MailValues
import Services
import Synchronization

/// What `chappe status` reports about the customers.
extension CustomerService {
    private static let expiryNotice = Duration.seconds(14 * 86_400)

    package var problems: [NodeStatus.Problem] { delegationProblems + replacementProblems + tenantProblems }

    /// A configuration cannot be refused for this, because the tenant may be a stored object.
    private var tenantProblems: [NodeStatus.Problem] {
        let orphans = ObjectKind.allCases.flatMap(directory.file.records(of:)).filter {
            $0.tenant.map { directory.record(.tenant, $0) == nil } ?? false
        }
        guard let first = orphans.min(by: { $0.name < $1.name }), let tenant = first.tenant,
            let origin = first.origin
        else { return [] }
        return [
            .init(
                .degraded,
                "the \(first.key.kind) \(first.name) in \(origin) has the tenant \(tenant), which does not exist",
                advice: "correct the name, or run `chappe tenant add \(tenant)`")
        ]
    }

    /// What a writer replaces was rarely acknowledged, so that is only a note unless most customers are gone.
    private var replacementProblems: [NodeStatus.Problem] {
        let count = log.stored.replaced.count
        guard count > 0 else { return [] }
        if log.awaitsImport {
            return [
                .init(
                    .degraded,
                    "a restore has replaced \(count) of this node's customer objects, so unknown recipients get 451",
                    advice:
                        "import `chappe customers export --replaced --secrets` before you release mail, "
                        + "or run `chappe customers discard-replaced` (runbooks/customers.md)")
            ]
        }
        let present = ObjectKind.allCases.reduce(0) { $0 + directory.stored.count(of: $1) }
        return [
            .init(
                count > present ? .degraded : .ok,
                "a new writer or a restore has replaced \(count) of this node's customer objects; they are kept here",
                advice: "review them with `chappe customers export --replaced` (runbooks/customers.md)")
        ]
    }

    private var delegationProblems: [NodeStatus.Problem] {
        let others = context.cluster.otherMembers
        let advice = Delegation.advice
        // The last member still needs a writer.
        let isMember = (context.cluster as? SharedCluster)?.currentRoster.place != nil
        guard !others.isEmpty || isMember && log.delegation != nil && !log.isJoining else { return [] }
        guard let delegation = log.delegation else {
            return directory.stored.isEmpty
                ? []
                : [.init(.degraded, "the other members do not get this node's customers", advice: advice)]
        }
        // A node that is starting has not heard the members yet, and reports that itself.
        let isUnconfirmed = log.state.withLock { $0.isUnconfirmed }
        let stopped = (directory.stored.isEmpty || isUnconfirmed() ? nil : writerObstacle).map { obstacle in
            let what = "customers cannot be changed: \(obstacle.message)"
            // An obstacle without advice ends by itself.
            guard let advice = obstacle.advice else { return NodeStatus.Problem(.ok, what) }
            let problem = NodeStatus.Problem(.degraded, what, advice: advice)
            return isOutagePlanned ? problem : problem.alerting(.customers)
        }
        return [stopped, endProblem(of: delegation)].compactMap { $0 }
    }

    /// Members are down, but all of them are parked.
    private var isOutagePlanned: Bool {
        let down = context.cluster.voters.filter { !$0.isAlive }
        return !down.isEmpty && down.allSatisfy(\.isParked)
    }

    var livingWriter: MemberIdentity? {
        let id = log.writer
        return log.delegates.first { $0.id == id && $0.isAlive }
    }

    /// Why customers cannot be changed, as far as this node can tell without a call.
    var writerObstacle: AdminProblem? {
        if log.isLeading { return log.expectsWriter ? nil : log.confirmationObstacle }
        if let obstacle = log.state.withLock({ $0.obstacle }) { return obstacle }
        guard livingWriter == nil else { return nil }
        guard !log.expectsWriter else {
            return AdminProblem(
                .unavailable,
                "this node cannot reach the writer; if that is down, another delegate takes over")
        }
        guard let writer = context.cluster.members.first(where: { $0.id == log.writer }) else {
            return AdminProblem(.unavailable, "the writer is no member any more", advice: Delegation.advice)
        }
        return AdminProblem(
            .unavailable, "the writer \(writer.name) is down, and no delegate can take over",
            advice: "start \(writer.name), or run \(Delegation.advice)")
    }

    private func endProblem(of delegation: Delegation) -> NodeStatus.Problem? {
        let (what, now) = ("the delegation to change customers", context.clock())
        guard let until = delegation.until, until.timestamp - now < Self.expiryNotice else { return nil }
        guard !delegation.isEndedOnPurpose else {
            return .init(.ok, "\(what) has ended", advice: Delegation.advice)
        }
        // Without these options, the command would delegate to all members.
        let names = delegation.coversAllMembers ? [] : log.delegates.map(\.name)
        let options = (names.prefix(1).map { " --writer \($0)" } + names.map { " --member \($0)" }).joined()
        let isOver = until.timestamp <= now
        return NodeStatus.Problem(
            .degraded, isOver ? "\(what) has ended" : "\(what) ends at \(until)",
            advice: "renew it with `chappe delegate --for 365d\(options)`", isAdvisory: true
        ).alerting(.delegation, about: [isOver ? "ended" : "ending"])
    }
}
