import Cryptography
import FilterValues
import MailValues
import MilterAndSpamdProtocols
import QueueEngine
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
    func applied(to transaction: Transaction) -> Transaction? {
        var changed = transaction
        changed.mail.reversePath = message.newSender ?? transaction.mail.reversePath
        (changed.recipients, changed.aliases) = ([], [:])
        let deleted = Set(message.deletedRecipients.map { $0.description.lowercased() })
        for (index, recipient) in transaction.recipients.enumerated() {
            let given = transaction.aliases[index] ?? recipient.mailbox
            guard deleted.isEmpty || !deleted.contains(given.description.lowercased()) else { continue }
            changed.aliases[changed.recipients.count] = transaction.aliases[index]
            changed.recipients.append(recipient)
        }
        for mailbox in message.addedRecipients
        where !changed.recipients.contains(where: { $0.mailbox == mailbox }) {
            changed.recipients.append(Recipient(mailbox: mailbox))
        }
        let new = message.addedRecipients + [message.newSender?.mailbox].compactMap { $0 }
        if new.contains(where: { !$0.isASCII }) { changed.needsUTF8 = true }
        return changed.recipients.isEmpty ? nil : changed
    }
}

/// The content of a message after a milter has changed it.
///
/// The store allows one write for each chunk. So a large message with a new body is written under a new id.
struct EditedContent: Sendable {
    let id: QueueID
    /// The head, and then the rest of piece 0.
    private(set) var firstPiece: [[UInt8]]
    /// Nil if piece 0 is the whole message.
    private(set) var chunks: IncomingMessage.Chunks?
    let hasEightBit: Bool

    /// Nil if the content has not changed. After an error, nothing new is left in the store.
    init?(
        _ message: EditableMessage, stored: OriginalOctets, flow: IntakeFlow, chunkOctets: Int
    ) async throws(StoreError) {
        guard message.isHeaderChanged || message.newBody != nil else { return nil }
        let isLarge = message.newBody.map { $0.count > chunkOctets } ?? (stored.chunkCount > 1)
        id =
            message.newBody != nil && (isLarge || stored.chunkCount > 1)
            ? flow.ids.next(at: stored.id.time) : stored.id
        let headCount = (message.fields.firstIndex(where: \.isHidden) ?? -1) + 1
        var head = message.fields[..<headCount].flatMap(\.octets)
        if id != stored.id { head.replace(stored.id.text, with: id.text) }
        let header = message.fields[headCount...].flatMap(\.octets) + [0x0D, 0x0A]
        hasEightBit = [head, header, message.newBody ?? []].contains { $0.contains { $0 >= 0x80 } }
        firstPiece = [head, header]
        guard isLarge else {
            if let body = message.body.piece(0), !body.isEmpty { firstPiece.append(body) }
            return
        }
        let chunks = IncomingMessage.Chunks()
        self.chunks = chunks
        chunks.digest.update(header)
        guard let body = message.newBody else {
            for number in 1..<stored.chunkCount {
                chunks.add(try flow.store.requiredPiece(id, number: number))
            }
            return
        }
        do {
            try await flow.store.writeChunk(id, number: 0, octets: [])
            for start in stride(from: 0, to: body.count, by: chunkOctets) {
                let piece = Array(body[start..<min(start + chunkOctets, body.count)])
                chunks.add(piece)
                try await flow.store.writeChunk(id, number: chunks.count - 1, octets: [piece])
            }
        } catch {
            flow.store.dropChunks(id, count: chunks.count)
            throw error
        }
    }

    func octets(in store: any QueueStore) -> OriginalOctets {
        OriginalOctets(id: id, inMemory: firstPiece, chunkCount: chunks?.count ?? 1, store: store)
    }
}

extension IncomingMessage.Chunks {
    fileprivate func add(_ piece: [UInt8]) {
        digest.update(piece)
        sizeOctets += piece.count
        count += 1
    }
}
