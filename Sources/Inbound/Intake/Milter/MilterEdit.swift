import FilterValues
import MailValues
import MilterAndSpamdProtocols
import QueueEngine
import RoutingPolicy
import SMTPProtocol
import Telemetry

/// Turns what the milters did into a judgement, an envelope and stored content.
extension MilterResult {
    var judgement: Judgement {
        var judgement = Judgement()
        judgement.refusal = refusal
        if !notes.isEmpty { judgement.fields = [EventField("milters", .list(notes))] }
        return judgement
    }

    func holds(since: Timestamp) -> [Envelope.Hold] {
        holds.map {
            let prefix = $0.isFailure ? Envelope.Hold.failedMilterPrefix : "milter:"
            return Envelope.Hold(by: prefix + $0.milter, reason: $0.reason, since: since)
        }
    }

    /// Nil if no recipient is left. A milter knows a recipient by the address that the client gave.
    func applied(to transaction: Transaction, _ relay: RelayPolicy) -> Transaction? {
        var changed = transaction
        changed.mail.reversePath = message.newSender ?? transaction.mail.reversePath
        (changed.recipients, changed.aliases) = ([], [:])
        let deleted = Set(message.deletedRecipients.map(\.folded))
        for (index, recipient) in transaction.recipients.enumerated() {
            let given = transaction.aliases[index] ?? recipient.mailbox
            if !deleted.isEmpty, deleted.contains(given.folded),
                deleted.isSuperset(of: transaction.otherNames[recipient.mailbox.folded] ?? [])
            {
                continue
            }
            changed.aliases[changed.recipients.count] = transaction.aliases[index]
            changed.recipients.append(recipient)
        }
        let added = message.addedRecipients.flatMap(relay.finalRecipients)
        for mailbox in added where !changed.recipients.contains(where: { $0.mailbox == mailbox }) {
            changed.recipients.append(Recipient(mailbox: mailbox))
        }
        let new = added + [message.newSender?.mailbox].compactMap { $0 }
        if new.contains(where: { !$0.isASCII }) { changed.needsUTF8 = true }
        return changed.recipients.isEmpty ? nil : changed
    }
}

extension EditableMessage: ContentEdit {
    var head: [UInt8] { fields[..<headCount].flatMap(\.octets) }
    var header: [UInt8] { fields[headCount...].flatMap(\.octets) + [0x0D, 0x0A] }
    var newBodyOctets: Int? { newBody?.count }
    var isChanged: Bool { isHeaderChanged || newBody != nil }
    var hasEightBit: Bool { (fields.map(\.value) + [newBody ?? []]).contains { $0.contains { $0 >= 0x80 } } }

    private var headCount: Int { (fields.firstIndex(where: \.isHidden) ?? -1) + 1 }
}
