import AdminProtocol
import ClusterInterface
import QueueEngine
import Synchronization
import TestSupport
import Testing

@testable import Agreement

@Suite("A member with a slow disk")
struct StragglerTests {
    private final class Repeats: Sendable { let count = Atomic(0) }

    /// The member stores each request, but only a repeated one is answered in time.
    private func slowDown(_ member: Int, of all: Assembly) -> Repeats {
        let repeats = Repeats()
        let seen = Mutex<Set<[UInt8]>>([])
        all.cluster[member].answer(Agreement.call) { octets, _ async throws(CallFailure) in
            guard let request = VoterRequest(octets: octets),
                let answer = try? await all[member].answer(request)
            else { throw CallFailure("no answer") }
            switch request {
            case .look, .decided: break
            case .promise, .store:
                if seen.withLock({ $0.insert(octets).inserted }) {
                    throw CallFailure("no answer in time", isTimeout: true)
                }
                repeats.count.add(1, ordering: .relaxed)
            }
            return answer.octets
        }
        return repeats
    }

    @Test(
        "a proposal waits for it only if there is no majority without it", arguments: [true, false],
        [true, false])
    func majority(hasEtcd: Bool, isNeeded: Bool) async throws {
        let all = try await Assembly(3, etcd: hasEtcd ? FakeEtcd() : nil)
        let repeats = slowDown(2, of: all)
        if isNeeded { all.connect(0, 2) }
        #expect(await all.take(by: 0) == 0)
        let count = repeats.count.load(ordering: .relaxed)
        #expect((count > 0) == isNeeded)
    }

    @Test("a member that refuses is not asked again while the proposal waits for a slow one")
    func refusal() async throws {
        let all = try await Assembly(3)
        _ = slowDown(2, of: all)
        let requests = Mutex<[[UInt8]]>([])
        all.cluster[1].answer(Agreement.call) { octets, _ async throws(CallFailure) in
            guard let request = VoterRequest(octets: octets) else { throw CallFailure("no answer") }
            switch request {
            case .look, .decided: return (try? await all[1].answer(request))?.octets ?? []
            case .promise, .store:
                requests.withLock { $0.append(octets) }
                throw CallFailure("the disk is full")
            }
        }
        #expect(await all.take(by: 0) == 0)
        #expect(requests.withLock { !$0.isEmpty && Set($0).count == $0.count })
    }

    @Test("it can win a ballot of its own")
    func ownBallot() async throws {
        let all = try await Assembly(3)
        _ = slowDown(2, of: all)
        #expect(await all.take(by: 2) == 2)
    }

    @Test("a decision includes what it has stored alone, also if its promise is late")
    func ownRegisters() async throws {
        let all = try await Assembly(3)
        _ = try await all[2].changeOwn("own") { $0.set("own", to: [7]) }
        _ = slowDown(2, of: all)
        #expect(await all.take(by: 0) == 0)
        #expect(all[0].known("own").value == [7])
    }

    @Test("it refuses requests while too many wait for its disk, and a repeated request causes no sync")
    func backlog() async throws {
        let all = try await Assembly(3)
        let request = VoterRequest.promise(Ballot(round: 9, owner: try #require(all[0].ownRecord?.voter)))
        all.stores[2].stall()
        let results = await withTaskGroup(of: Bool.self) { group in
            for _ in 0...Agreement.waitingRequestsMost {
                group.addTask { (try? await all[2].answer(request)) != nil }
            }
            let first = await group.next()
            all.stores[2].proceed()
            return await group.reduce(into: [first]) { $0.append($1) }
        }
        #expect(results == [false] + Array(repeating: true, count: Agreement.waitingRequestsMost))
        all.stores[2].fail(1, with: .full)
        #expect(try await all[2].answer(request).promised?.round == 9)
    }

    @Test("a restored member reports that it has no vote")
    func restored() async throws {
        let all = try await Assembly(3)
        try all.start(2, restore: 7)
        all.connect(2)
        for _ in 0..<2 { await all[2].step() }
        all.cluster.clock.advance(by: Agreement.voteTimeUsual)
        #expect(all[2].problems.count == 1)
    }

    @Test("a new member that cannot store gets no vote if each decision would then need it")
    func neededNewcomer() async throws {
        let all = try await Assembly(4)
        let new = all.id(3)
        _ = try await all[0].decide { $0.voters = $0.voters.filter { $0.node != new } }
        all.stores[3].fail(.max, with: .full)
        all.connect(0, 1, 3)
        await all[0].step()
        #expect(!all[0].includesAllMembers)
        #expect(await all.take(by: 1) == 1)
    }

    @Test("it gets a vote, and until then the others report that it has none")
    func newcomer() async throws {
        let all = try await Assembly(4)
        let new = all.id(3)
        _ = try await all[0].decide { $0.voters = $0.voters.filter { $0.node != new } }
        _ = slowDown(3, of: all)
        await all[1].step()
        #expect(all[1].problems.isEmpty)
        all.cluster.clock.advance(by: Agreement.voteTimeUsual)
        #expect(all[1].problems.map(\.what) == ["node4 does not vote yet, so a dead member's mail may wait"])
        await all[0].step()
        #expect(all[1].includesAllMembers && all[1].problems.isEmpty)
    }
}
