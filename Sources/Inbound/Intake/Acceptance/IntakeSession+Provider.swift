import FilterValues
import MailAuthentication
import MailValues
import MessageChanges
import MessageFormat
import PublicSuffixes
import QueueEngine
import RoutingPolicy
import SMTPProtocol

/// The provider's name on outgoing mail: its signature and `Feedback-ID`.
extension IntakeSession {
    /// The keys for a second signature. The caller has checked that the client may send as `author`.
    ///
    /// - Parameter own: the keys of the author's domain that sign.
    func providerKeys(
        beside own: [DKIMSigningKey], author: Domain, _ header: HeaderEdit, _ transaction: Transaction
    ) -> [DKIMSigningKey] {
        guard let domain = policy.relay.provider.domain, own.first?.domain != domain.name, !passesMailOn,
            !header.hasSigned(["feedback-id", "cfbl-address", "cfbl-feedback-id"])
        else {
            return []
        }
        if own.isEmpty {
            // A trusted network can pass on the mail of strangers.
            guard account != nil || transaction.tenant != nil else { return [] }
            // DMARC would count the signature as that of the author, whose keys this client may not use.
            let organisations = [(author.aLabel ?? author).name, domain.name].map {
                PublicSuffixList.registrableDomain(of: $0)
            }
            guard organisations[0] != organisations[1] else { return [] }
        }
        return policy.signer.keys(for: domain) { $0.domain == domain.name && $0.tenant == nil }
    }

    /// A `Feedback-ID` that the client has signed stays. The provider's key then signs only the provider's own mail.
    func permitted(
        _ keys: [DKIMSigningKey], for header: HeaderEdit, author: Domain, _ transaction: Transaction
    ) -> [DKIMSigningKey] {
        guard let domain = policy.relay.provider.domain, transaction.tenant != nil || author != domain,
            !header.values(of: "Feedback-ID").isEmpty, header.hasSigned(["feedback-id"])
        else { return keys }
        return keys.filter { $0.domain != domain.name }
    }

    func signsAsProvider(_ keys: [DKIMSigningKey]) -> Bool {
        policy.relay.provider.domain.map { $0.name == keys.last?.domain } == true && !passesMailOn
    }

    /// Gmail expects one such field, and a client must not get the provider's signature for another tenant's identifiers.
    ///
    /// - Returns: Nil if nothing is to be removed.
    func withoutFeedbackID(_ header: HeaderEdit, keys: () -> [DKIMSigningKey]) -> HeaderEdit? {
        guard policy.relay.provider.domain != nil, !header.values(of: "Feedback-ID").isEmpty,
            !header.hasSigned(["feedback-id"]), keys().last?.domain == policy.relay.provider.domain?.name
        else { return nil }
        var fields = PassingHeader([header.editedSection])
        fields.removeFields { $0 == "feedback-id" }
        return HeaderEdit(fields.content + header.body, rules: policy.headerRules)
    }

    func feedbackFields(
        of message: IncomingMessage, _ header: HeaderEdit, _ transaction: Transaction, mailing: String?
    ) -> [AddedField] {
        guard signsAsProvider(message.signingKeys), !header.hasSigned(["feedback-id"]) else { return [] }
        let text = policy.relay.provider.feedbackID(tenant: transaction.tenant, mailing: mailing)
        return [AddedField("Feedback-ID", text)]
    }

    private var passesMailOn: Bool {
        incoming?.acting.map { $0.forwarder != nil || $0.newAuthor != nil } ?? false
    }
}
