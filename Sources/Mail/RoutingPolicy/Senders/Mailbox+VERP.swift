package import MailValues
package import SMTPProtocol

extension Mailbox {
    /// This sender's address for the copy that goes to one recipient: `list+bob=example.net@example.org`.
    package func verp(for recipient: Mailbox, _ delimiters: VERPDelimiters) -> Mailbox {
        let host = recipient.domain.aLabel ?? recipient.domain
        let tag = "\(recipient.unquotedLocalPart)\(delimiters.beforeDomain)\(host)"
        return Mailbox(
            unquotedLocalPart: "\(unquotedLocalPart)\(delimiters.beforeRecipient)\(tag)", domain: domain)
    }
}
