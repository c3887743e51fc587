import ClusterInterface
import QueueEngine
import Synchronization
import TestSupport
import Testing
import Timers

@testable import Agreement

@Suite("The background work beside a member that cannot store")
struct UpkeepTests {
    @Test("a member that has missed a table gets it without a ballot", arguments: [true, false], 0..<3)
    func missedTable(hasEtcd: Bool, sender: Int) async throws {
        let all = try await Assembly(3, etcd: hasEtcd ? FakeEtcd() : nil)
        all.connect(0, 1)
        #expect(await all.take(by: 0) == 0)
        let table = try #require(all[0].latest)
        all.connect(0, 1, 2)
        all.stores[2].fail(12, with: .full)
        for _ in 0..<4 { for member in 0..<3 { await all[member].step() } }
        #expect(all[2].ownRecord?.table != table)
        await all[sender].step()
        for member in 0..<3 {
            #expect(all[member].ownRecord?.table == table)
            #expect(all[member].ownRecord?.promised == table.stamp.ballot)
        }
    }

    @Test("sending a missed table makes no rival wait, and tells the member that it is decided")
    func noRival() async throws {
        let all = try await Assembly(3)
        let isShown = Mutex<[Bool]>([])
        all.connect(0, 1)
        #expect(await all.take(by: 0) == 0)
        all.connect(0, 1, 2)
        all.cluster[2].answer(Agreement.call) { octets, _ async throws(CallFailure) in
            guard let request = VoterRequest(octets: octets) else { throw CallFailure("no answer") }
            switch request {
            case .promise, .store: isShown.withLock { $0.append(all[0].state.withLock { $0.isProposing }) }
            case .look, .decided: break
            }
            return (try? await all[2].answer(request))?.octets ?? []
        }
        await all[0].step()
        #expect(isShown.withLock { $0 } == [false])
        #expect(all[2].known("x").value == [0])
    }

    @Test("the news of a table that a member lacks starts its next step", .timeLimit(.minutes(5)))
    func unknownDecision() async throws {
        let all = try await Assembly(3)
        all.connect(0, 1)
        #expect(await all.take(by: 0) == 0)
        _ = try await all[2].answer(.decided(try #require(all[0].latest).stamp))
        var hasWaited = false
        #expect(await all[2].changes.wait { exchange(&hasWaited, with: true) })
    }

    @Test("a member that has promised a later ballot still causes a vote")
    func abandonedBallot() async throws {
        let all = try await Assembly(3)
        let ballot = Ballot(round: 9, owner: try #require(all[1].ownRecord?.voter))
        _ = try await all[2].answer(.promise(ballot))
        await all[0].step()
        #expect(all[2].ownRecord?.table?.stamp.ballot.round == 10)
    }

    @Test("after failed ballots, a member tries one in each step, and its steps slow down", arguments: 0..<3)
    func failedBallots(member: Int) async throws {
        let all = try await Assembly(4, isFounded: false)
        let ballots = Atomic(0)
        all.cluster[3].answer(Agreement.call) { octets, _ async throws(CallFailure) in
            guard let request = VoterRequest(octets: octets), case .look = request,
                let answer = try? await all[3].answer(request)
            else {
                ballots.add(1, ordering: .relaxed)
                throw CallFailure("no answer")
            }
            return answer.octets
        }
        for _ in 0..<12 { await all[member].step() }
        // The first member begins at once, and the others after three steps.
        let (count, laterSteps) = (ballots.load(ordering: .relaxed), member == 0 ? 11 : 8)
        #expect(count == Agreement.attemptsMost + laterSteps)
        #expect(all[member].interval == .seconds(5))
        try all.start(3)
        // A member that leaves has only two steps, so each must try again.
        all.stores[3].fail(2, with: .full)
        await all[member].handOver()
        #expect(all[0].includesAllMembers)
    }

    @Test("the steps are quick again after a success, or when the members change", arguments: [true, false])
    func recovery(succeeds: Bool) async throws {
        let all = try await Assembly(2, isFounded: false)
        _ = try await all[0].look()
        all.stores[1].fail(Agreement.attemptsMost + 5, with: .full)
        for _ in 0..<6 { await all[0].step() }
        #expect(all[0].state.withLock { $0.failedSteps } == 6)
        if !succeeds { all.connect(0) }
        await all[0].step()
        #expect(all[0].state.withLock { $0.failedSteps } == 0)
    }
}
