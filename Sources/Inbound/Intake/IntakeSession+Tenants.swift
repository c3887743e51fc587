import FilterValues
import MailValues
import QueueEngine
import RoutingPolicy
import SMTPProtocol

/// The tenants of a transaction.
extension IntakeSession {
    /// RFC 5321 §4.5.3.1.10: the client sends to this recipient in another transaction.
    static let separateMessage = Reply(
        452, EnhancedStatus(4, 5, 3), "Send to this recipient in a separate message")

    private static let tooManyRecipients = Reply(452, EnhancedStatus(4, 5, 3), "Too many recipients")

    func tenant(for recipient: Mailbox) -> String? {
        guard policy.relay.hasCustomers, let transaction else { return nil }
        return policy.relay.right(of: transaction.clientIdentity) == nil
            ? policy.relay.tenant(ofRecipient: recipient) : transaction.tenant
    }

    /// A stranger writes to one tenant at a time. The end of data has only one reply, and each tenant's filter must be able
    /// to refuse the message there.
    func withinTransaction(_ decision: RecipientDecision, about recipient: Mailbox) -> RecipientDecision {
        guard case .accept(let acceptance) = decision else { return decision }
        let hasTenants = policy.relay.hasCustomers
        if hasTenants, transaction?.clientDirection == .incoming {
            let tenant = acceptance.paths[0].steps[0].owner.flatMap {
                $0.tenant ?? self.tenant(for: recipient)
            }
            if transaction?.recipients.isEmpty == true { transaction?.tenant = tenant }
            guard transaction?.tenant == tenant else { return .refuse(Self.separateMessage) }
        }
        let fits = transaction?.reserve(acceptance.paths, hasTenants: hasTenants) == true
        return fits ? decision : .refuse(Self.tooManyRecipients)
    }

    /// Makes the message outgoing mail of another owner, and repeats the checks of RCPT. Nil if it may be sent.
    func refusal(ofNewSender owner: MailOwner) -> Reply? {
        guard var changed = transaction, changed.sender != owner else { return nil }
        changed.sender = owner
        adoptSendingTerms(for: &changed)
        return refusalOfPaths(of: changed)
    }

    /// Repeats the checks of RCPT for a changed transaction, and makes it the session's.
    func refusalOfPaths(of transaction: Transaction) -> Reply? {
        var changed = transaction
        changed.counts = [:]
        let checks = PathChecks(
            changed.paths, sender: changed.mail.reversePath, flow.context(of: changed), policy.relay)
        (changed.stops, changed.counts) = (checks.acceptance.stops, checks.acceptance.counts)
        self.transaction = changed
        return checks.refusal
    }

    /// Call it after each RCPT, because a domain can get another owner before the end of the data.
    func noteOwners(ofRecipientsFrom first: Int) {
        guard policy.relay.hasCustomers,
            var domains = transaction?.recipients.dropFirst(first).map(\.mailbox.domain)
        else { return }
        if first == 0, let sender = transaction?.mail.reversePath.mailbox { domains.append(sender.domain) }
        for domain in domains where transaction?.owners[domain] == nil {
            transaction?.owners[domain] = policy.relay.owner(of: domain)
        }
    }

    func labels(of transaction: Transaction, _ message: IncomingMessage) -> Envelope.Labels? {
        guard policy.relay.hasCustomers || transaction.mail.metadata != nil || !transaction.owners.isEmpty
        else { return nil }
        return Envelope.Labels(
            tenant: transaction.tenant, messageID: message.messageID, metadata: transaction.mail.metadata,
            owners: transaction.owners
        ).fitted(to: transaction.recipients, sender: transaction.mail.reversePath)
    }
}
