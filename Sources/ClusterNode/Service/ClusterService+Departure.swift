package import AdminProtocol
import Membership

/// Leaving a cluster by this node's own decision, with its queue: the way out where nobody can sign an order any more.
///
/// † The other members are told nothing. To them a member that *left* has given its queue away, and what it had taken from others has
/// another owner; this one is silent, until an operator there says what it is.
extension ClusterService {
    package func departureDoubt() throws(AdminProblem) -> String? {
        try participation.departureDoubt(isCloneSeen: member?.isCloneSeen == true)
    }

    package func leaveObstacle() async -> AdminProblem? {
        let isDeaf = condition == .starting ? await member?.driver.isDeaf : nil
        return participation.leaveObstacle(isDeaf: isDeaf == true)
    }

    /// Forgets the cluster, but for what its operators ordered about mail. The queue stays; `doubt`: it is held from the next start on,
    /// which the caller has noted. Returns the cluster's id.
    package func depart(doubt: String?, by caller: Caller) async throws(AdminProblem) -> String? {
        guard !isEntering else {
            throw AdminProblem(.refused, "this node is just entering a cluster", advice: "wait a moment")
        }
        isEntering = true
        defer { isEntering = false }
        let stored = member == nil ? (try? store.load()) : nil
        let orders = member.map { Array($0.orders.known) } ?? stored?.orders ?? []
        let cluster = (member?.book.cluster ?? stored?.book.cluster)?.description
        let mayBeCopy = condition == .starting || member?.isCloneSeen == true
        // No farewell: it would say that everything has another owner.
        await stop()
        // First: what is ordered twice does no harm, and what is forgotten does.
        var failure = await host?.mailPolicy.localOrders.adopt(orders)
        if failure == nil { failure = await store.depart() }
        if let failure {
            throw AdminProblem(
                .unavailable, "the cluster could not be forgotten: \(failure)",
                advice: "restart the node, then try again")
        }
        if mayBeCopy {
            // Else it would come back into the cluster in the place of the node that it was copied from.
            do { try keys.removeAll() } catch { throw AdminProblem(.unavailable, "\(error)") }
        }
        record("departed", fields: [("by", caller.recordName), ("queue", doubt == nil ? "kept" : "held")])
        member = nil
        handle(.departed(isQueueHeld: doubt != nil))
        return cluster
    }

    var departureProblems: [NodeStatus.Problem] {
        participation.mustRestart
            ? [
                .init(
                    .critical, Participation.restartNeeded,
                    advice: "restart the node; then look at what is held (`chappe queue ls --state held`)")
            ] : []
    }
}
