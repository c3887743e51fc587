import MailValues
import QueueEngine
import SMTPProtocol
import Synchronization
import TestSupport
import Testing

@testable import QueueCopies

@Suite("Copies in a cluster of two with take-over-after", .timeLimit(.minutes(10)))
struct TwoMemberTests {
    private let id = CopyTests.id
    private let cluster = FakeCluster(members: 2)
    private let nodes: [CopyTests.Node]
    private var owner: CopyTests.Node { nodes[0] }
    private var holder: CopyTests.Node { nodes[1] }

    /// Each member works alone for a while, so both have the message.
    init() async throws {
        nodes = try (0..<2).map { [cluster] in try CopyTests.Node($0, of: cluster, zone: nil) }
        await work(owner)
        let recipient = Recipient(mailbox: Mailbox(localPart: "anna", domain: Domain("example.org")))
        let envelope = Envelope(
            id: id, acceptedAt: cluster.clock.now, reversePath: .null, recipients: [recipient], sizeOctets: 1,
            origin: Envelope.Origin(listener: "mx"))
        owner.service.store.commitWithoutWaiting([.accept(NewMessage(envelope: envelope, content: [[1]]))])
        await work(owner)
        for alone in 0..<2 {
            cluster.setAlive(false, member: 1 - alone)
            await work(nodes[alone], seconds: 15)
            cluster.setAlive(true, member: 1 - alone)
        }
        try #require(holder.disk.envelope(id) != nil && owner.service.store.hasRight(to: id))
    }

    private func work(_ node: CopyTests.Node, seconds: Int = 3) async {
        for _ in 0..<seconds {
            cluster.clock.advance(by: .seconds(1))
            await node.service.stepMembers()
            for other in nodes {
                while await node.service.step(toHolder: other.id) {}
                while await node.service.step(aboutOwner: other.id) {}
            }
        }
    }

    @Test("the owner takes no copy of a message until it has learned of its take-over, and dropped it")
    func takenOver() async throws {
        // With a copy, the owner could take the message back, and then both would drop it.
        await work(holder)
        #expect(!owner.service.hasCopy(of: id))
        await work(owner)
        #expect(try owner.disk.envelope(id) == nil && holder.disk.envelope(id) != nil)
        await work(holder, seconds: 8)
        #expect(owner.service.hasCopy(of: id))
    }

    @Test("a message that the owner has finished alone counts as a possible duplicate")
    func finished() async {
        owner.service.store.commitWithoutWaiting([.remove(id, chunkCount: 0, recipientCount: 1)])
        await work(owner)
        #expect(owner.service.store.state.withLock { $0.possibleDuplicates } == 1)
    }
}
