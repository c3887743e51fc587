package import MailValues
import MessageFormat
import QueueEngine
import SMTPProtocol
import Telemetry

extension Dispatcher {
    /// Queues a text that the node wrote, from the postmaster. It has no envelope sender, so it cannot bounce.
    package func sendNotice(to recipient: Mailbox, subject: String, lines: [String], id: QueueID) async throws
    {
        let settings = state.withLock { $0.settings }
        var octets: [UInt8] = []
        SubmissionFields.appendDate(id.time, to: &octets)
        SubmissionFields.appendMessageID(id, host: settings.hostName, to: &octets)
        octets += AddedField("Subject", subject).octets
        let header = [
            "From: Mail system <\(settings.postmaster)>", "To: <\(recipient)>",
            "Auto-Submitted: auto-generated",
            "MIME-Version: 1.0", "Content-Type: text/plain; charset=utf-8", "Content-Transfer-Encoding: 8bit",
            "",
        ]
        for line in header + lines {
            // A line may quote a sender. 200 characters fit into a line of a message.
            let scalars = line.unicodeScalars.filter { $0.value >= 0x20 }.prefix(200)
            octets += Array(String(String.UnicodeScalarView(scalars)).utf8) + [0x0D, 0x0A]
        }
        let readers = settings.readers(recipient)
        var envelope = Envelope(
            id: id, acceptedAt: id.time, reversePath: .null,
            recipients: readers.map { Recipient(mailbox: $0, notify: .never) }, sizeOctets: octets.count,
            origin: Envelope.Origin(listener: "notice"))
        envelope.hasEightBit = octets.contains { $0 >= 0x80 }
        envelope.smtpUTF8 = !settings.postmaster.isASCII || (readers + [recipient]).contains { !$0.isASCII }
        let message = signed(NewMessage(envelope: envelope, content: [octets]))
        var event = Event(.reception, at: id.time, message: id)
        event.add("listener", "notice")
        event.add("from", "")
        event.add("to", .list(readers.map(\.description)))
        event.add("rcpt_to", .list(readers.map(\.description)))
        event.add("recipients", .number(Int64(readers.count)))
        event.add("size", .number(Int64(message.envelope.sizeOctets)))
        let line = event.encoded()
        try await seams.store.commit([.accept(message), .ledger(LedgerLine(id: id, at: id.time, line: line))])
        seams.events.write(line)
        arrived(message.envelope, content: message.content)
    }
}
