import MailValues

/// Why a message could not be delivered. The raw values are in events and metrics.
package enum BounceClass: String, Sendable, CaseIterable {
    case invalidRecipient = "invalid-recipient"
    case inactiveMailbox = "inactive-mailbox"
    case mailboxFull = "mailbox-full"
    case badDomain = "bad-domain"
    case invalidSender = "invalid-sender"
    case authentication
    case spamBlock = "spam-block"
    case spamContent = "spam-content"
    case content, policy, routing, connection, expired, other

    /// Further mail to the address would fail too, whoever sends it.
    package var isDeadAddress: Bool { self == .invalidRecipient || self == .inactiveMailbox }

    /// RFC 3463 §3, RFC 7372 §3 and RFC 7505 §4.
    init?(status: EnhancedStatus) {
        switch (status.subject, status.detail) {
        case (1, 1), (1, 3), (1, 6): self = .invalidRecipient
        case (1, 2), (1, 10): self = .badDomain
        case (1, 7), (1, 8), (7, 27): self = .invalidSender
        case (2, 2): self = .mailboxFull
        case (2, 3), (3, 4), (6, _): self = .content
        case (4, 1), (4, 2): self = .connection
        case (4, 7): self = .expired
        case (4, _): self = .routing
        case (7, 20...26), (7, 509), (7, 515): self = .authentication
        case (7, _): self = .policy
        default: return nil
        }
    }
}
