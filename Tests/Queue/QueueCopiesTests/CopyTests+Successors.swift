import AdminProtocol
import ClusterInterface
import HandoverProtocol
import MailValues
import QueueEngine
import Synchronization
import TestSupport
import Testing

@testable import QueueCopies

/// Slow holders, void copies, and holders that leave.
extension CopyTests {
    private var held: [Int] { nodes.map(\.service.counts.held) }

    func acceptAndCopy() async throws {
        _ = try await accept()
        await work(owner)
    }

    /// The owner voids the term while the holder is away, and has not made a new copy yet.
    private func voidTerm() async throws {
        try await acceptAndCopy()
        cluster.setAlive(false, member: 2)
        cluster.clock.advance(by: .seconds(3))
        _ = await owner.service.step(toHolder: holder.id)
        cluster.setAlive(true, member: 2)
        try #require(!owner.service.hasHolder(Self.id))
    }

    func evictOwner(at others: [Node]) async {
        cluster.setAlive(false, member: 0)
        for node in others { node.service.member(owner.id, is: .evicted) }
        for _ in 0..<2 {
            cluster.clock.advance(by: .seconds(6))
            for node in others { await work(node) }
        }
    }

    func holds(at node: Node) -> [String]? { node.disk.contents.envelopes[Self.id]?.holds.map(\.by) }

    @Test("a void copy stays while its owner cannot read its store")
    func ownerWithClosedStore() async throws {
        try await voidTerm()
        _ = await owner.service.step(toHolder: holder.id)
        await work(holder)
        try #require(holder.service.hasVoidCopy(of: Self.id))
        owner.disk.isClosed = true
        for _ in 0..<3 {
            cluster.clock.advance(by: .seconds(60))
            await work(holder)
        }
        #expect(holder.service.hasVoidCopy(of: Self.id))
    }

    enum OwnerFate: CaseIterable { case runs, dies, isParked, isUnlinked, returnsAfterVerdict }

    @Test(
        "a copy counts as orphaned only if its owner cannot send the message", arguments: OwnerFate.allCases)
    func orphaned(fate: OwnerFate) async throws {
        try await acceptAndCopy()
        switch fate {
        case .runs: break
        case .dies, .isParked:
            cluster.setAlive(false, member: 0)
            cluster.setParked(fate == .isParked, member: 0)
        case .isUnlinked: cluster.unlink(member: 0)
        case .returnsAfterVerdict:
            cluster.setAlive(false, member: 0)
            for _ in 0..<10 where holder.service.holder.holdings.first?.isTakenOver == false {
                cluster.clock.advance(by: .seconds(6))
                await holder.service.stepMembers()
                _ = await holder.service.step(aboutOwner: owner.id)
            }
            cluster.setAlive(true, member: 0)
        }
        let report = await holder.service.report(verifying: false)
        #expect(report.members["node3"]?.orphaned == ([.dies, .returnsAfterVerdict].contains(fate) ? 1 : 0))
    }

    @Test(
        "with a slow holder, prefer answers after a second, require waits, and both get their copy",
        arguments: [CopyPolicy.prefer, .require])
    func slowHolder(policy: CopyPolicy) async throws {
        owner.wanted.withLock { $0 = policy }
        let answer = try await accept()
        #expect(owner.service.store.answerOverdueClients() == (policy == .prefer) && answer.isAccepted == nil)
        cluster.clock.advance(by: CopyCall.clientWait)
        #expect(!owner.service.store.answerOverdueClients())
        #expect(answer.isAccepted == (policy == .prefer ? true : nil))
        await work(owner)
        #expect(answer.isAccepted == true && held == [0, 0, 1])
    }

    @Test("a running holder loses its term only after a second, longer timeout")
    func timeouts() async throws {
        try await acceptAndCopy()
        cluster.clock.advance(by: .seconds(2))
        for (time, keepsTerm) in [(CopyCall.holderTimeout, true), (CopyCall.slowHolderTimeout, false)] {
            cluster[2].answer(CopyCall.write) { [clock = cluster.clock] _, _ async throws(CallFailure) in
                clock.advance(by: time)
                throw CallFailure("no answer", isTimeout: true)
            }
            _ = await owner.service.step(toHolder: holder.id)
            #expect(owner.service.hasHolder(Self.id) == keepsTerm)
        }
    }

    @Test(
        "a void copy without a successor survives a restart, and becomes held mail after the owner's eviction",
        arguments: [false, true])
    func lostOwner(hasOpenedNextTerm: Bool) async throws {
        try await voidTerm()
        if hasOpenedNextTerm { _ = await owner.service.step(toHolder: holder.id) }
        await work(holder)
        await killOwner()
        let restarted = try Node(2, of: cluster, zone: "east", disk: holder.disk)
        await work(restarted)
        #expect(holds(at: holder) == nil && restarted.service.problems.map(\.severity) == [.degraded])
        await evictOwner(at: [restarted])
        #expect(holds(at: holder) == ["take-over"])
        #expect(holder.disk.contents.pieces == [Self.id: [[1, 2, 3]]])
    }

    @Test(
        "a void copy is dropped when its message is finished, or has a new copy",
        arguments: [nil, 1, 2] as [Int?])
    func successor(newHolder: Int?) async throws {
        try await voidTerm()
        if newHolder == 1 { await owner.service.stepMembers() }
        _ = await owner.service.step(toHolder: holder.id)
        await work(holder)
        #expect(holder.service.hasVoidCopy(of: Self.id))
        if newHolder == nil {
            owner.service.store.commitWithoutWaiting([.remove(Self.id, chunkCount: 0, recipientCount: 2)])
        }
        await work(owner)
        cluster.clock.advance(by: .seconds(1))
        await work(holder)
        let expected = (0...2).map { $0 == newHolder ? 1 : 0 }
        #expect(held == expected && holder.disk.contents.pieces.count == expected[2])
    }

    @Test("a void copy does not double a message that its successor's holder takes over")
    func takenOverElsewhere() async throws {
        try await voidTerm()
        await owner.service.stepMembers()
        while await owner.service.step(toHolder: nodes[1].id) {}
        await evictOwner(at: [holder, nodes[1]])
        #expect(holds(at: nodes[1]) == [] && holds(at: holder) == nil)
        #expect(!holder.service.hasVoidCopy(of: Self.id))
    }

    @Test("a void copy of an evicted owner waits only a limited time for a member that is down")
    func silentMember() async throws {
        try await voidTerm()
        _ = await owner.service.step(toHolder: holder.id)
        cluster.setAlive(false, member: 1)
        await evictOwner(at: [holder])
        #expect(holds(at: holder) == nil)
        cluster.clock.advance(by: VoidCopies.successorPatience)
        await work(holder)
        #expect(holds(at: holder) == ["take-over"])
    }

    @Test(
        "a void copy becomes held mail if its owner has forgotten the message in a restore, at any clock time",
        arguments: [1, 1 << 46] as [UInt64])
    func restoredOwner(restore: UInt64) async throws {
        try await voidTerm()
        _ = await owner.service.step(toHolder: holder.id)
        let restored = try Node(0, of: cluster, zone: "west", restore: restore)
        await work(holder)
        #expect(holds(at: holder) == ["take-over"] && holds(at: restored) == nil)
    }

    @Test("a restored holder keeps the last copy of an evicted owner's message")
    func restoredHolder() async throws {
        try await acceptAndCopy()
        await evictOwner(at: [try Node(2, of: cluster, zone: "east", disk: holder.disk, restore: 1)])
        #expect(holds(at: holder) == ["take-over"])
    }

    private func restoreHolder(to backup: MemoryQueue = MemoryQueue()) async throws -> Node {
        var copies: [(NodeID, QueueID)] = []
        try CopyService.scanCopies(in: holder.disk) { copies.append(($0, $1)) }
        for (owner, id) in copies {
            try await backup.commit(
                CopyService.changes(keepingCopy: id, of: owner, from: holder.disk, in: backup))
        }
        return try Node(2, of: cluster, zone: "east", disk: backup, restore: 1)
    }

    @Test("a copy that a restore has kept is held if its owner is lost", arguments: [1, 3], [false, true])
    func keptCopy(pieceCount: Int, isInBackup: Bool) async throws {
        _ = try await accept(Array(repeating: [7], count: pieceCount))
        await work(owner)
        let restored = try await restoreHolder(to: isInBackup ? holder.disk : MemoryQueue())
        await evictOwner(at: [restored])
        #expect(holds(at: restored) == ["take-over"])
        #expect(try restored.disk.requiredPiece(Self.id, number: UInt32(pieceCount - 1)) == [7])
    }

    @Test("a copy that a restore has kept is dropped if its owner has finished the message")
    func keptCopyOfFinishedMessage() async throws {
        try await acceptAndCopy()
        let restored = try await restoreHolder()
        #expect(restored.service.hasVoidCopy(of: Self.id))
        owner.service.store.commit(
            [.remove(Self.id, chunkCount: 0, recipientCount: 2)], lane: StoreThreadLane()
        ) { _ in }
        for _ in 0..<3 {
            cluster.clock.advance(by: .seconds(2))
            for node in [owner, restored] { await work(node) }
        }
        #expect(!restored.service.hasVoidCopy(of: Self.id) && holds(at: restored) == nil)
    }

    @Test("a holder may leave when the owner has copied its mail elsewhere")
    func leavingHolder() async throws {
        try await acceptAndCopy()
        await holder.service.refuseCopies()
        #expect(holder.service.leaveObstacle == nil && holder.service.passingObstacle != nil)
        cluster.clock.advance(by: .seconds(2))
        await work(owner)
        await work(holder)
        #expect(holder.service.passingObstacle == nil && held == [0, 1, 0])
    }

    @Test("stored mail is not copied to the only other member while that hands its queue over")
    func lastHolderLeaves() async throws {
        for index in 1...2 { cluster.setAlive(false, member: index) }
        for node in nodes.dropFirst() { owner.service.member(node.id, is: .silent) }
        _ = try await accept()
        cluster.setAlive(true, member: 2)
        await holder.service.refuseCopies()
        await work(owner)
        #expect(held == [0, 0, 0])
        holder.service.acceptCopies()
        cluster.clock.advance(by: .seconds(1))
        await work(owner)
        #expect(held == [0, 0, 1])
    }

    @Test("a holder must not stop while a running owner does not renew its term")
    func stopBesideSilentOwner() async throws {
        try await acceptAndCopy()
        cluster.clock.advance(by: TakeOverTerms.callIntervalLongest + Freshness.tolerance + .seconds(1))
        #expect(holder.service.stopFindings(drained: []).first?.what.contains("has not confirmed") == true)
        for _ in 0..<2 { await work(owner) }
        #expect(holder.service.stopFindings(drained: []).isEmpty)
    }

    @Test("void copies allow a stop only while their owner confirms its mail and has no other holder")
    func stopWithVoidCopies() async throws {
        try await voidTerm()
        _ = await owner.service.step(toHolder: holder.id)
        #expect(holder.service.stopFindings(drained: []).first?.what.contains("has not confirmed") == true)
        let now = cluster.clock.now
        var voids = VoidCopies(confirmedAt: now)
        #expect(!voids.areSpare(now: now))
        voids.canBeReplaced = false
        #expect(voids.areSpare(now: now) && !voids.areSpare(now: now + .seconds(6)))
    }

    @Test("an owner and its holder must not stop together, and a third member does not matter")
    func stopBesideDrainedMember() async throws {
        try await acceptAndCopy()
        for (node, other) in [(owner, holder), (holder, owner)] {
            #expect(node.service.stopFindings(drained: [other.id]).map(\.severity) == [.critical])
            #expect(node.service.stopFindings(drained: [nodes[1].id]).isEmpty)
        }
    }

    @Test("the copies of a dead member prevent a leave and a stop, and become held mail with --keep-queue")
    func leavingWithDeadOwner() async throws {
        try await acceptAndCopy()
        #expect(holder.service.stopFindings(drained: []).isEmpty)
        cluster.setAlive(false, member: 0)
        let problem = holder.service.leaveObstacle
        #expect(problem?.advice?.contains("chappe force-leave node1") == true)
        #expect(holder.service.passingObstacle != nil && holder.service.stopFindings(drained: []).count == 1)
        try await holder.service.holdWaitingCopies()
        #expect(holds(at: holder) == ["take-over"] && holder.service.leaveObstacle == nil)
    }
}
