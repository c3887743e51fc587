package import MailValues
package import QueueEngine

/// Carries the copies of other members' mail into a restored store, because their owner may have lost its disk.
///
/// † They become `VoidCopies`. Those are dropped if a member has the message or has finished it, and are held otherwise.
extension CopyService {
    /// `body` gets the owner and the message of each copy.
    package static func scanCopies(in store: any CopyStore, _ body: (NodeID, QueueID) -> Void) throws {
        var seen = Set<[UInt8]>()
        for kind in [RecordKind.copy, .voidCopy] {
            try store.copyRecords(under: kind.key(), from: []) { key, _ in
                let name = Array(key.dropFirst())
                if seen.insert(name).inserted, let owner = NodeID(octets: name.prefix(NodeID.sizeOctets)),
                    let id = QueueID(octets: name.dropFirst(NodeID.sizeOctets))
                {
                    body(owner, id)
                }
                return true
            }
        }
    }

    /// Writes the chunks of a copy, and returns the changes that put it in the place of the backup's.
    ///
    /// If the backup's copy is of a later term, that one stays.
    package static func changes(
        keepingCopy id: QueueID, of owner: NodeID, from present: any CopyStore, in restored: any CopyStore
    ) async throws -> [QueueChange] {
        guard var copy = try voidedCopy(id, of: owner, in: present) else { return [] }
        // A repair can leave a record without its content.
        if let saved = try? voidedCopy(id, of: owner, in: restored), saved.voidTerm > copy.voidTerm,
            try restored.contentPiece(saved.place.slot, number: 0) != nil
        {
            copy = saved
        }
        copy.isOwnerNew = try restored.record(PairRecord.self, RecordKind.pair.key(owner.octets)) == nil
        var changes: [QueueChange] = []
        for (key, old) in try copies(id, of: owner, in: restored) {
            changes.append(.copyRecord(key: key, value: nil))
            if old.place != copy.place { changes.append(old.place.removal) }
        }
        if try restored.contentPiece(copy.place.slot, number: 0) == nil {
            changes.append(try await copyContent(at: copy.place, from: present, to: restored))
        }
        return changes + [.copyRecord(key: HeldCopy.voidKey(owner, id), value: copy.octets)]
    }

    private static func voidedCopy(
        _ id: QueueID, of owner: NodeID, in store: any CopyStore
    ) throws -> HeldCopy? {
        guard var copy = try copies(id, of: owner, in: store).first?.copy else { return nil }
        guard copy.voidTerm == 0 else { return copy }
        guard let pair = try store.record(PairRecord.self, RecordKind.pair.key(owner.octets)) else {
            throw StoreError.damaged(detail: "the record of its owner is missing")
        }
        (copy.voidTerm, copy.ownerRestore) = (pair.term, pair.ownerRestore)
        return copy
    }

    /// The copy of the running term comes first.
    private static func copies(
        _ id: QueueID, of owner: NodeID, in store: any CopyStore
    ) throws -> [(key: [UInt8], copy: HeldCopy)] {
        try [HeldCopy.key(owner, id), HeldCopy.voidKey(owner, id)].compactMap { key in
            guard let copy = try store.record(HeldCopy.self, key), !copy.isReceipt else { return nil }
            return (key, copy)
        }
    }

    private static func copyContent(
        at place: HeldCopy.Place, from present: any CopyStore, to restored: any CopyStore
    ) async throws -> QueueChange {
        let pieces = try (0..<max(place.chunkCount, 1)).map { number in
            if let piece = try present.contentPiece(place.slot, number: number) { return piece }
            throw StoreError.damaged(detail: "its content is missing")
        }
        for number in 0..<place.chunkCount {
            try await restored.writeChunk(place.slot, number: number, octets: [pieces[Int(number)]])
        }
        return .copyContent(
            slot: place.slot, chunkCount: place.chunkCount, pieces: place.chunkCount == 0 ? pieces : [])
    }
}
