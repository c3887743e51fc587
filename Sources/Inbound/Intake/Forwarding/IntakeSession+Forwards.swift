import DNSRecords
import FilterValues
import MailValues
import MessageAnalysis
import MessageChanges
import MessageFormat
import QueueEngine
import RoutingPolicy
import SMTPProtocol

/// A message whose envelope sender does not show which of our addresses sends it.
struct ActingSender: Sendable {
    /// The first of these that has a sender route or a pool selects it.
    var candidates: [ReversePath] = []
    /// Nil if the message is no forward. It is the postmaster if the header names no mailbox that the client may use.
    var forwarder: Mailbox?
    /// Replaces the author, whose signature the node has broken.
    var newAuthor: Mailbox?
}

/// The automatic replies and the forwards of mailboxes behind the node.
extension IntakeSession {
    /// Nil if only the envelope sender counts.
    func actingSender(_ header: HeaderEdit, _ transaction: Transaction) -> ActingSender? {
        guard direction(of: transaction) != .incoming, mayBeReplyOrForward(header, transaction) else {
            return nil
        }
        let (relay, fields) = (policy.relay, PassingHeader([header.originalSection]))
        let forward = MailboxForward(fields, isFromOutside: isFromOutside, accepts: relay.domains.accepts)
        let given = transaction.mail.reversePath.mailbox
        // A node that has only relayed the message names its present recipient.
        let named = forward.mailboxes.filter { $0 != transaction.soleWritten }
        let wasReceived = forward.hasPassedNode || forward.wasDelivered
        let authors = given == nil && !wasReceived ? [fields.author].compactMap { $0 } : []
        let receiver = named.first { mayAct(as: $0, transaction) }
        let mailbox = receiver ?? authors.first { mayAct(as: $0, transaction) }
        let isForward = isForward(forward, author: fields.author)
        let forwarder =
            receiver ?? (isForward ? Mailbox(localPart: "postmaster", domain: policy.hostname) : nil)
        let keepsSender = forward.wasDelivered && forward.cameFromOutside && given == fields.author
        let isClaim = given.map { keepsSender || forward.arrived(from: $0.domain) } ?? false
        let sender = isClaim ? [] : [transaction.mail.reversePath]
        let sole = forwarder.flatMap { relay.rewriting.soleSender?.address(for: $0) }
        let own = (mailbox ?? sole).map { [ReversePath.mailbox($0)] } ?? []
        let needsAuthor =
            forward.failsDMARC && transaction.leaves
            && fields.author.map { relay.isRelayDomain($0.domain) } == false
        return ActingSender(
            candidates: (given == nil ? own + sender : sender + own).map(relay.rewritten),
            forwarder: forwarder, newAuthor: needsAuthor ? mailbox : nil)
    }

    func isForward(_ header: HeaderEdit) -> Bool {
        guard header.receivedCount > 0 else { return false }
        let fields = PassingHeader([header.originalSection])
        let forward = MailboxForward(
            fields, isFromOutside: isFromOutside, accepts: policy.relay.domains.accepts)
        return isForward(forward, author: fields.author)
    }

    private func isForward(_ forward: MailboxForward, author: Mailbox?) -> Bool {
        forward.wasDelivered
            || forward.cameFromOutside && (forward.hasPassedNode || author.map(isOurs) != true)
    }

    /// A hosted mail server also passes its users' own mail between public addresses.
    private func isOurs(_ author: Mailbox) -> Bool {
        policy.relay.isRelayDomain(author.domain)
            || policy.relay.rewriting.soleSender?.address(for: author).domain == author.domain
    }

    private func isFromOutside(received value: [UInt8]) -> Bool {
        let hop = ReceivedHop(parsing: value[...])
        guard !hop.isAuthenticated, let address = hop.address, address.isPubliclyDialable else {
            return false
        }
        return policy.relay.right(of: ClientIdentity(address: address, listener: .mx)) == nil
    }

    /// RCPT lets a recipient pass a default route that refuses, if the header can still select a sender route.
    func routeRefusal(of acting: ActingSender?, _ transaction: Transaction) -> Reply? {
        let relay = policy.relay
        guard acting != nil || relay.refusesAfterHeader, direction(of: transaction) != .incoming else {
            return nil
        }
        let senders = acting?.candidates ?? [relay.rewritten(transaction.mail.reversePath)]
        let route = relay.senderRoute(ofFirst: senders, transaction.clientIdentity)
        return relay.refusal(ofAll: transaction.recipients.map(\.path), chosen: route)
    }

    private func mayBeReplyOrForward(_ header: HeaderEdit, _ transaction: Transaction) -> Bool {
        if policy.relay.rewriting.soleSender != nil { return true }
        let hasPools = policy.hasSeveralPools || policy.relay.hasCustomers && policy.pools != nil
        guard hasPools || policy.changes != nil || !policy.relay.routes.senderRoutes.isEmpty else {
            return false
        }
        return transaction.mail.reversePath == .null || MailboxForward.mayApply(to: header)
    }

    /// A user of a shared mail server can write any header, but usually not the envelope sender of another tenant.
    private func mayAct(as mailbox: Mailbox, _ transaction: Transaction) -> Bool {
        let relay = policy.relay
        let isOwn = transaction.sender?.tenant.map {
            relay.domains.domain(mailbox.domain)?.owner == .tenant($0)
        }
        let sendsForAll = relay.rewriting.soleSender != nil
        guard isOwn ?? (sendsForAll || relay.isRelayDomain(mailbox.domain) || hasWayOut(mailbox)) else {
            return false
        }
        return relay.senderDecision(.mailbox(mailbox), client: transaction.clientIdentity) == nil
    }

    private func hasWayOut(_ mailbox: Mailbox) -> Bool {
        policy.relay.senderRoute(ofAddress: mailbox) != nil || hasPool(.mailbox(mailbox))
    }

    func hasPool(_ sender: ReversePath) -> Bool {
        sender.mailbox.flatMap { policy.pools?.pool(of: $0.domain, for: transaction?.tenant) } != nil
    }

    /// Names the domain of several recipients, in case a mailbox forwards the message without naming itself.
    func domainField(_ transaction: Transaction) -> AddedField? {
        guard direction(of: transaction) == .incoming, let first = transaction.recipients.first?.written,
            policy.changes?.rules.isEmpty == false || hasWayOut(first),
            transaction.recipients.allSatisfy({ $0.written.domain == first.domain })
        else { return nil }
        return MailboxForward.field(recipientsIn: first.domain)
    }

    /// Nil if there is no sole sender, or if it does not apply.
    func withSoleAuthor(
        _ header: HeaderEdit, of message: IncomingMessage, _ transaction: Transaction
    ) -> HeaderEdit? {
        guard let sole = policy.relay.rewriting.soleSender, policy.relay.rewriting.rewritesHeaders,
            direction(of: transaction) != .incoming,
            transaction.recipients.contains(where: {
                $0.approach?.receiver == nil
                    && policy.relay.rewriting.soleSender(to: $0.mailbox.domain, policy.relay.routes) != nil
            }),
            let author = header.fromAddresses()?.first?.mailbox, sole.replacement(of: author) != nil
        else { return nil }
        // With a domain as the target, a stranger must not choose the local part that the node signs.
        let new = sole.address(for: message.acting?.forwarder ?? author)
        return replacingAuthor(in: header, with: new, of: message)
    }

    func replacingAuthor(in header: HeaderEdit, with new: Mailbox, of message: IncomingMessage) -> HeaderEdit
    {
        var fields = PassingHeader([header.editedSection])
        if let old = fields.author { message.addressSteps.append(Resolution.step("From", old, [new])) }
        let isForward = message.acting?.forwarder.map { $0 != fields.author } ?? false
        fields.replaceAuthor(with: new, isForward: isForward)
        return HeaderEdit(fields.content + header.body, rules: policy.headerRules)
    }

    /// Without a signature, a new author passes DMARC only if the envelope sender is in its domain.
    func reversePath(of message: IncomingMessage, _ transaction: Transaction) -> ReversePath {
        guard let author = message.acting?.newAuthor, message.signingKeys.isEmpty,
            let given = transaction.mail.reversePath.mailbox
        else { return transaction.mail.reversePath }
        let srs = account == nil ? policy.senderRewriting?.rewritten(given, now: message.startedAt) : nil
        return .mailbox(".\((srs ?? given).domain)".hasSuffix(".\(author.domain)") ? given : author)
    }
}

extension Transaction {
    /// Nil if the client wrote several addresses, because one recipient must not learn of another.
    var soleWritten: Mailbox? {
        let first = recipients.first?.written
        return recipients.dropFirst().allSatisfy { $0.written == first } ? first : nil
    }

    fileprivate var leaves: Bool { recipients.contains { $0.approach?.receiver == nil } }
}
