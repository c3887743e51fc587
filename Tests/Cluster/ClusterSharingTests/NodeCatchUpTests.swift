import ClusterInterface
import ClusterSharing
import MailValues
import Synchronization
import TestSupport
import Testing
import Timers

@Suite("A node that returns") struct NodeCatchUpTests {
    private final class Node: Sendable {
        static let returnedAt = Timestamp(seconds: 1_000)

        let cluster: FakeCluster
        let catchUp: NodeCatchUp
        private let rounds = Atomic(0)
        private let change = Condition()

        init(allMail: Duration, earlierMail: Duration = .seconds(3600), witnesses: Int = 0) {
            cluster = FakeCluster(members: 2, witnesses: witnesses)
            var times = NodeCatchUp.Times()
            (times.allMail, times.earlierMail) = (allMail, earlierMail)
            catchUp = NodeCatchUp(cluster: cluster[0], times: times) { Self.returnedAt }
            _ = NodeCatchUp(cluster: cluster[1]) { Self.returnedAt }
            catchUp.postponeDelivery.set { work in Task { await work() } }
            catchUp.steps.set { [weak self] in [{ [self] in self?.countRound() }] }
        }

        /// For a message from before the return, and for a new one.
        var mayDeliver: [Bool] {
            [-1, 1].map {
                catchUp.mayDeliver(QueueID(at: Self.returnedAt + .seconds($0), entropyHigh: 0, entropyLow: 0))
            }
        }

        func hasRun(rounds count: Int) async -> Bool {
            await change.wait(atMost: .seconds(600)) { self.rounds.load(ordering: .relaxed) == count }
        }

        func deliversAll() async -> Bool {
            await NodeCatchUp.retry(within: .seconds(600)) { _ in mayDeliver == [true, true] }
        }

        private func countRound() {
            rounds.add(1, ordering: .relaxed)
            change.changed()
        }
    }

    @Test("earlier mail does not wait if a witness confirms that the other member is down")
    func witness() async {
        let node = Node(allMail: .milliseconds(1), witnesses: 1)
        let witness = NodeCatchUp(cluster: node.cluster[2]) { Node.returnedAt }
        defer { withExtendedLifetime(witness) {} }
        node.cluster.setAlive(false, member: 1)
        node.catchUp.begin()
        #expect(await node.hasRun(rounds: 1) && node.mayDeliver == [false, true])
        let run = Task { await node.catchUp.run() }
        #expect(await node.deliversAll())
        node.cluster.setAlive(true, member: 1)
        #expect(await node.hasRun(rounds: 2))
        run.cancel()
        await run.value
    }

    @Test("if a member answers, all mail is delivered after the steps")
    func answered() async {
        let node = Node(allMail: .seconds(3600))
        node.catchUp.begin()
        #expect(await node.hasRun(rounds: 1))
        #expect(node.mayDeliver == [true, true])
    }

    @Test(
        "without an answer, only earlier mail waits, and the steps run again at the first answer",
        arguments: [false, true])
    func alone(isWaitOver: Bool) async {
        let node = Node(
            allMail: .milliseconds(1), earlierMail: isWaitOver ? .milliseconds(10) : .seconds(3600))
        node.cluster.setAlive(false, member: 1)
        node.catchUp.begin()
        #expect(await node.hasRun(rounds: 1))
        #expect(node.mayDeliver == [false, true])
        let run = Task { await node.catchUp.run() }
        if isWaitOver { #expect(await node.deliversAll()) }
        node.cluster.setAlive(true, member: 1)
        #expect(await node.hasRun(rounds: 2))
        #expect(await node.deliversAll())
        run.cancel()
        await run.value
    }

    @Test("earlier mail waits for the end of a long step, and new mail does not")
    func longStep() async {
        let (node, fetched) = (Node(allMail: .milliseconds(1), earlierMail: .seconds(1)), Latch())
        node.catchUp.longStep.set { { await fetched.wait() } }
        let run = Task { await node.catchUp.run() }
        node.catchUp.begin()
        #expect(
            await NodeCatchUp.retry(within: .seconds(600)) { _ in
                node.catchUp.isBehind && !node.catchUp.delaysEarlierMail
            })
        #expect(node.mayDeliver == [false, true])
        fetched.open()
        #expect(await node.deliversAll())
        run.cancel()
        await run.value
    }
}
