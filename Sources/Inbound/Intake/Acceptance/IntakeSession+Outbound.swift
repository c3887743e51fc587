import FilterValues
import MailAuthentication
import MailValues
import MessageFormat
import PublicSuffixes
import QueueEngine
import RoutingPolicy
import SMTPProtocol

/// What acceptance fixes about the way out: the pool of source addresses, and the DKIM signatures.
extension IntakeSession {
    func pool(_ header: HeaderEdit, _ transaction: Transaction, acting: ActingSender?) -> PoolChoice.Outcome {
        var (sender, acting) = (transaction.mail.reversePath, acting)
        if policy.relay.provider.isReturnPath(sender), direction(of: transaction) != .incoming {
            // All clients share this sender, so the author stands in for it, and must belong to the client.
            if let reply = authorRefusal(header, transaction.clientIdentity, by: .own) {
                return .refused(reply)
            }
            (sender, acting) = (
                header.fromAddresses()?.first?.mailbox.map(ReversePath.mailbox) ?? sender, nil
            )
        }
        let requested = policy.pools?.header.map(header.values) ?? []
        return policy.pools?.pool(
            for: transaction.clientIdentity, listener: listener,
            sender: acting.map { $0.candidates.first(where: hasPool) ?? .null }
                ?? policy.relay.rewritten(sender),
            tenant: transaction.sender?.tenant, mayRelay: direction(of: transaction) != .incoming,
            requested: requested.map { String(decoding: $0, as: UTF8.self) }) ?? .pool(nil)
    }

    /// A signature vouches for the address in From. So a stranger gets none, and an account or a network only for its
    /// own addresses, even if its listener allows others. The right is checked before rewriting, and the key is chosen after it.
    func signingKeys(
        _ header: HeaderEdit, _ transaction: Transaction, received: HeaderEdit, rewritten: HeaderEdit?
    ) -> [DKIMSigningKey] {
        guard !policy.signer.isEmpty, direction(of: transaction) != .incoming,
            let authors = (rewritten ?? header).fromAddresses(), Set(authors.map(\.domain)).count == 1,
            authorRefusal(header, transaction.clientIdentity, by: .own) == nil
        else { return [] }
        let author = authors[0].domain
        if case .forwarder(let domain)? = transaction.provisional?.proof(in: header) {
            return permitted(
                keys(ofForwarder: domain, author: author), for: header, author: author, transaction)
        }
        let own = permitted(allowedKeys(for: author), for: header, author: author, transaction)
        let all = own + providerKeys(beside: own, author: author, header, transaction)
        return all.isEmpty || EarlierDMARC(in: received).failed(for: author) ? [] : all
    }

    private func allowedKeys(for author: Domain) -> [DKIMSigningKey] {
        guard let client = transaction?.clientIdentity else { return [] }
        return policy.signer.keys(for: author) {
            policy.relay.allows(client, keyOf: Domain($0.domain), holder: $0.tenant, author: author)
        }
    }

    /// The tenant that a signed message counts for. The provider's key can also sign for a tenant's subdomain.
    func tenant(signing message: IncomingMessage, _ header: HeaderEdit) -> String? {
        // The provider's second signature comes after those of the author's domain.
        guard let key = message.signingKeys.last(where: { $0.domain == message.signingKeys[0].domain }),
            policy.relay.hasCustomers
        else { return nil }
        guard key.tenant == nil, let client = transaction?.clientIdentity,
            let author = header.fromDomains()?.first?.aLabel, author.name.hasSuffix("." + key.domain)
        else { return key.tenant }
        return policy.relay.tenant(of: author, usedBy: client)
    }

    /// The forwarder has not written the message. So it signs only if DMARC cannot count that as the author's signature.
    private func keys(ofForwarder forwarder: Domain, author: Domain) -> [DKIMSigningKey] {
        let organisation = PublicSuffixList.registrableDomain(of: (author.aLabel ?? author).name)
        return allowedKeys(for: forwarder).filter {
            PublicSuffixList.registrableDomain(of: $0.domain) != organisation
        }
    }

    /// They are part of the head, so the DKIM signatures cover `Feedback-ID` and the CFBL fields.
    ///
    /// - Parameter mailing: its label.
    func bounceFields(
        of message: IncomingMessage, _ header: HeaderEdit, _ transaction: Transaction, mailing: String? = nil
    ) -> [AddedField] {
        reportIDFields(of: message, header, transaction)
            + feedbackFields(of: message, header, transaction, mailing: mailing)
    }

    private func reportIDFields(
        of message: IncomingMessage, _ header: HeaderEdit, _ transaction: Transaction
    ) -> [AddedField] {
        guard let bounces = flow.bounces, bounces.isOn, direction(of: transaction) != .incoming else {
            return []
        }
        let recipients = transaction.recipients
        let hidesTargets = recipients.contains(where: \.isHiddenFromSender)
        let sole = recipients.first.flatMap { first -> Mailbox? in
            guard hidesTargets else { return recipients.count == 1 ? first.mailbox : nil }
            return recipients.allSatisfy { $0.written == first.written } ? first.written : nil
        }
        return bounces.fields(
            for: message.id, sender: transaction.mail.reversePath,
            tenant: transaction.tenant,
            soleRecipient: sole, hidesTargets: hidesTargets
        ) {
            let hasOwn = ["CFBL-Address", "CFBL-Feedback-ID"].contains { !header.values(of: $0).isEmpty }
            // RFC 9477 §3.1: only the signature of the author's domain makes these fields valid.
            guard !message.signingKeys.isEmpty, !hasOwn, let author = header.fromDomains()?.first,
                !header.hasSigned(["cfbl-address", "cfbl-feedback-id"]),
                allowedKeys(for: author).first?.domain == message.signingKeys[0].domain
            else { return nil }
            // RFC 9477 §3.1.3: an address in the provider's domain also needs that domain's signature.
            let provider = policy.relay.provider
            return provider.hasFeedbackAddress && signsAsProvider(message.signingKeys)
                ? provider.domain : author
        }
    }
}

/// Signs one message outside the event loop, because an RSA signature takes as long as accepting several messages.
struct Signing: Sendable {
    private static let failed = Reply(
        451, EnhancedStatus(4, 3, 0), "The message could not be signed, try again later")

    let keys: [DKIMSigningKey]
    /// The message as it will be sent: with the head, and after all header edits.
    let stored: OriginalOctets
    let at: Timestamp

    func added(to judgement: Judgement, in batch: SigningBatch, for lane: any Lane) async -> Judgement {
        guard judgement.refusal == nil else { return judgement }
        // A larger message is read from the store. It is on no event loop, and others must not wait for it.
        let fields = stored.chunkCount == 1 ? await batch.run(for: lane, fields) : await fields()
        var signed = judgement
        guard let fields else {
            signed.refusal = Self.failed
            return signed
        }
        signed.tags = fields + signed.tags
        signed.signatures = keys.map(\.recordName)
        return signed
    }

    private func fields() async -> [AddedField]? {
        await DKIMSigner.fields(for: stored.content, keys: keys, now: at)
    }
}
