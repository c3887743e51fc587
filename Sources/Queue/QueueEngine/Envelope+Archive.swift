package import MailValues
import SMTPProtocol

extension Envelope {
    /// Makes the addresses in `archive` recipients. In quarantine they are none, so they get no digest and no virus.
    package mutating func addArchiveCopies() {
        guard !archive.isEmpty, !isQuarantined else { return }
        for address in archive where !recipients.contains(where: { $0.mailbox == address }) {
            recipients.append(Recipient(mailbox: address, notify: .never))
            if !address.isASCII { smtpUTF8 = true }
        }
    }

    /// The recipients that still wait, without the copies for the archive.
    package var waitingWithoutCopies: [Mailbox] {
        recipients.indices.filter { recipients[$0].progress.state == .waiting && !isArchiveCopy($0) }
            .map { recipients[$0].mailbox }
    }

    package func isArchiveCopy(_ index: Int) -> Bool {
        recipients[index].notify == .never && archive.contains(recipients[index].mailbox)
    }
}
