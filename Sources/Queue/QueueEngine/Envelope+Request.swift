package import MailValues
import SMTPProtocol

/// What the client has asked for: the mailing, the start time and the expiry.
extension Envelope {
    /// The start time that the client has set. Such a message also has a deadline, unlike one that a filter delays.
    package var requestedStart: Timestamp? { deadline == nil ? nil : notBefore }

    /// `bulk` or `transactional`, as events and the API have it.
    package var declaredKind: String? { mailing.kind?.rawValue }

    /// Passes the mailing to `add`, with the names that events give its parts.
    package func describeMailing(_ add: (StaticString, String?) -> Void) {
        add("mailing", mailing.label)
        add("mailing_kind", declaredKind)
    }
}
