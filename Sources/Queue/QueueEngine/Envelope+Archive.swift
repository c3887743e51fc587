package import MailValues
import SMTPProtocol

extension Envelope {
    /// Limits the addresses that all splits of a transaction store for the archive.
    package static let archivedRecipientsMost = 100_000

    /// The first split carries the copies. One in quarantine is copied at its release, so it needs the addresses too.
    package mutating func prepareArchive(isFirst: Bool, splitCount: Int) {
        if isFirst { return addArchiveCopies() }
        if !isQuarantined || archivedRecipients.count * splitCount > Self.archivedRecipientsMost {
            archivedRecipients = []
        }
    }

    /// Makes the addresses in `archive` recipients. In quarantine they are none, so they get no digest and no virus.
    package mutating func addArchiveCopies() {
        guard !archive.isEmpty, !isQuarantined else { return }
        // An address that the sender has also written gets both, because the sender must get no report with a copy's header.
        for address in archive
        where !recipients.contains(where: { $0.mailbox == address && isArchiveCopy($0) }) {
            recipients.append(Recipient(mailbox: address, notify: .never))
            if !address.isASCII { smtpUTF8 = true }
        }
    }

    /// The recipients that still wait, without the copies for the archive.
    package var waitingWithoutCopies: [Mailbox] {
        recipients.indices.filter { recipients[$0].progress.state == .waiting && !isArchiveCopy($0) }
            .map { recipients[$0].mailbox }
    }

    package var withoutCopies: [Recipient] {
        archive.isEmpty ? recipients : recipients.filter { !isArchiveCopy($0) }
    }

    /// Each address as written, each alias and each target, once.
    package func addressesOnPaths(written: [Mailbox] = []) -> [Mailbox] {
        var seen: Set<Mailbox> = []
        return (written + withoutCopies.flatMap { path(of: $0).steps.map(\.address) }).filter {
            seen.insert($0).inserted
        }
    }

    /// The copies that still wait, as a message of the provider. Nil if there are none.
    package func waitingCopies(id: QueueID) -> Envelope? {
        var rest = self
        rest.recipients.removeAll { !isArchiveCopy($0) || $0.progress.state != .waiting }
        guard !rest.recipients.isEmpty else { return nil }
        if archivedRecipients.isEmpty { rest.archivedRecipients = addressesOnPaths() }
        (rest.id, rest.labels, rest.keptBy, rest.offered, rest.adopted) = (id, nil, nil, nil, nil)
        (rest.mailing, rest.priority, rest.notBefore, rest.deadline) = (Mailing(), 0, nil, nil)
        rest.expiry = nil
        return rest
    }

    package func isArchiveCopy(_ index: Int) -> Bool { !archive.isEmpty && isArchiveCopy(recipients[index]) }

    package func isArchiveCopy(_ recipient: Recipient) -> Bool {
        recipient.notify == .never && recipient.approach == nil && archive.contains(recipient.mailbox)
    }
}
