import AdminProtocol
import ClusterInterface
import ClusterNode
import ClusterSharing
import Delivery
import MailValues
import QueueCopies
import QueueStorage
import Services
import Timers

/// What a node fetches when it returns. `NodeCatchUp` decides when, and how long delivery waits.
extension RelayNode {
    /// A holder that is down must not stop other mail.
    private static let holderPatience = Duration.seconds(2)

    func addReturningService() {
        returning.steps.set { [weak self] in self?.catchUpSteps ?? [] }
        returning.postponeDelivery.set { [weak dispatcher] in dispatcher?.postponeAttempts(until: $0) }
        store.beforeRecovery { [weak self] in self?.returnFromStoreFailure() }
        let alone = NodeStatus.Problem(
            .degraded,
            "has reached no member since its return: mail from before waits up to "
                + "\(returning.times.earlierMail.components.seconds) s, because it may have been dropped or held",
            advice: "`chappe members`")
        let behind = NodeStatus.Problem(
            .degraded,
            "has not applied the newest changes of the customers: mail from before its return waits, "
                + "because it may have been erased",
            advice: "if no delegate is running, start one or run `chappe delegate`")
        let job = NodeJob(work: returning.run) { [returning, dispatcher] in
            guard returning.delaysEarlierMail || returning.isBehind, dispatcher.status.messages > 0 else {
                return []
            }
            return [returning.delaysEarlierMail ? alone : behind]
        }
        services.add(job, stops: .first)
    }

    /// A store that could not write has missed changes, such as the suspension of a tenant.
    func returnFromStoreFailure() {
        guard !cluster.sharing.otherMembers.isEmpty else { return }
        barUntilCaughtUp()
        returning.begin()
    }

    private var catchUpSteps: [NodeCatchUp.Step] {
        // Without the answers of its holders, a node may not deliver, and would put each message off.
        let holders: NodeCatchUp.Step = { [copies] in
            await copies.progress.wait(atMost: Self.holderPatience) { copies.hasAskedHolders }
        }
        guard cluster.sharing.members.count > 1 else { return [holders] }
        let orders: NodeCatchUp.Step = { [cluster, services] in
            if !cluster.sharing.livingOthers.isEmpty { await cluster.catchUp() }
            for restriction in services.restrictions { restriction.ordersArrived() }
        }
        // Only intake waits for the configuration, and longer for the customers.
        return [holders, orders, customers.catchingUp.request]
            + services.restrictions.map { $0.catchUp }
    }
}
