import MailValues
import MessageFormat
import QueueEngine
import RoutingPolicy
import SMTPProtocol

/// The stream of an outgoing message. It is known when the header has decided the tenant and the mailing.
extension IntakeSession {
    /// Returns the refusal if the mailing is cancelled.
    func joinStream(_ header: HeaderEdit, of message: IncomingMessage) -> Reply? {
        guard let current = transaction, direction(of: current) != .incoming else { return nil }
        return policy.relay.refusal(ofMailing: current.terms.label, tenant: current.sender?.tenant)
    }
}
