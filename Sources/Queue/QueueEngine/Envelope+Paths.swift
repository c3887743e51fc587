package import MailValues
import SMTPProtocol

extension Envelope {
    package var paths: [RecipientPath] { recipients.map(path) }

    package func path(of recipient: Recipient) -> RecipientPath {
        if let approach = recipient.approach { return approach.path(to: recipient.mailbox) }
        if recipient.notify == .never, archive.contains(recipient.mailbox) {
            return RecipientPath(archive: recipient.mailbox)
        }
        return derivedApproach(to: recipient).path(to: recipient.mailbox)
    }

    /// The owners that the message passes, in that order. All recipients but an archive's copies have the same.
    package var owners: [MailOwner] { recipients.first.map { path(of: $0).owners } ?? [] }

    /// The tenant of the sender or, for mail from outside, that of the written address.
    package var tenant: String? {
        guard let labels else { return nil }
        return recipients.first?.approach?.firstOwner?.tenant ?? labels.tenant
    }

    /// The owner in whose quarantine or hold the message is. No other tenant may release or delete it.
    package var keeper: MailOwner {
        get { keptBy ?? MailOwner(tenant: labels?.tenant) }
        set {
            guard newValue != keeper else { return }
            keptBy = newValue
            // Release 0.3.0 lets the tenant in the labels release the message.
            labels = labels.map { Labels(stored: String(Substring($0.stored.utf8.drop { $0 != 0x09 }))) }
        }
    }

    /// Only the tenant in the labels gets a place on the path, because such a message may be for several others.
    private func derivedApproach(to recipient: Recipient) -> Recipient.Approach {
        let owner = MailOwner(tenant: labels?.tenant)
        guard labels?.hidesTargets != true else {
            let written = recipient.originalRecipient.flatMap { text -> RecipientPath.Step? in
                guard let address = TypedAddress(text)?.address, let at = address.lastIndex(of: "@") else {
                    return nil
                }
                let mailbox = Mailbox(
                    localPart: String(address[..<at]), domain: Domain(address[at...].dropFirst()))
                return RecipientPath.Step(mailbox, owner: .provider)
            }
            return .init(sender: owner, aliases: written.map { [$0] } ?? [], receiver: .provider)
        }
        let isOutgoing = origin.account != nil || origin.client == nil
        return isOutgoing ? .init(sender: owner, receiver: nil) : .init(sender: nil, receiver: owner)
    }
}
