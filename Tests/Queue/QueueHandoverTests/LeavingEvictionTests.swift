import Delivery
import HandoverProtocol
import MailValues
import QueueEngine
import QueueStorage
import Testing

@testable import QueueHandover

@Suite("A leave whose only receiver is evicted") struct LeavingEvictionTests {
    @Test("even during the final scan, the node takes its mail back, delivers it and then leaves")
    func deliversItself() async throws {
        let world = try LeavingWorldOfNodes(2)
        let (node, receiver) = (world.nodes[0], world.nodes[1])
        // Only the final scan sees marked messages.
        try node.start(wrap: { store in
            ObservedStore(store, scanned: { if $0.offered != nil { receiver.evict() } })
        })
        try receiver.start()
        await world.fill(node, 0..<5)
        node.leave()
        try await world.until("taken back") {
            node.hasLeft || (node.progress.waitsFor == .lastMember && node.progress.offered == 0)
        }
        #expect(!node.hasLeft && node.progress.possibleDuplicates == 5)
        #expect(try node.holdings().own.count == 5)
        _ = try await node.parts.dispatcher.carryOut(OperationOrder(.retry, by: "test", reason: ""), on: .all)
        try await world.until("left") { node.hasLeft }
        #expect(world.delivered == world.accepted.mapValues { _ in 1 })
        await world.stopAll()
    }

    @Test("after the leave, the node holds its copies when it joins again, and they can be released")
    func joinsAgain() async throws {
        let world = try LeavingWorldOfNodes(2)
        let (node, receiver) = (world.nodes[0], world.nodes[1])
        for each in world.nodes { try each.start() }
        await world.fill(node, 0..<5)
        node.leave()
        try await world.until("left") { node.hasLeft }
        for each in world.nodes { await each.stop() }
        node.stay()
        try await node.withStore { store in
            #expect(await LeavingShell.forgetLeaving(in: store, evicted: [receiver.id]) == nil)
        }
        try node.start()
        receiver.evict()
        try await world.until("taken back") { node.parts.dispatcher.status.messages == 5 }
        #expect(try node.holdings().own.values.count { $0.holds.last?.by == "handover" } == 5)
        let order = OperationOrder(.release, by: "test", reason: "")
        #expect(try await node.parts.dispatcher.carryOut(order, on: .all).changed == 5)
        await world.stopAll()
    }
}
