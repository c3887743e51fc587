package import MailValues
package import QueueEngine
import StoreFiles

/// What a restore needs of the backup's store and of the store that it replaces.
extension RocksQueue {
    package static func isInUse(directory: String) -> Bool {
        do { try DirectoryLock(directory).release() } catch { if case .locked = error { return true } }
        return false
    }

    /// The next opening holds all messages. A backup has this mark only until a program opens it.
    package static func markRestored(directory: String) throws(StoreError) {
        guard StoreMarker.restore.write(into: directory) else {
            throw .sick(detail: "\(directory): the marker was not written")
        }
    }

    /// It decodes no envelope, so only a damaged table ends it early.
    package func scanIDs(_ body: (QueueID) -> Void) throws(StoreError) {
        try reading { database throws(DatabaseError) in
            try database.walk(.envelope) { key, _ in
                if key.count == Key.idOctets, let id = Key.id(key) { body(id) }
                return true
            }
        }
    }

    /// Writes the chunks of a message that only the other store has, and returns the changes that add it.
    package func changes(adding id: QueueID, from other: RocksQueue) async throws -> [QueueChange] {
        guard var envelope = try other.envelope(id) else { return [] }
        // This store knows nothing of that handover.
        envelope.offered = nil
        let pieces = try (0..<max(envelope.chunkCount, 1)).map { number in
            if let piece = try other.contentPiece(id, number: number) { return piece }
            throw StoreError.damaged(detail: "its content is missing")
        }
        for number in 0..<envelope.chunkCount {
            try await writeChunk(id, number: number, octets: number == 0 ? [] : [pieces[Int(number)]])
        }
        return [.accept(NewMessage(envelope: envelope, content: [pieces[0]]))]
            + MessageVersion.lines(other.history(id), notIn: history(id)).map(QueueChange.ledger)
    }

    /// The changes that merge the other store's envelope into a message. Finished recipients stay finished.
    package func changes(updating own: Envelope, from other: RocksQueue) throws -> [QueueChange] {
        guard let theirs = try other.envelope(own.id) else { return [] }
        // Most messages differ only in their progress, and need no lookups in the histories.
        let histories =
            Self.hasSameTerms(own, theirs)
            ? (own: [], other: []) : (own: history(own.id), other: other.history(own.id))
        let (saved, present) = (
            MessageVersion(own, history: histories.own), MessageVersion(theirs, history: histories.other)
        )
        return [.amend(saved.merged(with: present)), .progress(own.id, saved.progress(in: present))]
            + MessageVersion.lines(histories.other, notIn: histories.own).map(QueueChange.ledger)
    }

    /// A damaged history must not stop the message from being kept.
    private func history(_ id: QueueID) -> [LedgerLine] { (try? ledger(id)) ?? [] }

    private static func hasSameTerms(_ one: Envelope, _ other: Envelope) -> Bool {
        var envelopes = [one, other]
        for index in envelopes.indices {
            envelopes[index].recipients = []
            envelopes[index].holds.removeAll { $0.by == StoreMarker.restore.by }
        }
        return envelopes[0] == envelopes[1]
    }
}
