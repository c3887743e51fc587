import FilterValues
package import MailValues
package import QueueEngine
import RoutingPolicy
import SMTPProtocol

/// Restricts our own hosts and accounts. Intake calls it on the event loop, for clients that may relay.
///
/// The sender is the account if there is one, otherwise the client's address.
package protocol SenderWatch: AnyObject, Sendable {
    /// If false, intake skips the next three calls.
    var restrictsAnybody: Bool { get }
    /// How long the reply to MAIL waits.
    func delay(for client: IPAddress, account: String?) -> Duration?
    /// Whether a recipient is deferred.
    func defers(_ client: IPAddress, account: String?) -> Bool
    func hold(for client: IPAddress, account: String?, since: Timestamp) -> Envelope.Hold?

    func count(unknown recipient: Mailbox, of client: IPAddress?, account: String?)
}

extension IntakeSession {
    private func watch(over transaction: Transaction?) -> (any SenderWatch)? {
        guard let watch = flow.senders, watch.restrictsAnybody, let transaction else { return nil }
        return direction(of: transaction) == .incoming ? nil : watch
    }

    func senderDelay() -> Duration? { watch(over: transaction)?.delay(for: facts.client, account: account) }

    /// The client keeps a deferred message, so nothing is lost. Its owner can still write to the postmaster.
    func refusalOfIsolatedSender(to recipient: Mailbox) -> Reply? {
        guard let watch = watch(over: transaction), !isPostmaster(recipient),
            watch.defers(facts.client, account: account)
        else { return nil }
        let contact = policy.postmaster.map { "; write to \($0)" } ?? ""
        return Reply(
            450, EnhancedStatus(4, 7, 1),
            "Mail from this \(account == nil ? "host" : "account") is suspended because it may be abused\(contact)"
        )
    }

    func senderHold(for transaction: Transaction, since: Timestamp) -> Envelope.Hold? {
        guard let watch = watch(over: transaction),
            !transaction.recipients.indices.allSatisfy({
                isPostmaster(transaction.aliases[$0] ?? transaction.recipients[$0].mailbox)
            })
        else { return nil }
        return watch.hold(for: facts.client, account: account, since: since)
    }

    /// The sender of a bounce or of an automatic reply did not choose the recipient.
    func countForOwnClient(unknown recipient: Mailbox) {
        guard direction(of: clientIdentity) != .incoming, transaction?.mail.reversePath != .null else {
            return
        }
        flow.senders?.count(
            unknown: recipient, of: facts.isClientKnown ? facts.client : nil, account: account)
    }

    private func isPostmaster(_ recipient: Mailbox) -> Bool {
        recipient.description.lowercased() == policy.postmaster?.description.lowercased()
    }
}
