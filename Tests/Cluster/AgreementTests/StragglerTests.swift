import AdminProtocol
import ClusterInterface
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
                    all.cluster.clock.advance(by: Agreement.stragglerPatience)
                    throw CallFailure("no answer in time")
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

    @Test("it can win a ballot of its own")
    func ownBallot() async throws {
        let all = try await Assembly(3)
        _ = slowDown(2, of: all)
        #expect(await all.take(by: 2) == 2)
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
