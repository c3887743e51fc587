import AdminProtocol
import ClusterInterface
import MailValues

/// Whether the other voters keep a majority and their contact if this node stops.
struct RemainingVoters {
    var others: [MemberIdentity]
    /// A voter whose store cannot write has no vote.
    var sick: Set<NodeID> = []
    /// Members that the others have not made voters yet.
    var withoutVote: Set<NodeID> = []
    /// A drained member may stop at the same time.
    var drained: Set<NodeID> = []
    /// Whom each voter reaches directly, by its name. For one that has not said it, this node's view counts.
    var reach: [String: Set<NodeID>] = [:]
    /// Whom each voter reaches on a detour, by its name.
    var detours: [String: Set<NodeID>] = [:]

    /// Set if this node is the only one that can connect two others.
    var leaveObstacle: AdminProblem? {
        for one in others {
            let middles = others.filter { reach[one.name]?.contains($0.id) == true }
            for other in others
            where detours[one.name]?.contains(other.id) == true
                && !middles.contains(where: { reach[$0.name]?.contains(other.id) == true })
            {
                return AdminProblem(
                    .refused, "\(one.name) reaches \(other.name) only through this node",
                    advice: Self.linkAdvice)
            }
        }
        return nil
    }

    /// Nil if the others keep a majority. Two members have no majority to lose.
    var finding: Checkup.Finding? {
        let living = Set(others.filter(\.isAlive).map(\.id))
        let able = Set(others.map(\.id)).subtracting(sick.union(withoutVote).union(drained))
        let groups = others.filter { $0.isAlive && able.contains($0.id) }.map {
            reach[$0.name, default: living].intersection(able).count
        }
        guard others.count > 1, 2 * (groups.max() ?? 0) <= others.count + 1 else { return nil }
        return .init(
            .critical,
            "without this node the cluster has no majority, which take-overs and changes of customers need",
            advice: advice)
    }

    private var advice: String {
        func names(_ isMeant: (MemberIdentity) -> Bool) -> String? {
            let names = others.filter(isMeant).map(\.name).sorted()
            return names.isEmpty ? nil : names.joined(separator: ", ")
        }
        return names { !$0.isAlive && !$0.isUnlinked }.map { "first start, replace or evict \($0)" }
            ?? names { sick.contains($0.id) }.map {
                "first repair the store of \($0); see `chappe status` there"
            }
            ?? names { withoutVote.contains($0.id) }.map {
                "first wait for the vote of \($0); if that takes long, see `chappe status` on each member"
            }
            ?? names { drained.contains($0.id) }.map {
                "stop one member at a time, or run `chappe undrain` on \($0)"
            }
            ?? Self.linkAdvice
    }

    private static let linkAdvice =
        "first repair the broken link; `chappe members` on its ends shows it. After a repair, wait a few seconds"
}
