import HandoverProtocol
import QueueEngine
import QueueStorage
import Testing

@testable import QueueHandover

@Suite("A leave that is cancelled during its final write") struct LateStayTests {
    @Test(
        "the node stays only if the write fails, so that it agrees with its store",
        arguments: [(false, true), (true, false), (true, true)])
    func agrees(_ fails: Bool, reachesDisk: Bool) async throws {
        let world = try LeavingWorldOfNodes(2)
        let node = world.nodes[0]
        let (cancelled, signal) = AsyncStream.makeStream(of: Void.self)
        try node.start(wrap: { store in
            ObservedStore(
                store,
                committing: { changes in
                    guard case .note(let key, _?)? = changes.first, key == Array("leaving/left".utf8) else {
                        return nil
                    }
                    node.stay()
                    signal.finish()
                    if fails, reachesDisk { store.commit(changes, lane: LeavingInbox()) { _ in } }
                    return fails ? .full : nil
                })
        })
        try world.nodes[1].start()
        await world.fill(node, 0..<3)
        node.leave()
        for await _ in cancelled {}
        try await world.until("settled") { node.hasLeft || node.progress.phase == .staying }
        #expect(node.hasLeft == !fails)
        #expect(try LeavingNotes.load(from: node.parts.queue).hasLeft == !fails)
        await world.stopAll()
    }
}
