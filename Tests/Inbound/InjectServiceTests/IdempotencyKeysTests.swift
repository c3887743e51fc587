import ClusterInterface
import HTTPMessages
import MailValues
import Services
import Synchronization
import TestSupport
import Testing

@testable import InjectService

@Suite("Idempotency keys in a cluster", .timeLimit(.minutes(10)))
final class IdempotencyKeysTests: Sendable {
    private static let (queued, later) = (Reply(250, nil, "Ok: queued as ID"), Reply(451, nil, "later"))

    private let cluster = FakeCluster(members: 4)
    private let stores = (0..<4).map { _ in MemoryQueue() }
    private let sentCount = Atomic(0)

    /// Claims end by the cluster's manual clock.
    private func node(_ index: Int, waits: Bool = true) -> IdempotencyKeys {
        let (clock, begun) = (cluster.clock, ContinuousClock.now)
        var timing = IdempotencyKeys.Timing()
        (timing.waitLongest, timing.renewalInterval) = (waits ? .seconds(600) : .zero, .seconds(3600))
        timing.uptime = { begun + .milliseconds(clock.now.milliseconds) }
        let context = ServiceContext(store: stores[index], cluster: cluster[index], events: EventCollector())
        {
            clock.now
        }
        return IdempotencyKeys(context, timing: timing)
    }

    /// `sent`, `replayed`, or the status of the refusal.
    @discardableResult
    private func inject(
        _ key: String = "k", of account: String = "a", at node: IdempotencyKeys, replies: [Reply] = [queued],
        meanwhile: () async -> Void = {}
    ) async -> String {
        do {
            let answer = try await node.once(key, of: account, body: [1], recipientCount: replies.count) {
                sentCount.add(1, ordering: .relaxed)
                await meanwhile()
                return replies
            }
            return answer.isReplayed ? "replayed" : "sent"
        } catch { return "\(error.status)" }
    }

    @Test("requests at all nodes at the same moment are sent once")
    func simultaneous() async {
        let nodes = (0..<4).map { node($0) }
        let outcomes = await withTaskGroup(of: String.self) { group in
            for number in 0..<200 {
                for node in nodes { group.addTask { await self.inject("\(number)", at: node) } }
            }
            return await group.reduce(into: [String: Int]()) { $0[$1, default: 0] += 1 }
        }
        #expect(outcomes == ["sent": 200, "replayed": 600] && sentCount.load(ordering: .relaxed) == 200)
    }

    @Test(
        "a key is known with any one member down before and another after, and after restarts",
        arguments: 1..<4, 1..<4)
    func failures(downBefore: Int, downAfter: Int) async {
        for (down, expected) in [(downBefore, "sent"), (downAfter, "replayed")] {
            let nodes = (0..<4).map { node($0) }
            cluster.setAlive(false, member: down)
            for number in 0..<30 { #expect(await inject("\(number)", at: nodes[0]) == expected) }
            cluster.setAlive(true, member: down)
        }
    }

    @Test("if a node dies within a request, a repeat gets 409 until the claim ends, and is then sent")
    func death() async {
        let nodes = (0..<4).map { node($0, waits: false) }
        await inject(at: nodes[0]) {
            cluster.setAlive(false, member: 0)
            #expect(await inject(at: nodes[1]) == "409")
            cluster.clock.advance(by: IdempotencyKeys.Timing().claimLifetime)
            #expect(await inject(at: nodes[1]) == "sent")
        }
    }

    @Test("each account has its own keys, and a request that queues nothing does not use its key")
    func scope() async {
        let nodes = (0..<4).map { node($0, waits: false) }
        #expect(await inject(at: nodes[0], replies: [Self.later]) == "sent")
        #expect(await inject(at: nodes[1]) == "sent")
        #expect(await inject(of: "b", at: nodes[2]) == "sent")
        #expect(await inject(at: nodes[3]) == "replayed")
    }

    @Test("a key lasts for at least a day, and its record is then deleted")
    func lifetime() async {
        let nodes = (0..<4).map { node($0) }
        await inject(at: nodes[0])
        for expected in [2, 0] {
            cluster.clock.advance(by: .seconds(86_400))
            for node in nodes { await node.keeper.clean() }
            #expect(stores.map(\.contents.notes.count).reduce(0, +) == expected)
            #expect(await inject(at: nodes[0]) == (expected == 0 ? "sent" : "replayed"))
        }
    }

    @Test("the largest record fits a call, and more recipients are refused")
    func limits() async {
        let nodes = (0..<4).map { node($0, waits: false) }
        let long = Reply(550, nil, String(repeating: "ä", count: 500))
        let replies = [Self.queued] + repeatElement(long, count: IdempotencyKeys.recipientsMost - 1)
        #expect(KeyRecord(bodyDigest: [], replies: replies).octets.count < CallLimits.octetsLongest * 9 / 10)
        #expect(await inject(at: nodes[0], replies: replies + [long]) == "413")
        #expect(await inject(at: nodes[0], replies: replies) == "sent")
        #expect(await inject(at: nodes[1], replies: replies) == "replayed")
    }

    @Test("a keeper refuses further claims at its limit, until they end")
    func claims() async {
        let keeper = node(0).keeper
        let calls = (0...UInt64(KeyKeeper.claimsMost)).map {
            KeyCall(action: .claim, key: $0.bigEndianOctets, claimant: 1)
        }
        #expect(await keeper.perform(calls).suffix(2) == [.done, .busy])
        cluster.clock.advance(by: IdempotencyKeys.Timing().claimLifetime)
        await keeper.clean()
        #expect(await keeper.perform([calls.last, nil]) == [.done, .unable])
    }
}
