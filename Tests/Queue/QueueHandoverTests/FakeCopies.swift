import HandoverProtocol
import MailValues
import QueueEngine
import QueueStorage
import Synchronization

/// One node's view of copies that are kept in memory.
struct FakeCopies: HandoverCopies {
    final class All: Sendable {
        let byID = Mutex<[QueueID: (holder: NodeID, message: SampleMessage)]>([:])
    }

    let node: NodeID
    let localStore: any QueueStore
    let all: All

    /// Some copies are not current, so that a batch of marks needs both stores.
    func holder(of id: QueueID) -> (node: NodeID, isCurrent: Bool)? {
        all.byID.withLock { $0[id] }.map { ($0.holder, $0.message.number % 10 != 0) }
    }

    func digest(of envelope: Envelope) -> UInt64 {
        UInt64(truncatingIfNeeded: StoredEnvelopeCoding().octets(of: envelope).hashValue)
    }

    func copy(of id: QueueID, owner: NodeID, digest: UInt64) -> CopiedMessage? {
        guard let message = message(id), self.digest(of: message.envelope) == digest else { return nil }
        return CopiedMessage(envelope: message.envelope, firstPiece: message.content[0], history: [])
    }

    func piece(_ number: UInt32, of id: QueueID, owner: NodeID) -> [UInt8]? {
        message(id)?.content.dropFirst(Int(number)).first
    }

    func awaitCopies(of ids: [QueueID], completion: @escaping @Sendable () -> Void) { completion() }

    func claim(_ receipts: [Receipt], from giver: NodeID) {}
    func claimLater(_ receipts: [Receipt], from giver: NodeID) {}
    func answerClaims(_ answer: @escaping ClaimAnswer) {}
    func takenOver(of pass: LeavingNode.StrandedPass) -> Set<QueueID>? { [] }

    func commit(_ changes: [QueueChange], replacingCopies ids: [QueueID], of owner: NodeID) async throws {
        try await localStore.commit(changes)
        all.byID.withLock { for id in ids where $0[id]?.holder == node { $0[id] = nil } }
    }

    private func message(_ id: QueueID) -> SampleMessage? {
        all.byID.withLock { $0[id]?.holder == node ? $0[id]?.message : nil }
    }
}
