import AdminProtocol
import HandoverProtocol
import MailValues
import QueueEngine
import Synchronization
import TestSupport
import Testing

@testable import QueueCopies

/// Whether a dead owner's copies are delivered, held or dropped.
extension CopyTests {
    private func restartHolder() throws -> Node { try Node(2, of: cluster, zone: "east", disk: holder.disk) }

    private func holdAtOwner() throws {
        var envelope = try #require(try owner.disk.envelope(Self.id))
        envelope.add(Envelope.Hold(by: "operator", reason: "test", since: cluster.clock.now))
        owner.service.store.commitWithoutWaiting([.amend(envelope)])
    }

    private func copyWithoutTimedTakeOver() async throws {
        for node in nodes { node.patience.withLock { $0 = nil } }
        cluster.clock.advance(by: .seconds(1))
        try await acceptAndCopy()
    }

    @Test("a holder that restarts after the owner's death delivers its mail", arguments: [false, true])
    func restartedHolder(isPlanned: Bool) async throws {
        try await acceptAndCopy()
        cluster.setAlive(false, member: 0)
        if isPlanned { await holder.service.parkHolder(for: .seconds(120)) }
        let restarted = try restartHolder()
        cluster.clock.advance(by: .seconds(5))
        await work(restarted)
        #expect(holds(at: holder) == [])
    }

    enum Outage: CaseIterable {
        /// The owner reaches the holder only through the member that crashes.
        case crashOfMiddle
        case powerLoss, stopOfAll, ownerDiesBetweenStops, stopsBeforeOwner, crashesBeforeOwner
        case powerLossAfterReturn
    }

    private func stop(member index: Int) async {
        await nodes[index].service.parkHolder(for: .seconds(120))
        await nodes[index].service.parkOwner(for: .seconds(120))
        cluster.setAlive(false, member: index)
    }

    @Test(
        "copies are doubtful only if their owner is known to have outlived all others",
        arguments: Outage.allCases)
    func outage(_ outage: Outage) async throws {
        try await acceptAndCopy()
        for node in nodes { await node.service.stepMembers() }
        switch outage {
        case .powerLoss: break
        case .stopOfAll, .ownerDiesBetweenStops, .stopsBeforeOwner:
            if outage == .stopOfAll { await owner.service.parkHolder(for: .seconds(120)) }
            await stop(member: 2)
            if outage == .ownerDiesBetweenStops { cluster.setAlive(false, member: 0) }
            await stop(member: 1)
            // To a node that has closed its links, the owner looks dead.
            cluster.setAlive(false, member: 0)
            await nodes[1].service.stepMembers()
        case .crashesBeforeOwner, .powerLossAfterReturn, .crashOfMiddle:
            if outage == .crashOfMiddle {
                cluster.putOnDetour(member: 2)
            } else {
                cluster.setAlive(false, member: 2)
            }
            await owner.service.stepMembers()
            cluster.clock.advance(by: LastContact.togetherTime)
            for node in nodes.prefix(2) { await node.service.stepMembers() }
        }
        if outage == .powerLossAfterReturn {
            // Only the owner sees the return in time.
            cluster.setAlive(true, member: 2)
            await owner.service.stepMembers()
            cluster.setAlive(false, member: 2)
            await nodes[1].service.stepMembers()
        }
        for index in 0...2 { cluster.setAlive(index > 0, member: index) }
        let observer = try Node(1, of: cluster, zone: "west", disk: nodes[1].disk)
        let restarted = try restartHolder()
        let isDoubtful = [.stopsBeforeOwner, .crashesBeforeOwner, .crashOfMiddle].contains(outage)
        cluster.clock.advance(by: .seconds(5))
        await work(restarted)
        #expect(restarted.service.doubtfulCopies(of: "node1", releasing: false) == (isDoubtful ? 1 : 0))
        await evictOwner(at: [restarted, observer])
        #expect(holds(at: holder) == (isDoubtful ? ["take-over"] : []))
    }

    @Test(
        "after a partition, a member confirms the copies until the last contact has had time to learn of its return",
        arguments: [false, true])
    func observerAfterPartition(isLate: Bool) async throws {
        try await acceptAndCopy()
        for node in nodes { await node.service.stepMembers() }
        cluster.setAlive(false, member: 0)
        await nodes[1].service.stepMembers()
        for index in 0...1 { cluster.setAlive(index == 0, member: index) }
        await owner.service.stepMembers()
        cluster.clock.advance(by: LastContact.togetherTime)
        for node in [owner, holder] { await node.service.stepMembers() }
        // The holder goes down before the owner tells it of the return.
        cluster.setAlive(true, member: 1)
        await nodes[1].service.stepMembers()
        cluster.clock.advance(by: isLate ? OwnerWatch.returnTime : .seconds(1))
        await nodes[1].service.stepMembers()
        cluster.setAlive(false, member: 0)
        let (observer, restarted) = (
            try Node(1, of: cluster, zone: "west", disk: nodes[1].disk), try restartHolder()
        )
        cluster.clock.advance(by: .seconds(5))
        await work(restarted)
        await evictOwner(at: [restarted, observer])
        #expect(holds(at: holder) == (isLate ? ["take-over"] : []))
    }

    @Test(
        "after a holder's stop, only a member that has reached the owner since then confirms the copies",
        arguments: [false, true])
    func observerAfterStop(isCutOff: Bool) async throws {
        try await acceptAndCopy()
        for node in nodes { await node.service.stepMembers() }
        await holder.service.parkHolder(for: .seconds(120))
        // The owner's next call gets the long promise.
        cluster.clock.advance(by: .seconds(2))
        await work(owner)
        await stop(member: 2)
        if !isCutOff { await nodes[1].service.stepMembers() }
        cluster.setAlive(false, member: 0)
        await nodes[1].service.stepMembers()
        cluster.setAlive(true, member: 2)
        let restarted = try restartHolder()
        cluster.clock.advance(by: .seconds(4))
        await work(restarted)
        #expect(restarted.service.doubtfulCopies(of: "node1", releasing: false) == (isCutOff ? 1 : 0))
    }

    @Test(
        "mail that was finished or held while its holder was down is not delivered", arguments: [true, false])
    func lapse(isFinished: Bool) async throws {
        try await acceptAndCopy()
        cluster.setAlive(false, member: 2)
        try holdAtOwner()
        if isFinished {
            owner.service.store.commitWithoutWaiting([.remove(Self.id, chunkCount: 0, recipientCount: 2)])
        }
        cluster.clock.advance(by: .milliseconds(1))
        _ = await owner.service.step(toHolder: holder.id)
        cluster.setAlive(false, member: 0)
        cluster.setAlive(true, member: 2)
        let restarted = try restartHolder()
        cluster.clock.advance(by: .seconds(5))
        await work(restarted)
        #expect(holds(at: holder) == (isFinished ? nil : ["take-over"]))
        #expect(holder.disk.contents.envelopes.values.map(\.droppingMember) == [isFinished ? "node1" : nil])
    }

    @Test(
        "an owner that may deliver alone must be seen to stop, or else its holder warns and holds",
        arguments: [1, 10])
    func refusedConnection(afterSeconds seconds: Int) async throws {
        try await copyWithoutTimedTakeOver()
        cluster.setAlive(false, member: 0)
        cluster.clock.advance(by: .seconds(seconds))
        holder.service.connectionRefused(by: owner.id)
        await killOwner()
        #expect(holder.service.problems.map(\.alert?.kind) == [seconds == 1 ? nil : .waitingMail])
        await evictOwner(at: [holder])
        #expect(holds(at: holder) == (seconds == 1 ? [] : ["take-over"]))
    }

    @Test("the silence of a parked owner raises no alert until its time is over")
    func rebootingOwner() async throws {
        try await copyWithoutTimedTakeOver()
        await stop(member: 0)
        cluster.setParked(true, member: 0)
        cluster.clock.advance(by: .seconds(60))
        await work(holder)
        #expect(holder.service.problems.map(\.alert?.kind) == [nil])
        #expect(holder.service.doubtfulCopies(of: "node1", releasing: false) == 1)
        cluster.setParked(false, member: 0)
        #expect(holder.service.problems.map(\.alert?.kind) == [.waitingMail])
    }

    @Test("the mail of an owner whose store is sick for long is delivered after its eviction")
    func sickOwnerIsEvicted() async throws {
        try await copyWithoutTimedTakeOver()
        owner.disk.deliveryRefusal = .sick(detail: "test")
        for _ in 0..<60 {
            for node in [owner, holder] { await work(node) }
            cluster.clock.advance(by: .seconds(1))
        }
        await killOwner()
        await evictOwner(at: [holder])
        #expect(holds(at: holder) == [])
    }

    @Test(
        "a release counts for an eviction that follows soon, and lifts no other hold",
        arguments: [false, true])
    func release(isLate: Bool) async throws {
        try await copyWithoutTimedTakeOver()
        try holdAtOwner()
        await work(owner)
        await killOwner()
        #expect(holder.service.doubtfulCopies(of: "node1", releasing: true) == 1)
        if isLate { cluster.clock.advance(by: CopyHolder.releaseTime) }
        await work(holder)
        #expect(holds(at: holder) == nil)
        await evictOwner(at: [holder])
        #expect(holds(at: holder) == (isLate ? ["operator", "take-over"] : ["operator"]))
    }

    @Test("an owner that is cut off names the holder that may have taken its message over")
    func possibleNewOwner() async throws {
        try await acceptAndCopy()
        #expect(owner.service.possibleNewOwner(of: Self.id) == nil)
        for index in 1...2 { cluster.setAlive(false, member: index) }
        cluster.clock.advance(by: .seconds(6))
        await work(owner)
        #expect(owner.service.possibleNewOwner(of: Self.id) == "node3")
    }

    @Test("an owner names a possible new owner before any call has failed", arguments: [false, true])
    func possibleNewOwnerAfterReturn(isRestarted: Bool) async throws {
        try await acceptAndCopy()
        cluster.clock.advance(by: .seconds(6))
        let returned = isRestarted ? try Node(0, of: cluster, zone: "west", disk: owner.disk) : owner
        #expect(returned.service.possibleNewOwner(of: Self.id) == "node3")
        await returned.service.stepMembers()
        while await returned.service.step(toHolder: holder.id) {}
        #expect(returned.service.possibleNewOwner(of: Self.id) == nil)
    }

    @Test("without a take-over by time, a change does not wait for a holder that is down")
    func noWaitWithoutTimedTakeOver() async throws {
        try await copyWithoutTimedTakeOver()
        cluster.setAlive(false, member: 2)
        let restarted = try Node(0, of: cluster, zone: "west", disk: owner.disk)
        restarted.patience.withLock { $0 = nil }
        let begun = restarted.service.context.uptime()
        #expect(restarted.service.unconfirmedLinks(of: nil, since: begun)?.count == 1)
        await restarted.service.stepMembers()
        _ = await restarted.service.step(toHolder: holder.id)
        #expect(restarted.service.unconfirmedLinks(of: nil, since: begun) == [])
        #expect(restarted.service.possibleNewOwner(of: Self.id) == nil)
    }

    @Test("a command needs a new answer of the holder, although its promise still holds")
    func commandNeedsNewAnswer() async throws {
        try await acceptAndCopy()
        cluster.clock.advance(by: .milliseconds(100))
        let (service, begun) = (owner.service, owner.service.context.uptime())
        #expect(service.possibleNewOwner(of: Self.id) == nil)
        #expect(service.unconfirmedLinks(of: [], since: begun) == [])
        _ = await service.step(toHolder: holder.id)
        let link = try #require(service.unconfirmedLinks(of: [Self.id], since: begun)?.first)
        service.store.feed(.commandWaits, link)
        _ = await service.step(toHolder: holder.id)
        #expect(service.unconfirmedLinks(of: nil, since: begun) == [])
    }

    @Test("an owner that learns of a take-over during a deletion names the new owner")
    func takeOverDuringChange() async throws {
        try await acceptAndCopy()
        await killOwner()
        cluster.setAlive(true, member: 0)
        let before = owner.service.losses
        owner.service.store.commitWithoutWaiting([.remove(Self.id, chunkCount: 0, recipientCount: 2)])
        await work(owner)
        #expect(owner.service.possibleNewOwners(of: [Self.id], since: before) == ["node3"])
        #expect(owner.service.possibleNewOwners(of: [Self.id], since: owner.service.losses) == [])
    }

    @Test("status does not count finished mail as waiting for its holder", arguments: [true, false])
    func waitingCount(isFinished: Bool) async throws {
        try await acceptAndCopy()
        for index in 1...2 { cluster.setAlive(false, member: index) }
        if isFinished {
            owner.service.store.commitWithoutWaiting([.remove(Self.id, chunkCount: 0, recipientCount: 2)])
        }
        cluster.clock.advance(by: .seconds(6))
        await work(owner)
        #expect(
            owner.service.problems.contains {
                $0.what == "1 message waits, because node3 may have taken the mail over"
            } == !isFinished)
    }

    @Test("status advises to start a holder only if it is down")
    func waitingAdvice() async throws {
        try await acceptAndCopy()
        for index in 1...2 { cluster.setAlive(false, member: index) }
        cluster.clock.advance(by: .seconds(6))
        await work(owner)
        var advice: String { owner.service.problems.first { $0.what.contains("waits") }?.advice ?? "" }
        #expect(advice.hasPrefix("start that member"))
        cluster.setAlive(true, member: 2)
        #expect(advice.contains("slow or failed disk") && !advice.contains("start"))
    }

    @Test("status warns while mail is refused for lack of a holder")
    func refusalWarning() async throws {
        owner.wanted.withLock { $0 = .require }
        for node in nodes.dropFirst() { owner.service.member(node.id, is: .silent) }
        #expect(try await accept().isAccepted == false)
        #expect(owner.service.problems.map(\.severity) == [.degraded])
        await work(owner)
        #expect(owner.service.problems.isEmpty)
    }

    @Test("the list of a lost node counts before the newer one of its replacement")
    func lostList() {
        let lists = [1, 2].map {
            UncopiedList(
                node: "node1", at: Moment(Timestamp(seconds: Int64($0))), count: $0, messages: [],
                copiesAt: [:], isGone: $0 == 1)
        }
        #expect(CopyService.lastBeforeLoss(lists)?.count == 1)
        #expect(CopyService.lastBeforeLoss([lists[1]])?.count == 2)
    }

    @Test("existing copies are taken over by time once the cluster allows that")
    func newTerms() async throws {
        try await copyWithoutTimedTakeOver()
        for node in nodes { node.patience.withLock { $0 = .seconds(5) } }
        cluster.clock.advance(by: .seconds(2))
        await work(owner)
        await killOwner()
        #expect(holds(at: holder) == [] && !owner.service.store.hasRight(to: Self.id))
    }
}
