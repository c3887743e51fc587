import ClusterInterface
import MailValues
import Synchronization
import TestSupport
import Testing

@testable import ClusterSharing

@Suite("Broadcasts, catching up and shared files", .timeLimit(.minutes(10)))
struct SharingTests {
    private let cluster = FakeCluster(members: 3)

    private func table(_ member: Int, ahead: Duration = .zero) -> ReplicatedTable {
        ReplicatedTable("t", capacity: 100, cluster: cluster[member], store: MemoryQueue()) { [cluster] in
            cluster.clock.now + ahead
        }
    }

    @Test("records that wait for a slow member arrive in order, in one call")
    func slowMember() async {
        let (arrivals, gate) = (
            AsyncStream.makeStream(of: [[UInt8]].self), AsyncStream.makeStream(of: Void.self)
        )
        cluster[1].answer("b") { batch, _ in
            arrivals.continuation.yield(Broadcast.records(in: batch))
            for await _ in gate.stream {}
            return []
        }
        let broadcast = Broadcast("b", cluster: cluster[0])
        var calls = arrivals.stream.makeAsyncIterator()
        broadcast.send([[1]])
        #expect(await calls.next() == [[1]])
        broadcast.send([[2], []])
        broadcast.send([[3]])
        gate.continuation.finish()
        #expect(await calls.next() == [[2], [], [3]])
        #expect(await broadcast.sendAndWait([[4]]) == ["node3"])
    }

    @Test("a broadcast is repeated only if the member was busy", arguments: [CallFailure.busy, .unreachable])
    func busyMember(failure: CallFailure) async {
        let (cluster, arrivals) = (FakeCluster(members: 2), AsyncStream.makeStream(of: [[UInt8]].self))
        cluster[1].answer("b") { batch, _ throws(CallFailure) in
            Broadcast("b", cluster: cluster[1]).receive { arrivals.continuation.yield($0) }
            arrivals.continuation.yield(Broadcast.records(in: batch))
            throw failure
        }
        let broadcast = Broadcast("b", cluster: cluster[0])
        var calls = arrivals.stream.makeAsyncIterator()
        broadcast.send([[1]])
        #expect(await calls.next() == [[1]])
        broadcast.send([[2]])
        if failure == .busy { #expect(await calls.next() == [[1]]) }
        #expect(await calls.next() == [[2]])
    }

    @Test("a broadcast gives up on a member that stays busy")
    func alwaysBusy() async {
        let calls = Mutex(0)
        cluster[1].answer("b") { _, _ throws(CallFailure) in
            calls.withLock { $0 += 1 }
            throw .busy
        }
        await Broadcast("b", cluster: cluster[0]).call(cluster[1].ownMember.id, with: [], pause: .zero)
        #expect(calls.withLock { $0 } == Broadcast.attemptsMost)
    }

    @Test("a backup goes only to the next living member", arguments: [3, 8, 16])
    func backup(count: Int) async {
        let cluster = FakeCluster(members: count)
        let arrivals = AsyncStream.makeStream(of: (member: Int, record: [UInt8]).self)
        for member in 0..<count {
            Broadcast("b", cluster: cluster[member]).receive {
                for record in $0 { arrivals.continuation.yield((member, record)) }
            }
        }
        cluster.setAlive(false, member: 0)
        let broadcast = Broadcast("b", cluster: cluster[count - 1])
        broadcast.backUp([[1]])
        broadcast.send([[2]])
        var receivers: [[UInt8]: [Int]] = [:]
        for await (member, record) in arrivals.stream {
            receivers[record, default: []].append(member)
            if receivers[[2]]?.count == count - 2 { break }
        }
        #expect(receivers[[1]] == [1])
    }

    @Test("all members fetch the backups of a lost member from its successor", arguments: [true, false])
    func lostMember(hasBackups: Bool) {
        let all = FakeCluster(members: 16)[0].members.map(\.id)
        var (schedule, others) = (ComparisonSchedule(hasBackups: hasBackups), Array(all[1...]))
        let now = ContinuousClock.now
        schedule.adopt(living: others, own: all[0])
        for member in others { schedule.compared(with: member, interval: .seconds(60)) { now + $0 } }
        others.removeAll { $0 == all[7] }
        schedule.adopt(living: others, own: all[0])
        let due = hasBackups ? [1, 8, 15] : [1, 15]
        #expect(others.filter { schedule.isDue($0, now: now) } == due.map { all[$0] })
    }

    @Test(
        "the use of a limit is sent more often as less of it is left",
        arguments: [(48_000, 0), (480, 10), (50, 100), (-1, 100)])
    func limits(rest: Int, pushes: Int) {
        let table = table(0)
        #expect((0..<100).count { _ in table.push(afterUsing: 1, ofLimit: 7, rest: rest) } == pushes)
    }

    @Test("an answer to a request from before an interruption does not end the catch-up")
    func staleAnswer() async {
        let (own, other) = (table(0), table(1))
        let catchUp = TableFetch(own)
        cluster[1].answer("table/t/checksums") { _, _ in
            catchUp.interrupt()
            return []
        }
        #expect(await !catchUp.fetch(waiting: .seconds(3600)))
        other.answerComparisons()
        other.set([1], for: 7)
        #expect(await catchUp.fetch(waiting: .seconds(3600)))
        #expect(own[7]?.value == [1])
    }

    @Test(
        "after outages and with wrong clocks, all members agree and a correction wins",
        arguments: 1...50 as ClosedRange<UInt64>)
    func outages(seed: UInt64) async {
        var state = seed
        func draw(_ count: Int) -> Int {
            state = state &* 6_364_136_223_846_793_005 &+ 1_442_695_040_888_963_407
            return Int(state >> 33) % count
        }
        let tables = (0..<3).map { table($0, ahead: .seconds([0, 60, -86_400, 400 * 86_400][draw(4)])) }
        func catchUp(_ member: Int) async -> Bool {
            await TableFetch(tables[member]).fetch(waiting: .seconds(3600))
        }
        func heal() async {
            for member in 0..<3 { cluster.setAlive(true, member: member) }
            for member in 0..<3 { #expect(await catchUp(member)) }
        }
        var written = Set<UInt64>()
        for step in 0..<UInt8(100) {
            let (member, key) = (draw(3), UInt64(draw(20)) << 54)
            cluster.clock.advance(by: .milliseconds(draw(3)))
            switch draw(4) {
            case 0: cluster.setAlive(draw(2) == 0, member: member)
            case 1: _ = await catchUp(member)
            default:
                tables[member].set([step], for: key)
                written.insert(key)
            }
        }
        await heal()
        for key in written {
            #expect(tables[0][key] != nil && tables.allSatisfy { $0[key] == tables[0][key] })
        }
        for key in written.sorted() { tables[draw(3)].set([255], for: key) }
        await heal()
        #expect(tables.allSatisfy { $0.records.map(\.value) == written.map { _ in [255] } })
    }
}
