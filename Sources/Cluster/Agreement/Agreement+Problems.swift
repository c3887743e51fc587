package import AdminProtocol
package import ClusterInterface
import MailValues
import Synchronization

/// A member without a vote looks healthy, but does not help in a failure.
extension Agreement {
    /// A member that joins usually votes within this time.
    static let voteTimeUsual = Duration.seconds(15)

    package var problems: [NodeStatus.Problem] {
        let (since, dueAt) = (state.withLock { $0.withoutVoteSince }, seams.uptime() - Self.voteTimeUsual)
        return membersWithoutVote.filter { since[$0.id].map { $0 <= dueAt } == true }.map {
            NodeStatus.Problem(
                .degraded, "\($0.name) does not vote yet, so a dead member's mail may wait",
                advice: "start the members that are down, and look for a slow or failed disk "
                    + "with `chappe status` on each member")
        }
    }

    func noteMembersWithoutVote() {
        let (members, now) = (membersWithoutVote, seams.uptime())
        state.withLock { state in
            state.withoutVoteSince = members.reduce(into: [:]) {
                $0[$1.id] = state.withoutVoteSince[$1.id] ?? now
            }
        }
    }

    /// Empty before the first table, which waits for the upgrade of all members.
    package var membersWithoutVote: [MemberIdentity] {
        guard seams.isConfirmed(), let membership, let voters = latest?.fullVoters else { return [] }
        // Only this node knows that a restore has made it a new voter.
        let own = ownRecord?.voter
        let voting = voters.filter { $0.node != membership.own || $0 == own }.map(\.node)
        return membership.members.filter { $0.isAlive && !isOlder($0.id) && !voting.contains($0.id) }
    }
}
