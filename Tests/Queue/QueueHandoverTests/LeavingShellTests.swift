import Delivery
import HandoverProtocol
import MailValues
import QueueEngine
import QueueStorage
import Synchronization
import TestSupport
import Testing

@testable import QueueHandover

@Suite("A node that leaves", .serialized) struct LeavingShellTests {
    @Test("everything goes to the others, with progress, holds and octets as they were")
    func handsOver() async throws {
        let world = try LeavingWorldOfNodes(3)
        let leavingNode = world.nodes[0]
        for node in world.nodes { try node.start() }
        await world.fill(leavingNode, 0..<300)
        leavingNode.leave()
        try await world.until("left") { leavingNode.progress.phase == .left }
        #expect(leavingNode.progress.handedOver == 300 && leavingNode.progress.messagesLeft == 0)
        #expect(
            leavingNode.progress.receivers.count == 2
                && leavingNode.progress.receivers.allSatisfy { $0.value.taken > 50 })
        let sent = leavingNode.handoverEvents.lines
        #expect(sent.count == 300 && sent.allSatisfy { $0.contains(#""receiver":"#) })
        #expect(world.nodes.dropFirst().flatMap(\.handoverEvents.lines).count == 300)
        #expect(world.nodes.map { $0.scheduledCount.load(ordering: .relaxed) }.reduce(0, +) == 300)
        try world.check(leavingNode: leavingNode)
        await world.stopAll()
    }

    @Test("the receiver stores an adopted message with the holds of its sender and its campaign")
    func holdsAdopted() async throws {
        let world = try LeavingWorldOfNodes(2)
        let holds = ["host:192.0.2.7", "verdict:x"].map {
            Envelope.Hold(by: $0, reason: "spam", since: Timestamp(seconds: 1))
        }
        world.nodes[1].adoptionHolds.withLock { $0 = holds }
        for node in world.nodes { try node.start() }
        await world.fill(world.nodes[0], 0..<5)
        world.nodes[0].leave()
        try await world.until("left") { world.nodes[0].progress.phase == .left }
        #expect(try world.nodes[1].holdings().own.values.count { holds.allSatisfy($0.holds.contains) } == 5)
        await world.stopAll()
    }

    @Test(
        "a node that has left attempts nothing, says so again after a start, and can be made fit for another membership"
    )
    func staysAway() async throws {
        let world = try LeavingWorldOfNodes(2)
        let leavingNode = world.nodes[0]
        for node in world.nodes { try node.start() }
        await world.fill(leavingNode, 0..<40)
        leavingNode.leave()
        try await world.until("left") { leavingNode.saidLeft.load(ordering: .relaxed) == 1 }
        await leavingNode.stop()
        try leavingNode.start()
        try await world.until("said again") { leavingNode.saidLeft.load(ordering: .relaxed) == 2 }
        #expect(leavingNode.progress.phase == .left && leavingNode.parts.dispatcher.status.messages == 0)
        await leavingNode.stop()
        try await leavingNode.withStore { store in
            #expect(await LeavingShell.forgetLeaving(in: store) == nil)
            var count = 0
            try store.scan { _ in
                count += 1
                return true
            }
            #expect(count == 0)
        }
        await world.stopAll()
    }

    @Test("what a member took that is dead for good goes to another, and is counted as perhaps twice")
    func reclaimsFromEvicted() async throws {
        let world = try LeavingWorldOfNodes(3)
        let (leavingNode, dead) = (world.nodes[0], world.nodes[1])
        try leavingNode.start()
        try dead.start()
        await world.fill(leavingNode, 0..<120)
        leavingNode.leave()
        try await world.until("under way") { leavingNode.progress.handedOver >= 40 }
        await dead.stop()
        try world.nodes[2].start()
        // Silent, it keeps what it took, or may have taken: that may be all, for it goes on while it is being stopped.
        try await world.until("given") {
            leavingNode.progress.receivers[world.nodes[2].id]?.taken ?? 0 > 0
                || leavingNode.progress.messagesLeft == 0
        }
        #expect(leavingNode.progress.phase != .left)
        try await world.until("waits") { leavingNode.progress.waitsFor == .silent([dead.id]) }
        dead.evict()
        try await world.until("left") { leavingNode.progress.phase == .left }
        #expect(leavingNode.progress.possibleDuplicates >= 40)
        #expect(try world.nodes[2].holdings().own.count == 120)
        await world.stopAll()
    }

    @Test("a drained member is given nothing while another takes mail, and everything where none does")
    func sparesTheDrained() async throws {
        let world = try LeavingWorldOfNodes(3)
        let (leavingNode, drained, other) = (world.nodes[0], world.nodes[1], world.nodes[2])
        for node in world.nodes { try node.start() }
        await world.fill(leavingNode, 0..<100)
        leavingNode.parts.shell.member(drained.id, is: .drained)
        leavingNode.leave()
        try await world.until("left") { leavingNode.progress.phase == .left }
        #expect(try drained.holdings().own.isEmpty)
        #expect(try other.holdings().own.count == 100)
        other.parts.shell.member(leavingNode.id, is: .left)
        other.parts.shell.member(drained.id, is: .drained)
        other.leave()
        try await world.until("left too") { other.progress.phase == .left }
        #expect(try drained.holdings().own.count == 100)
        await world.stopAll()
    }

    @Test("a node in quarantine is no receiver, until it is out of it")
    func refusesOffers() async throws {
        let world = try LeavingWorldOfNodes(2)
        let (leavingNode, receiver) = (world.nodes[0], world.nodes[1])
        for node in world.nodes { try node.start() }
        await world.fill(leavingNode, 0..<30)
        receiver.parts.shell.takesOffers(false)
        leavingNode.leave()
        try await world.until("refused") { leavingNode.progress.waitsFor == .noSpace }
        #expect(try receiver.holdings().own.isEmpty && leavingNode.progress.messagesLeft == 30)
        receiver.parts.shell.takesOffers(true)
        try await world.until("left") { leavingNode.progress.phase == .left }
        try world.check(leavingNode: leavingNode)
        await world.stopAll()
    }

    @Test("what was offered and not taken is counted, in this life of the leaving node and in the next")
    func countsOffers() async throws {
        let world = try LeavingWorldOfNodes(2)
        let (leavingNode, receiver) = (world.nodes[0], world.nodes[1])
        try leavingNode.start()
        try receiver.start(wrap: { FullStore($0) })
        await world.fill(leavingNode, 0..<40)
        leavingNode.leave()
        try await world.until("offered") {
            leavingNode.progress.offered > 0 && leavingNode.progress.waitsFor == .noSpace
        }
        try await world.until("counted") {
            leavingNode.parts.dispatcher.status.messages + leavingNode.progress.offered == 40
        }
        await receiver.stop()
        await leavingNode.stop()
        leavingNode.stay()
        try leavingNode.start()
        try await world.until("counted again") {
            leavingNode.progress.offered > 0
                && leavingNode.parts.dispatcher.status.messages + leavingNode.progress.offered == 40
        }
        try receiver.start()
        try await world.until("ours again") { leavingNode.progress.offered == 0 }
        #expect(leavingNode.parts.dispatcher.status.messages == 40)
        leavingNode.leave()
        try await world.until("left") { leavingNode.progress.phase == .left }
        #expect(leavingNode.progress.handedOver == 40)
        try world.check(leavingNode: leavingNode)
        await world.stopAll()
    }

    @Test("a message that comes back from an offer gets the holds that it missed")
    func holdsReturned() async throws {
        let world = try LeavingWorldOfNodes(2)
        let (leavingNode, receiver) = (world.nodes[0], world.nodes[1])
        let hold = Envelope.Hold(by: "verdict:x", reason: "spam", since: Timestamp(seconds: 1))
        leavingNode.adoptionHolds.withLock { $0 = [hold] }
        try leavingNode.start()
        try receiver.start(wrap: { FullStore($0) })
        await world.fill(leavingNode, 0..<5)
        leavingNode.leave()
        try await world.until("offered") {
            leavingNode.progress.offered > 0 && leavingNode.progress.waitsFor == .noSpace
        }
        await receiver.stop()
        await leavingNode.stop()
        leavingNode.stay()
        try leavingNode.start()
        try await world.until("counted") { leavingNode.progress.offered > 0 }
        try receiver.start()
        try await world.until("ours again") { leavingNode.progress.offered == 0 }
        #expect(try leavingNode.holdings().own.values.contains { $0.holds.contains(hold) })
        await world.stopAll()
    }

    @Test("marks that nobody can settle any more are taken back, and every message is there")
    func takesBack() async throws {
        let world = try LeavingWorldOfNodes(2)
        let (leavingNode, receiver) = (world.nodes[0], world.nodes[1])
        try leavingNode.start()
        try receiver.start(wrap: { FullStore($0) })
        await world.fill(leavingNode, 0..<40)
        leavingNode.leave()
        try await world.until("offered") { leavingNode.progress.offered > 0 }
        await world.stopAll()
        try await leavingNode.withStore { store in
            #expect(await LeavingShell.takeBackMarks(in: store) == nil)
            var (count, marked) = (0, 0)
            try store.scan { envelope in
                count += 1
                marked += envelope.offered == nil ? 0 : 1
                return true
            }
            #expect(count == 40 && marked == 0)
        }
    }

    @Test("a node that can give to nobody says why")
    func saysWhy() async throws {
        let world = try LeavingWorldOfNodes(2)
        let leavingNode = world.nodes[0]
        try leavingNode.start()
        await world.fill(leavingNode, 0..<20)
        leavingNode.leave()
        try await world.until("alone") { leavingNode.progress.waitsFor == .noMemberReachable }
        try world.nodes[1].start(wrap: { FullStore($0) })
        try await world.until("refused") { leavingNode.progress.waitsFor == .noSpace }
        await world.nodes[1].stop()
        try world.nodes[1].start()
        try await world.until("left") { leavingNode.progress.phase == .left }
        #expect(leavingNode.progress.waitsFor == nil)
        await world.stopAll()
    }
}
