import AdminProtocol
import Delivery
import MailValues

extension DeliveryStatus {
    private static let replyOctetsLongest = 200

    var problems: [NodeStatus.Problem] {
        refusedLogins.map { $0.problem.alerting(.waitingMail, about: ["\($0.host)"]) } + archiveProblems
            + bounceProblems + bounceNotes + memoryNotes
    }

    private var memoryNotes: [NodeStatus.Problem] {
        guard waitingForMemory > 0 else { return [] }
        return [
            .init(
                .ok, "large messages wait for memory until others have been sent: \(waitingForMemory)",
                advice: "if this lasts, pause the mailing whose hosts read slowly, or add a node")
        ]
    }

    private var bounceNotes: [NodeStatus.Problem] {
        guard unreturnable > 0 else { return [] }
        return [
            .init(
                .ok,
                "undeliverable bounces to strangers or to addresses that do not exist: \(unreturnable) in quarantine",
                advice: "see `chappe quarantine ls --from '<>'`")
        ]
    }

    private var bounceProblems: [NodeStatus.Problem] {
        guard undeliverableBounces > 0 else { return [] }
        return [
            .init(
                .degraded,
                "bounces could not be delivered, so their senders do not know that mail has failed: \(undeliverableBounces) in quarantine",
                advice:
                    "see `chappe quarantine ls --finding 'undeliverable bounce'`, then release or delete them; "
                    + "`delivery.double-bounces-to` sends further ones to a mailbox")
        ]
    }

    var archiveProblems: [NodeStatus.Problem] {
        var problems: [NodeStatus.Problem] = []
        for (address, failure) in archiveFailures.sorted(by: { $0.key.description < $1.key.description }) {
            if let reply = failure.reply?.description.printable(limit: Self.replyOctetsLongest) {
                problems.append(
                    .init(
                        .degraded, "the last copy for the archive \(address) was not delivered (\(reply))",
                        advice:
                            "repair the mailbox or its route before the copies expire; see `chappe queue ls --to \(address)`"
                    ))
            }
            if failure.expiredCount > 0 {
                problems.append(
                    .init(
                        .degraded,
                        "copies for the archive \(address) have expired and are lost: \(failure.expiredCount)",
                        advice: "see `chappe find --to \(address)`; `chappe reload` clears this warning"))
            }
        }
        return problems
    }
}
