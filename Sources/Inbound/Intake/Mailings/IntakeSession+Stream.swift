import FilterValues
import MailValues
import MessageFormat
import RoutingPolicy
import SMTPProtocol

/// The stream of an outgoing message. It is known when the header has decided the tenant and the mailing.
extension IntakeSession {
    private static let authorOctetsLongest = 255  // RFC 5321 §4.5.3.1.2

    /// Notes the author's domain. Returns the refusal if the mailing is cancelled.
    func joinStream(_ header: HeaderEdit, of message: IncomingMessage, _ current: Transaction) -> Reply? {
        guard direction(of: current) != .incoming else { return nil }
        let (tenant, provider) = (current.sender?.tenant, policy.relay.provider)
        // The shared return path does not show which of a tenant's domains a reply blames.
        if tenant != nil, provider.returnPath != nil,
            !message.signingKeys.isEmpty || provider.isReturnPath(current.mail.reversePath),
            let author = header.fromDomains()?.first?.aLabel,
            author.name.utf8.count <= Self.authorOctetsLongest,
            author.name.utf8.allSatisfy({ $0 > 0x20 && $0 < 0x7F })
        {
            transaction?.authorDomain = author
        }
        return policy.relay.refusal(ofMailing: transaction?.terms.label, tenant: tenant)
    }
}
