import Delivery
import MailValues
import Pacing
import QueueEngine
import TestSupport
import Testing

@testable import QueueHandover

@Suite("Mail of a member without a share") struct PassingTests {
    @Test("it is delivered once, by the member that has the connection")
    func passes() async throws {
        var pace = PaceSettings()
        pace.limits["default"] = PaceLimits(connections: 1)
        let world = try LeavingWorldOfNodes(3, pace: pace)
        for node in world.nodes {
            try node.start()
            node.parts.dispatcher.adopt(ShareBook(own: node.id, members: Set(world.nodes.map(\.id))).shares)
        }
        for (index, node) in world.nodes.enumerated() {
            await world.fill(node, index * 60..<index * 60 + 60, due: .zero)
        }
        let unheld = world.accepted.values.count { $0.envelope.hold == nil }
        try await world.until("all delivered") {
            world.delivered.count == unheld && world.nodes.allSatisfy { $0.progress.offered == 0 }
        }
        #expect(world.delivered.values.allSatisfy { $0 == 1 })
        #expect(world.nodes.count { $0.parts.dispatcher.status.counters.connections > 0 } == 1)
        await world.stopAll()
    }
}
