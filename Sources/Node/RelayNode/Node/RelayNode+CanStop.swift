package import AdminProtocol
import Agreement
import ClusterInterface
import ClusterNode
import ClusterSharing
import CustomerObjects
import Delivery
import EtcdService
import LocalMail
import MailValues
import Membership
import NodeConfiguration
import QueueCopies
import QueueEngine
import SharedLimits
import Synchronization

/// `chappe can-stop`
extension RelayNode {
    /// A busy node always has some copies on their way.
    private static let copyPatience = Duration.seconds(1)

    package func canStop() async throws(AdminProblem) -> Checkup {
        // † A take-over moves mail from the copies to the queue. In this order, none is missed.
        let held = copies.stopFindings(drained: await cluster.others(in: .draining))
        var (queued, uncopied, uncopiedInQuarantine) = (0, 0, 0)
        await NodeCatchUp.retry(within: Self.copyPatience) { _ in
            let counts = copies.counts
            queued = queuedMessages
            // Both counts include the quarantine, and `uncopied` lacks the mail with `copies: local`.
            uncopied = min(queued, max(counts.uncopied, storedMessages - counts.copied))
            uncopiedInQuarantine = counts.isOn ? max(0, counts.uncopied - queued) : 0
            return uncopied + uncopiedInQuarantine == 0 || counts.copied + counts.uncopied == 0
        }
        let withoutVote = Set(agreement.membersWithoutVote.map(\.id))
        let own = await cluster.examineStop(
            queued: queued, copied: queued - uncopied, withoutVote: withoutVote)
        return Checkup(
            own + held + quarantineFindings(uncopied: uncopiedInQuarantine) + stopNotes
                + coordinator.ownEtcd.stopFindings)
    }

    /// A stop delays no delivery from the quarantine, so only a missing copy is an obstacle.
    private func quarantineFindings(uncopied: Int) -> [Checkup.Finding] {
        guard let count = quarantinedMessages else { return [] }
        guard uncopied == 0 else {
            return [
                .init(
                    .critical,
                    "\(uncopied.counted("quarantined message has", "quarantined messages have")) no copy elsewhere",
                    advice: "copies are made when a member can take them; see `chappe copies`")
            ]
        }
        return [
            .init(
                .ok,
                "\(count.counted("quarantined message is", "quarantined messages are")) kept on this node",
                advice:
                    "a release waits for its return or a take-over; before you remove it permanently, run `chappe leave`"
            )
        ]
    }

    /// Other effects of a stop. They are only notes, because a script that waits for their end would wait for ever.
    private var stopNotes: [Checkup.Finding] {
        var notes: [Checkup.Finding] = []
        if case let pools = dispatcher.poolsOnlyHere, !pools.isEmpty {
            let text = MemberRow.text(ofSolePools: pools, at: "this node")
            notes.append(
                .init(.ok, text + "; unless an address floats, that mail waits while the node is stopped"))
        }
        if cluster.sharing.livingOthers.count == 1, anyMailRequiresCopy {
            notes.append(.init(.ok, "while this node is stopped, mail with `copies: require` gets 451"))
        }
        if case let count = spoolPickup.waitingCount, count > 0 {
            notes.append(
                .init(
                    .ok,
                    "\(count.counted("message from sendmail waits", "messages from sendmail wait")) in the spool, without a copy",
                    advice:
                        "before you remove this node permanently, run `chappe undrain` and wait until `mailq` lists none"
                ))
        }
        return notes
    }

    private var anyMailRequiresCopy: Bool {
        let (configuration, directory) = (inForce.withLock { $0.plan.configuration }, customers.directory)
        return configuration.copies == .require || configuration.listeners.contains { $0.copies == .require }
            || directory.records(of: .tenant).contains {
                directory.copies(ofTenant: $0.name).flatMap(CopyPolicy.init) == .require
            }
    }
}
