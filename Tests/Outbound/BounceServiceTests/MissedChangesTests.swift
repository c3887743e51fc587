import AdminProtocol
import Bounces
import ClusterInterface
import MailValues
import Services
import Synchronization
import TestSupport
import Testing

@testable import BounceService

@Suite("A member that lacks a part of the suppression list", .timeLimit(.minutes(10)))
struct MissedChangesTests {
    private let cluster = FakeCluster(members: 3)

    private func node(
        _ index: Int, isNew: Bool = false, isOn: Bool = true, entriesMost: Int = 10_000
    ) async -> BounceService {
        var settings = BounceSettings()
        (settings.suppresses, settings.entriesMost) = (isOn, entriesMost)
        let service = BounceService(
            ServiceContext(store: MemoryQueue(), cluster: cluster[index], events: EventCollector()) {
                [cluster] in
                cluster.clock.now
            })
        service.adopt(settings) { _ in false }
        service.prepare()
        if isNew { service.state.withLock { $0.firstComparison.startedAs = id((index + 1) % 3) } }
        await service.storeWaiting()
        return service
    }

    private func id(_ index: Int) -> NodeID { cluster[index].ownMember.id }

    @discardableResult
    private func order(
        _ reason: Suppression.Reason, _ numbers: ClosedRange<Int> = 0...0, on service: BounceService
    ) async throws -> SuppressionChangeAnswer {
        cluster.clock.advance(by: .seconds(1))
        let change = SuppressionChange(addresses: numbers.map { "u\($0)@to.example" }, reason: "asked")
        return try await service.perform(change, reason, by: "operator:0")
    }

    private func reply(of service: BounceService) -> Reply? {
        let address = Mailbox(localPart: "u0", domain: Domain("to.example"))
        return service.refusal(of: address, sender: .mailbox(address))
    }

    @Test("a new member defers mail until it has the list of a member that is not new")
    func joining() async throws {
        let first = await node(0)
        try await order(.manual, on: first)
        let (second, third) = (await node(1, isNew: true), await node(2, isNew: true))
        #expect(reply(of: second)?.code == 451 && second.problems.count == 1)
        await #expect(throws: CallFailure.noList) { try await second.fetch(from: id(2)) }
        await second.compareFirst(patience: .seconds(3600))
        #expect([first, second, third].map { reply(of: $0)?.code } == [550, 550, 451])
        #expect(second.problems.isEmpty)
    }

    @Test("a new member asks all members of 0.3.0, because each may lack a part of the list")
    func joiningOlder() async throws {
        let older = [await node(0), await node(1)]
        for (index, service) in older.enumerated() {
            let address = try #require(ListAddress("u\(index)@to.example"))
            let entry = Suppression(
                address, .manual, at: cluster.clock.now, expires: nil, note: "", origin: "")
            _ = try await service.list.change([entry], countMost: 100) { new, _ in new }
            cluster[index].answer("suppress.parts") { _, _ async throws(CallFailure) in
                throw CallFailure("unknown")
            }
        }
        let new = await node(2, isNew: true)
        await new.compareFirst(patience: .seconds(3600))
        #expect((older + [new]).map(\.list.count) == [1, 1, 2] && !new.isFetching)
    }

    @Test(
        "the wait ends if the members are down, and at once if they have no list", arguments: [true, false])
    func noSource(areAlive: Bool) async {
        let nodes = [await node(0, isNew: true), await node(1, isOn: false), await node(2, isNew: true)]
        for index in 1...2 { cluster.setAlive(areAlive, member: index) }
        await nodes[0].compareFirst(patience: areAlive ? .seconds(3600) : .milliseconds(1))
        #expect(reply(of: nodes[0]) == nil && nodes[0].problems.isEmpty)
    }

    @Test("a restarted member defers mail only if it has missed much", arguments: [true, false])
    func restart(isFarBehind: Bool) async throws {
        let first = await node(0)
        try await order(.manual, 0...(isFarBehind ? BounceService.FirstComparison.missedMost : 0), on: first)
        let second = await node(1)
        #expect(!second.isFetching)
        try await second.fetch(from: id(0))
        #expect(second.isFetching == isFarBehind)
        await second.compareFirst()
        #expect(reply(of: second) == reply(of: first))
    }

    @Test("a failed comparison is reported without a pause, but a list that is off is no failure")
    func failure() async throws {
        let nodes = [await node(0), await node(1, isOn: false)]
        _ = try await nodes[0].compare(with: id(1))
        await #expect(throws: CallFailure.self) { try await nodes[0].compare(with: id(2)) }
    }

    @Test("a removal also applies to an entry that the node has missed", arguments: [true, false])
    func removal(isReachable: Bool) async throws {
        let first = await node(0)
        try await order(.manual, on: first)
        let (second, third) = (await node(1), await node(2))
        cluster.setAlive(isReachable, member: 0)
        let answer = try await order(.removed, 0...1, on: second)
        #expect(answer.changed == (isReachable ? 1 : 0))
        #expect(answer.unconfirmed == (isReachable ? [] : ["node1"]))
        let unlisted = try #require(ListAddress("u1@to.example"))
        #expect(try (second.list.stamp(of: unlisted) == nil) == isReachable)
        cluster.setAlive(true, member: 0)
        try await second.fetch(from: id(0))
        try await first.fetch(from: id(1))
        #expect([first, second, third].allSatisfy { reply(of: $0) == nil })
    }

    @Test("a member gets more removals than the limit of the list, but adds none for unknown addresses")
    func manyRemovals() async throws {
        let first = await node(0, entriesMost: 2)
        for numbers in [0...1, 2...3] {
            try await order(.manual, numbers, on: first)
            try await order(.removed, numbers, on: first)
        }
        let second = await node(1, entriesMost: 2)
        try await second.fetch(from: id(0))
        await #expect(throws: AdminProblem.self) { try await order(.removed, 4...4, on: second) }
        #expect(first.list.digests == second.list.digests && second.problems.isEmpty)
    }
}
