package import AdminProtocol
import Membership

/// Leaving a cluster by this node's own decision, with its queue: the way out where nobody can sign an order any more.
///
/// † The other members are told nothing. To them a member that *left* has given its queue away, and what it had taken from others has
/// another owner; this one is silent, until an operator there says what it is.
extension ClusterService {
    /// Whether this node may enter a cluster: it is in none, or in none any more.
    var isOut: Bool {
        member == nil || member?.condition == .ended(.evicted) || member?.condition == .left
    }

    /// Why the queue may be delivered by another node, or another process with this node's key, too; nil: it surely is this
    /// node's own.
    package func departureDoubt() throws(AdminProblem) -> String? {
        guard let member else {
            guard isEvicted else {
                throw Self.outAlready(hasLeft ? "has left its cluster" : "is in no cluster")
            }
            return "the cluster had evicted this node"
        }
        switch member.condition {
        case .speaking: return member.isCloneSeen ? "another process has this node's key" : nil
        case .starting: return "no member had confirmed that this machine is not a copy"
        case .storeIsOld: return "this node's data was restored from an older copy"
        case .ended(.evicted): return "the cluster had evicted this node"
        case .ended: return "this node took no part in its cluster any more"
        case .left: throw Self.outAlready("has left its cluster")
        }
    }

    private static func outAlready(_ what: String) -> AdminProblem {
        AdminProblem(
            .refused, "this node \(what)", advice: "`chappe init` founds a cluster, `chappe join` enters one")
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
        let mayBeCopy = member?.condition == .starting || member?.isCloneSeen == true
        // No farewell: it would say that everything has another owner.
        await stop()
        // First: what is ordered twice does no harm, and what is forgotten does.
        var failure = await seams.keepOrders(orders)
        if failure == nil { failure = await store.depart() }
        if let failure {
            throw AdminProblem(
                .unavailable, "the cluster could not be forgotten: \(failure.words)",
                advice: "restart the node, then try again")
        }
        if mayBeCopy {
            // Else it would come back into the cluster in the place of the node that it was copied from.
            do { try keys.renounce() } catch { throw AdminProblem(.unavailable, "\(error)") }
        }
        record("departed", fields: [("by", caller.recordName), ("queue", doubt == nil ? "kept" : "held")])
        member = nil
        (isEvicted, hasLeft, secondsDeaf) = (false, false, 0)
        mustStartAnew = doubt != nil
        seams.mayDeliver(doubt == nil)
        seams.mayTake(doubt == nil ? nil : Self.mustStart)
        return cluster
    }

    private static let mustStart =
        "this node has left its cluster and has to be restarted: what it has queued is held then"

    var departureProblems: [NodeStatus.Problem] {
        mustStartAnew
            ? [
                .init(
                    .critical, Self.mustStart,
                    advice: "restart the node; then look at what is held (`chappe queue ls --state held`)")
            ] : []
    }
}
