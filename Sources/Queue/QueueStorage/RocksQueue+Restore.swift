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
    }

    /// The changes that give a message the other store's envelope. Finished recipients stay finished.
    package func changes(
        updating own: Envelope, from other: RocksQueue, keepingHolds: Bool
    ) throws -> [QueueChange] {
        guard var newer = try other.envelope(own.id) else { return [] }
        if keepingHolds {
            newer.holds = own.holds + newer.holds.filter { hold in !own.holds.contains { $0.by == hold.by } }
        }
        guard newer.sizeOctets == own.sizeOctets, newer.chunkCount == own.chunkCount,
            newer.recipients.count == own.recipients.count
        else {
            // The rest of that envelope does not fit the message in this store.
            var held = own
            held.holds = newer.holds
            return [.amend(held)]
        }
        newer.offered = own.offered
        let progress = own.recipients.indices
            .filter {
                own.recipients[$0].progress.state == .waiting && own.recipients[$0] != newer.recipients[$0]
            }
            .map { (index: $0, progress: newer.recipients[$0].progress) }
        return [.amend(newer), .progress(own.id, progress)]
    }
}
