import AdminProtocol
import Agreement
import ClusterInterface
import HandoverProtocol
import MailValues
import QueueEngine
import QueueStorage
import SMTPProtocol
import Synchronization
import Telemetry
import TestSupport
import Testing
import Timers

@testable import QueueCopies

@Suite("Copies on a second member", .timeLimit(.minutes(10)))
struct CopyTests {
    final class Node: CopyHost {
        let disk: MemoryQueue
        let service: CopyService
        let id: NodeID
        let verdicts: TermVerdicts
        let patience = Mutex<Duration?>(.seconds(5))
        let wanted = Mutex(CopyPolicy.prefer)
        let received = Mutex<Set<QueueID>>([])
        /// If it is set, the next vote runs it, and ends only when it is cancelled.
        let duringEndlessVote = Mutex<(@Sendable () -> Void)?>(nil)

        init(
            _ index: Int, of cluster: FakeCluster, zone: String?, disk: MemoryQueue = MemoryQueue(),
            restore: UInt64 = 0
        ) throws {
            self.disk = disk
            let clock: @Sendable () -> Timestamp = { cluster.clock.now }
            var context = CopyContext(
                store: disk, cluster: cluster[index], coding: StoredEnvelopeCoding(),
                events: EventCollector(),
                uptime: clock, clock: clock)
            (context.zone, context.restore) = (zone, restore)
            context.origin = UptimeOrigin(boot: "test", at: Timestamp(milliseconds: 0))
            let agreement = try Agreement(
                store: disk, cluster: cluster[index], .init(uptime: clock, clock: clock))
            verdicts = try TermVerdicts(agreement, store: disk)
            (service, id) = (CopyService(context), cluster[index].ownMember.id)
            try service.load()
            service.attach(self)
        }

        var isConfirmed: Bool { true }
        var isScheduled: Bool { true }
        var storedMessages: Int { 0 }
        func newID() -> QueueID { QueueID(high: 2, low: .random(in: 0 ... .max)) }
        func policy(for envelope: Envelope) -> CopyPolicy {
            envelope.drop == nil ? wanted.withLock { $0 } : .local
        }
        func restrict(_ envelope: inout Envelope) {}
        func schedule(_ envelope: Envelope, content: [[UInt8]]) {}
        func relinquish(_ ids: [QueueID]) -> [QueueID] { [] }
        func hold(_ ids: [QueueID], reason: String) {}
        func hasReceived(_ id: QueueID, from node: NodeID) -> Bool { received.withLock { $0.contains(id) } }
        var takeOverTerms: TakeOverTerms { TakeOverTerms(patience: patience.withLock { $0 }) }
        func decide(_ wish: TermVerdict, about other: NodeID, usesEtcd: Bool) async throws(Undecided) -> Bool
        {
            if let event = duringEndlessVote.withLock({ $0.take() }) {
                event()
                await Latch().wait()
                throw .alone
            }
            return try await verdicts.decide(wish, about: other, usesEtcd: usesEtcd)
        }
        func takeOverAlone(_ term: UInt64, from owner: NodeID) async throws(Undecided) -> Bool {
            try await verdicts.takeOverAlone(term, from: owner)
        }
    }

    final class Answer: Sendable {
        let result = Mutex<Result<Void, StoreError>?>(nil)
        var isAccepted: Bool? { result.withLock { $0 }.map { (try? $0.get()) != nil } }
    }

    final class Counts: DeliveryCounts {
        let seen = Mutex((adopted: [UInt8](), confirmed: 0))

        func unconfirmed(octetsMost: Int) -> (octets: [UInt8], round: Int) { ([4, 2], 7) }
        func confirm(through round: Int) { seen.withLock { $0.confirmed = round } }
        func adopt(counts: ArraySlice<UInt8>) { seen.withLock { $0.adopted += counts } }
    }

    static let id = QueueID(high: 1, low: 1)
    let cluster = FakeCluster(members: 3)
    let nodes: [Node]
    var owner: Node { nodes[0] }
    /// The only member in another zone.
    var holder: Node { nodes[2] }

    init() async throws {
        nodes = try zip(0..., ["west", "west", "east"]).map { [cluster] in try Node($0, of: cluster, zone: $1)
        }
        await work(owner)
    }

    func work(_ node: Node) async {
        for _ in 0..<3 {
            await node.service.stepMembers()
            for other in nodes {
                while await node.service.step(toHolder: other.id) {}
                while await node.service.step(aboutOwner: other.id) {}
            }
        }
    }

    func accept(
        _ pieces: [[UInt8]] = [[1, 2, 3]], id: QueueID = Self.id, patience: Duration = .zero,
        slack: Duration = .zero
    ) async throws -> Answer {
        let recipients = ["anna", "bob"].map {
            Recipient(mailbox: Mailbox(localPart: $0, domain: Domain("example.org")))
        }
        var envelope = Envelope(
            id: id, acceptedAt: cluster.clock.now, reversePath: .null, recipients: recipients,
            sizeOctets: pieces.joined().count, origin: Envelope.Origin(listener: "mx"))
        envelope.chunkCount = pieces.count > 1 ? UInt32(pieces.count) : 0
        for number in 0..<envelope.chunkCount {
            try await owner.disk.writeChunk(
                id, number: number, octets: number == 0 ? [] : [pieces[Int(number)]])
        }
        let answer = Answer()
        owner.service.store.commit(
            [.accept(NewMessage(envelope: envelope, content: [pieces[0]], patience: patience, slack: slack))],
            lane: StoreThreadLane()
        ) {
            result in answer.result.withLock { $0 = result }
        }
        return answer
    }

    func killOwner() async {
        cluster.setAlive(false, member: 0)
        cluster.clock.advance(by: .seconds(6))
        await work(holder)
    }

    @Test(
        "the answer waits for a copy in another zone, which has the same content after a take-over",
        arguments: [[3], [CopyCall.batchOctets * 5], [70_000, CallLimits.octetsLongest + 1, 9]])
    func takeOver(sizes: [Int]) async throws {
        let pieces = sizes.map { [UInt8](repeating: UInt8($0 % 251), count: $0) }
        let answer = try await accept(pieces)
        #expect(answer.isAccepted == nil)
        await work(owner)
        #expect(answer.isAccepted == true && nodes.map(\.service.counts.held) == [0, 0, 1])
        await killOwner()
        #expect(
            holder.disk.contents.pieces == [Self.id: pieces] && !owner.service.store.hasRight(to: Self.id))
    }

    @Test("a holder gets the count of a delivery in the call that drops the copy")
    func counts() async throws {
        let (own, held) = (Counts(), Counts())
        (owner.service.store.deliveryCounts, holder.service.store.deliveryCounts) = (own, held)
        _ = try await accept()
        await work(owner)
        #expect(held.seen.withLock { $0.adopted.isEmpty })
        owner.service.store.commitWithoutWaiting([try #require(try owner.disk.envelope(Self.id)).removal])
        await work(owner)
        #expect(holder.service.counts.held == 0 && held.seen.withLock { $0.adopted } == [4, 2])
        #expect(own.seen.withLock { $0.confirmed } == 7)
    }

    @Test(
        "a hold and a finished recipient follow the copy, and the owner keeps only a dropped message at its return"
    )
    func changes() async throws {
        _ = try await accept()
        await work(owner)
        var (envelope, done) = (try #require(try owner.disk.envelope(Self.id)), Recipient.Progress())
        envelope.add(Envelope.Hold(by: "operator", reason: "test", since: cluster.clock.now))
        done.state = .delivered
        owner.service.store.commitWithoutWaiting([.amend(envelope), .progress(Self.id, [(1, done)])])
        await work(owner)
        await killOwner()
        #expect(try holder.disk.envelope(Self.id) == owner.disk.envelope(Self.id))
        cluster.setAlive(true, member: 0)
        await work(owner)
        #expect(owner.disk.contents.envelopes.values.map(\.droppingMember) == ["node3"])
    }

    @Test(
        "if the holder fails, require refuses, and prefer accepts and copies later",
        arguments: [CopyPolicy.prefer, .require])
    func failure(policy: CopyPolicy) async throws {
        owner.wanted.withLock { $0 = policy }
        let answer = try await accept()
        holder.disk.intakeRefusal = .full
        _ = await owner.service.step(toHolder: holder.id)
        #expect(answer.isAccepted == (policy == .prefer))
        await work(owner)
        let count = policy == .prefer ? 1 : 0
        #expect(
            owner.disk.contents.envelopes.count == count && nodes.map(\.service.counts.held) == [0, count, 0])
    }

    @Test("accepted mail counts as without a copy until a working holder has confirmed it")
    func uncopiedCount() async throws {
        _ = try await accept()
        #expect(owner.service.counts.uncopied == 0)
        owner.service.store.state.withLock { $0.handle(.clientReleased, for: Self.id) }
        #expect(owner.service.store.state.withLock { $0.bare.isEmpty && $0.links.allSatisfy(\.isSettled) })
        #expect(owner.service.counts.uncopied == 1 && owner.service.counts.copied == 0)
        await work(owner)
        #expect(owner.service.counts.uncopied == 0 && owner.service.counts.copied == 1)
    }

    @Test("an owner that has not heard of the take-over refuses a copy of its own message")
    func circle() async throws {
        _ = try await accept()
        await work(owner)
        await killOwner()
        cluster.setAlive(true, member: 0)
        cluster.setAlive(false, member: 1)
        await work(holder)
        #expect(try holder.disk.envelope(Self.id) != nil && !owner.service.hasCopy(of: Self.id))
    }

    @Test("a term ends once its void was asked for, even if no verdict came and the holder is back")
    func unheardVerdict() async throws {
        _ = try await accept()
        await work(owner)
        for member in 1...2 { cluster.setAlive(false, member: member) }
        cluster.clock.advance(by: .seconds(3))
        await work(owner)
        #expect(owner.service.store.hasHolder(Self.id, isVoiding: true))
        for member in 1...2 { cluster.setAlive(true, member: member) }
        await work(owner)
        #expect(owner.service.store.hasHolder(Self.id, isVoiding: false) && holder.service.counts.held == 1)
    }

    @Test("an owner ends its vote when it reaches the holder again", arguments: [false, true])
    func holderDuringVote(hasTakenOver: Bool) async throws {
        _ = try await accept()
        await work(owner)
        if hasTakenOver { await killOwner() } else { cluster.clock.advance(by: .seconds(3)) }
        cluster.setAlive(true, member: 0)
        cluster.setAlive(false, member: 2)
        owner.duringEndlessVote.withLock {
            $0 = { [cluster, store = owner.service.store] in
                cluster.setAlive(true, member: 2)
                cluster.clock.advance(by: CopyingStore.requestInterval)
                store.ticks.changed()
            }
        }
        await work(owner)
        #expect(owner.duringEndlessVote.withLock { $0 == nil })
        #expect(owner.service.store.hasHolder(Self.id, isVoiding: false) == !hasTakenOver)
        #expect(
            try nodes.map { try $0.disk.envelope(Self.id) != nil } == [!hasTakenOver, false, hasTakenOver])
    }

    @Test("an idle node that is cut off delivers new mail, and copies it when a member is back")
    func idleAndCutOff() async throws {
        for member in 1...2 {
            cluster.setAlive(false, member: member)
            owner.service.member(nodes[member].id, is: .silent)
        }
        cluster.clock.advance(by: .seconds(60))
        let answer = try await accept()
        await work(owner)
        #expect(answer.isAccepted == true && owner.service.store.hasRight(to: Self.id))
        cluster.setAlive(true, member: 2)
        await work(owner)
        #expect(holder.service.hasCopy(of: Self.id))
    }

    @Test("an operator hears of a holder that lacks a change")
    func flush() async throws {
        _ = try await accept()
        await work(owner)
        cluster.setAlive(false, member: 2)
        owner.service.store.commitWithoutWaiting([.remove(Self.id, chunkCount: 0, recipientCount: 2)])
        _ = await owner.service.step(toHolder: holder.id)
        #expect(await owner.service.flush() == ["node3"])
    }

    @Test("the holder takes over from an owner whose store is sick")
    func sickOwner() async throws {
        _ = try await accept()
        await work(owner)
        owner.disk.deliveryRefusal = .sick(detail: "test")
        for _ in 0..<40 {
            cluster.clock.advance(by: .seconds(1))
            await work(owner)
            await work(holder)
        }
        #expect(try holder.disk.envelope(Self.id) != nil && !owner.service.store.hasRight(to: Self.id))
    }

    @Test(
        "history reaches a member in another zone with its node's name, and a leave adds only what is missing"
    )
    func history() async throws {
        let lines = (1...3).map {
            Event(.delivery, at: cluster.clock.now, message: QueueID(high: 1, low: $0)).encoded()
        }
        let copies = nodes.map { node in
            HistoryCopies(node.service) { before, body in
                for (low, line) in zip(1..., lines).reversed()
                where QueueID(high: 1, low: UInt64(low)) < before {
                    guard line.withUnsafeBytes({ body(QueueID(high: 1, low: UInt64(low)), $0) }) else {
                        return
                    }
                }
            }
        }
        func stored() throws -> [[UInt8]] {
            try (1...3).flatMap { try holder.disk.ledger(QueueID(high: 1, low: $0)).map(\.line) }
        }
        let named = lines.map { Explanation.naming("node1", in: $0) }
        copies[0].adopt(.prefer)
        #expect(copies[0].addition(for: named[0]) == nil)
        copies[0].addition(for: lines[1])?.whenStored()
        await copies[0].sendBacklog()
        #expect(try stored() == [named[1]])
        await copies[0].handOver()
        #expect(try stored() == named)
    }

    @Test("a finished message leaves no record, and a void copy is never taken over")
    func ends() async throws {
        _ = try await accept()
        await work(owner)
        cluster.setAlive(false, member: 2)
        cluster.clock.advance(by: .seconds(3))
        await work(owner)
        #expect(owner.service.store.hasRight(to: Self.id) && nodes[1].service.counts.held == 1)
        owner.service.store.commitWithoutWaiting([.remove(Self.id, chunkCount: 0, recipientCount: 2)])
        await work(owner)
        cluster.setAlive(true, member: 2)
        await killOwner()
        #expect(nodes.allSatisfy { $0.disk.contents.pieces.isEmpty } && !owner.service.hasHolder(Self.id))
    }
}

extension CopyingStore {
    fileprivate func hasHolder(_ id: QueueID, isVoiding: Bool) -> Bool {
        state.withLock { state in state.entries[id].map { state.links[$0.link].term.record.isVoiding } }
            == isVoiding
    }
}
