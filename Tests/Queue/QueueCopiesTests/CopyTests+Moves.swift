import HandoverProtocol
import MailValues
import QueueEngine
import Synchronization
import TestSupport
import Testing

@testable import QueueCopies

/// The owner is the receiver of a move, unless a test says otherwise.
extension CopyTests {
    private var giver: Node { nodes[1] }

    private func queue(_ change: (inout Envelope) -> Void) async throws {
        _ = try await accept()
        var envelope = try #require(try owner.disk.envelope(Self.id))
        change(&envelope)
        owner.service.store.commitWithoutWaiting([.amend(envelope)])
        await work(owner)
    }

    private func takenOver(inEpoch epoch: UInt64) async -> Set<QueueID>? {
        await giver.service.takenOver(of: .init(.init(owner.id, epoch: epoch), ids: [Self.id]))
    }

    @Test("a giver waits for the receiver's holder, and learns of its take-over also after the delivery")
    func locatesMovedMail() async throws {
        try await queue { $0.adopted = .init(giver.id, epoch: 7) }
        #expect(await takenOver(inEpoch: 7) == nil)
        await killOwner()
        try await holder.service.store.commit([.remove(Self.id, chunkCount: 0, recipientCount: 2)])
        #expect(await takenOver(inEpoch: 7) == [Self.id])
        #expect(await takenOver(inEpoch: 8) == [])
        cluster.setAlive(false, member: 2)
        #expect(await takenOver(inEpoch: 8) == nil)
    }

    @Test(
        "a receiver drops a message that was taken back, unless it has arrived again",
        arguments: [UInt64(7), 8])
    func dropsWhatWasTakenBack(epoch: UInt64) async throws {
        try await queue { $0.adopted = .init(giver.id, epoch: epoch) }
        giver.service.answerClaims { ids, _ in Set(ids) }
        await owner.service.claim([Receipt(Self.id, epoch: 7)], from: giver.id)
        #expect(!owner.service.store.hasRight(to: Self.id))
        await owner.service.stepClaims()
        await work(owner)
        #expect(try (owner.disk.envelope(Self.id) != nil) == (epoch == 8))
        #expect(
            holder.service.hasCopy(of: Self.id) == (epoch == 8) && owner.service.store.hasRight(to: Self.id))
    }

    @Test("a receiver that cannot read its store does not count a move as settled")
    func claimWithClosedStore() async throws {
        try await queue { $0.adopted = .init(giver.id, epoch: 7) }
        giver.service.answerClaims { ids, _ in Set(ids) }
        await owner.service.claim([Receipt(Self.id, epoch: 7)], from: giver.id)
        owner.disk.isClosed = true
        await owner.service.stepClaims()
        #expect(!owner.service.store.hasRight(to: Self.id))
        owner.disk.isClosed = false
        await owner.service.stepClaims()
        #expect(try owner.disk.envelope(Self.id) == nil)
    }

    @Test(
        "a receiver goes on without its giver only if the giver cannot have a majority",
        arguments: [true, false])
    func silentGiver(isCutOff: Bool) async throws {
        owner.wanted.withLock { $0 = .local }
        try await queue { $0.adopted = .init(giver.id, epoch: 7) }
        cluster.setAlive(false, member: 1)
        cluster.setAlive(!isCutOff, member: 2)
        await owner.service.claim([Receipt(Self.id, epoch: 7)], from: giver.id)
        await owner.service.stepClaims()
        #expect(!owner.service.store.hasRight(to: Self.id))
        cluster.clock.advance(by: CopyService.giverPatience)
        await owner.service.stepClaims()
        #expect(owner.service.store.hasRight(to: Self.id) == !isCutOff)
    }

    @Test("a message that was taken back stays stopped until it is in the schedule, and is dropped then")
    func dropsAfterScheduling() async throws {
        try await queue { $0.adopted = .init(giver.id, epoch: 7) }
        try await owner.service.commit([], replacingCopies: [Self.id], of: giver.id)
        giver.service.answerClaims { ids, _ in Set(ids) }
        await owner.service.claim([Receipt(Self.id, epoch: 7)], from: giver.id)
        await owner.service.stepClaims()
        #expect(!owner.service.store.hasRight(to: Self.id))
        owner.service.scheduled(Self.id)
        await owner.service.stepClaims()
        #expect(try owner.disk.envelope(Self.id) == nil)
    }

    @Test("an owner that dies after it has moved a message counts no duplicate")
    func movedIsNoDuplicate() async throws {
        try await queue { $0.offered = .init(nodes[1].id, epoch: 7) }
        nodes[1].received.withLock { $0 = [Self.id] }
        try await owner.service.store.commit([.remove(Self.id, chunkCount: 0, recipientCount: 2)])
        await killOwner()
        cluster.setAlive(true, member: 0)
        await work(owner)
        #expect(holder.disk.contents.pieces.isEmpty && !owner.service.hasHolder(Self.id))
        #expect(owner.service.store.state.withLock { $0.possibleDuplicates } == 0)
    }
}
