import AdminProtocol
import ClusterInterface
import ClusterNode
import ClusterSharing
import Delivery
import HandoverProtocol
import Intake
import MailValues
import QueueHandover
import QueueStorage
import Services
import SharedLimits
import SourceAddresses
import SourceWatch
import Synchronization

/// Mail that moves to the member with its source address.
extension RelayNode {
    func addMovingServices(_ watch: SourceWatch) {
        let seams = SourceExchange.Seams(
            isNeeded: { watch.hasNodeAddresses },
            standing: { [weak self] in self?.sourceStanding ?? .closed },
            observe: { watch.adopt($0) })
        services.add(
            SourceExchange(cluster: cluster.sharing, dispatcher: dispatcher, seams: seams), stops: .first)
        let job = NodeJob(operations: []) {
        } status: { [weak self] in
            self?.unconfirmedMoves ?? []
        }
        services.add(job, stops: .first)
    }

    private var sourceStanding: SourceOffer.Standing {
        guard let progress = leaving.withLock({ $0 })?.progress else { return .closed }
        guard progress.phase == .staying else { return .leaving }
        let isClosed =
            inForce.withLock { $0.isDraining } || intake.bar.clusterObstacle != nil || dispatcher.isOnHold
            || store.intakeRefusal != nil || store.deliveryRefusal != nil
        return isClosed ? .closed : .open
    }

    /// The receiver or its holder may have the messages, so they wait until the members have answered.
    private var unconfirmedMoves: [NodeStatus.Problem] {
        guard let progress = leaving.withLock({ $0 })?.progress, progress.phase == .staying else { return [] }
        return cluster.sharing.otherMembers.compactMap { member in
            guard !member.isAlive, let share = progress.receivers[member.id], share.marked > share.taken
            else {
                return nil
            }
            let count = share.marked - share.taken
            return NodeStatus.Problem(
                .degraded,
                "\(count.counted("message waits", "messages wait")) for \(member.name), which stopped answering while the mail moved to it",
                advice: "if this lasts, start \(member.name), or replace it if its disk is lost"
            ).alerting(.waitingMail, about: [member.name])
        }
    }
}
