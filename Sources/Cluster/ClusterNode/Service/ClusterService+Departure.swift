package import AdminProtocol
import Membership

/// `chappe leave --keep-queue`: leaving without a handover, which works even if the operator's key is lost.
///
/// The members are not notified, because the state `left` means that the queue was handed over. They see this
/// node as down until an operator evicts it.
extension ClusterService {
    package func departureDoubt() throws(AdminProblem) -> String? {
        try participation.departureDoubt(isCloneSeen: member?.isCloneSeen == true)
    }

    package func leaveObstacle() async -> AdminProblem? {
        let isDeaf = condition == .starting ? await member?.driver.isDeaf : nil
        return participation.leaveObstacle(isDeaf: isDeaf == true)
    }

    /// Deletes the membership, and keeps the queue and the orders about mail. Returns the cluster's id.
    ///
    /// If `doubt` is set, the caller has arranged that the queue is held from the next start on.
    package func depart(doubt: String?, by caller: Caller) async throws(AdminProblem) -> String? {
        guard !isEntering else {
            throw AdminProblem(.refused, "this node is joining a cluster", advice: "try again in a moment")
        }
        isEntering = true
        defer { isEntering = false }
        let stored = member == nil ? (try? store.load()) : nil
        let orders = member.map { Array($0.orders.known) } ?? stored?.orders ?? []
        let cluster = member?.book.cluster ?? stored?.book.cluster
        let mayBeClone = condition == .starting || member?.isCloneSeen == true
        // Do not announce `left`, which implies a handover.
        await stop()
        // Copy the orders first: a duplicate is harmless, a lost one is not.
        var failure = await host?.mailPolicy.localOrders.adopt(orders)
        if failure == nil { failure = await store.depart() }
        if let failure {
            throw AdminProblem(
                .unavailable, "the cluster membership could not be deleted: \(failure)",
                advice: "restart the node, then try again")
        }
        if mayBeClone {
            // With the same keys, it could join again in place of the original node.
            do { try keys.removeAll() } catch { throw AdminProblem(.unavailable, "\(error)") }
        } else if let cluster {
            do { try keys.archiveLink(of: cluster) } catch {
                record("link-key", fields: [("failed", "\(error)")])
            }
        }
        record("departed", fields: [("by", caller.recordName), ("queue", doubt == nil ? "kept" : "held")])
        member = nil
        handle(.departed(isQueueHeld: doubt != nil))
        return cluster?.description
    }

    var departureProblems: [NodeStatus.Problem] {
        participation.mustRestart
            ? [
                .init(
                    .critical, Participation.restartNeeded,
                    advice: "restart the node; then review the held mail (`chappe queue ls --state held`)")
            ] : []
    }
}
