import FilterValues
package import MailValues
package import QueueEngine
import RoutingPolicy
import SMTPProtocol

/// The client and the envelope sender of a transaction.
package struct WatchedSender: Sendable {
    package var client: IPAddress?
    package var account: String?
    package var reversePath: ReversePath

    package init(client: IPAddress?, account: String?, reversePath: ReversePath) {
        (self.client, self.account, self.reversePath) = (client, account, reversePath)
    }
}

/// Restricts our own hosts and accounts. Intake calls it on the event loop, for clients that may relay.
package protocol SenderWatch: AnyObject, Sendable {
    /// If false, intake skips the next three calls.
    var restrictsAnybody: Bool { get }
    /// How long the reply to MAIL waits.
    func delay(for sender: WatchedSender) -> Duration?
    func defers(_ sender: WatchedSender, to recipient: Mailbox) -> Bool
    func hold(for sender: WatchedSender, message: QueueID, since: Timestamp) -> Envelope.Hold?

    /// - Parameter first: the first unknown recipient of this transaction.
    func count(unknown recipient: Mailbox, of sender: WatchedSender, first: Mailbox)
}

extension IntakeSession {
    private func watch(over transaction: @autoclosure () -> Transaction?) -> (any SenderWatch)? {
        guard let watch = flow.senders, watch.restrictsAnybody, let transaction = transaction() else {
            return nil
        }
        return direction(of: transaction) == .incoming ? nil : watch
    }

    private func watchedSender(of transaction: Transaction?) -> WatchedSender {
        WatchedSender(
            client: facts.client, account: account, reversePath: transaction?.mail.reversePath ?? .null)
    }

    func senderDelay() -> Duration? { watch(over: transaction)?.delay(for: watchedSender(of: transaction)) }

    /// The client keeps a deferred message, so nothing is lost. Its owner can still write to the postmaster.
    func refusalOfIsolatedSender(to recipient: Mailbox) -> Reply? {
        guard let watch = watch(over: transaction), !isPostmaster(recipient),
            watch.defers(watchedSender(of: transaction), to: recipient)
        else { return nil }
        let contact = policy.postmaster.map { "; write to \($0)" } ?? ""
        return Reply(
            450, EnhancedStatus(4, 7, 1),
            "Mail from this sender is suspended because it may be abused\(contact)"
        )
    }

    func senderHold(for transaction: Transaction, id: QueueID, since: Timestamp) -> Envelope.Hold? {
        guard let watch = watch(over: transaction),
            !transaction.recipients.allSatisfy({ isPostmaster($0.written) })
        else { return nil }
        return watch.hold(for: watchedSender(of: transaction), message: id, since: since)
    }

    /// The sender of a bounce or of an automatic reply did not choose the recipient.
    func countForOwnClient(unknown recipient: Mailbox) {
        guard direction(of: clientIdentity) != .incoming, transaction?.mail.reversePath != .null else {
            return
        }
        var sender = watchedSender(of: transaction)
        if !facts.isClientKnown { sender.client = nil }
        let first = transaction?.firstUnknown ?? recipient
        transaction?.firstUnknown = first
        flow.senders?.count(unknown: recipient, of: sender, first: first)
    }

    private func isPostmaster(_ recipient: Mailbox) -> Bool {
        recipient.description.lowercased() == policy.postmaster?.description.lowercased()
    }
}
