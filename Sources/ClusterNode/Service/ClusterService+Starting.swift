import AdminProtocol
import Convergence
import MailValues
import Membership

/// The time in which this node asks the members what they last saw of it.
extension ClusterService {
    /// Called once a second.
    func watchStart() async {
        guard condition == .starting, let start = await member?.driver.start else { return }
        handle(.startChecked(isDeaf: start.isDeaf, isRefused: start.isRefused))
    }

    /// What `status` says of a start that is not over.
    func startProblem() async -> NodeStatus.Problem {
        guard let member else { return .init(.degraded, "starts") }
        let start = await member.driver.start
        if start?.isDeaf == true {
            return .init(
                .critical,
                "can connect to other members but gets no replies: it neither delivers nor accepts mail"
                    + placesOfCopy,
                advice:
                    "do they reach the address that `chappe members` shows of this node there? Is this a copied machine? Then "
                    + "remove node.key and link.key, and let it join as a node of its own, with what it copied held"
            )
        }
        if start?.isRefused == true {
            return .init(
                .critical,
                "a member refuses this node's key, and no other member answers: it neither delivers nor accepts mail",
                advice:
                    "start the other members: they know whether this node was evicted. If there are none any more, run "
                    + "`chappe leave --keep-queue`, then `chappe join` it anew"
            )
        }
        return .init(
            .degraded,
            "asks the other members what they last saw of it"
                + (participation.obstacle == nil ? "" : "; no mail is taken"),
            advice: participation.obstacle)
    }
}
