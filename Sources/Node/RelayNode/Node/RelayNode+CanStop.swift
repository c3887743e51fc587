import AdminProtocol
import Agreement
import ClusterInterface
import ClusterNode
import ClusterSharing
import Delivery
import QueueCopies

extension RelayNode {
    /// A busy node always has some copies on their way.
    private static let copyPatience = Duration.seconds(1)

    /// Queued mail is an obstacle to a stop only if it has no copy.
    func queueStopFindings() async -> [Checkup.Finding] {
        var (queued, uncopied) = (0, 0)
        await NodeCatchUp.retry(within: Self.copyPatience) { _ in
            let counts = copies.counts
            queued = queuedMessages
            // `copied` includes the quarantine, and `uncopied` lacks the mail with `copies: local`.
            uncopied = min(queued, max(counts.uncopied, storedMessages - counts.copied))
            return uncopied == 0 || counts.copied + counts.uncopied == 0
        }
        let pools = dispatcher.poolsOnlyHere
        let warning = Checkup.Finding(
            .ok,
            MemberRow.text(ofSolePools: pools, at: "this node")
                + "; unless an address floats, that mail waits while the node is stopped")
        let withoutVote = Set(agreement.membersWithoutVote.map(\.id))
        return await cluster.examineStop(queued: queued, copied: queued - uncopied, withoutVote: withoutVote)
            + (pools.isEmpty ? [] : [warning])
    }
}
