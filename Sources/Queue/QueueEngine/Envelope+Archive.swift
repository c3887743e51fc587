import MailValues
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

    package func isArchiveCopy(_ index: Int) -> Bool {
        recipients[index].notify == .never && archive.contains(recipients[index].mailbox)
    }
}
