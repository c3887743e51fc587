package import HandoverProtocol
package import MailValues
package import QueueEngine
import Synchronization

extension CopyService: HandoverCopies {
    package var localStore: any QueueStore { context.store }

    package func holder(of id: QueueID) -> (node: NodeID, isCurrent: Bool)? { store.holder(of: id) }

    package func digest(of envelope: Envelope) -> UInt64 {
        HeldCopy.digest(context.coding.octets(of: envelope), nil)
    }

    package func copy(of id: QueueID, owner: NodeID, digest: UInt64) -> CopiedMessage? {
        guard let copy = try? holder.copy(of: id, owner: owner),
            HeldCopy.digest(copy.envelope, nil) == digest,
            let envelope = context.coding.envelope(copy.envelope, id: id),
            envelope.chunkCount == copy.place.chunkCount,
            let first = try? context.store.contentPiece(copy.place.slot, number: 0)
        else { return nil }
        let (history, content) = HistoryPrefix.split(first)
        return CopiedMessage(envelope: envelope, firstPiece: content, history: history)
    }

    package func piece(_ number: UInt32, of id: QueueID, owner: NodeID) -> [UInt8]? {
        guard let copy = try? holder.copy(of: id, owner: owner),
            let piece = try? context.store.contentPiece(copy.place.slot, number: number)
        else { return nil }
        return number == 0 ? HistoryPrefix.split(piece).content : piece
    }

    package func commit(
        _ changes: [QueueChange], replacingCopies ids: [QueueID], of owner: NodeID
    ) async throws {
        store.state.withLock { $0.unscheduled.formUnion(ids) }
        do { try await holder.commit(changes, replacingCopies: ids, of: owner) } catch {
            store.state.withLock { $0.unscheduled.subtract(ids) }
            throw error
        }
    }

    /// Call it when an adopted message is in the schedule.
    package func scheduled(_ id: QueueID) { store.state.withLock { _ = $0.unscheduled.remove(id) } }

    package func awaitCopies(of ids: [QueueID], completion: @escaping @Sendable () -> Void) {
        store.awaitCopies(of: ids, completion: completion)
    }
}
