import Synchronization
import TestSupport
import Testing

@testable import Agreement

@Suite("Members that want to propose at the same time")
struct RivalTests {
    private final class Waits: Sendable { let count = Atomic(0) }

    /// Member 1 proposes until member 0 has waited this often.
    private func assembly(proposingFor waitCount: Int, _ waits: Waits) async throws -> Assembly {
        let assembly = try await Assembly(3)
        let (rival, ballot) = (assembly[1], assembly[1].ownRecord?.promised)
        rival.state.withLock { $0.isProposing = true }
        try assembly.start(0) {
            #expect(rival.ownRecord?.promised == ballot)
            let count = waits.count.add(1, ordering: .relaxed).newValue
            if count == waitCount { rival.state.withLock { $0.isProposing = false } }
        }
        return assembly
    }

    @Test("a member does not outbid a proposal, unless that never ends", arguments: [3, Int.max])
    func waiting(_ waitCount: Int) async throws {
        let waits = Waits()
        #expect(try await assembly(proposingFor: waitCount, waits).take(by: 0) == 0)
        let count = waits.count.load(ordering: .relaxed)
        // The clock stands still, so the member waits before its turn and again in it.
        #expect(count == min(waitCount, 2 * Agreement.rivalWaitsMost))
    }

    @Test("the wait for a proposal ends after its time")
    func patience() async throws {
        let (assembly, waits) = (try await Assembly(3), Waits())
        assembly[1].state.withLock { $0.isProposing = true }
        try assembly.start(0) {
            waits.count.add(1, ordering: .relaxed)
            assembly.cluster.clock.advance(by: Agreement.rivalPatience / 2)
        }
        #expect(await assembly.take(by: 0) == 0)
        let count = waits.count.load(ordering: .relaxed)
        #expect(count == 2)
    }

    @Test("reading a decided value does not wait for a proposal")
    func reading() async throws {
        let waits = Waits()
        #expect(try await assembly(proposingFor: .max, waits)[0].read("x").epoch == 0)
        let count = waits.count.load(ordering: .relaxed)
        #expect(count == 0)
    }

    @Test("a member shows its proposal only while it runs, also if it fails")
    func showing() async throws {
        let assembly = try await Assembly(3)
        let (tally, now) = (try await assembly[1].look(), assembly.cluster.clock.now)
        let isShown: @Sendable (Tally) async throws -> Bool? = { _ in
            try await assembly[0].look().answers[assembly.id(1)]?.isProposing
        }
        #expect(try await assembly[1].proposing(after: tally, since: now, isShown) == true)
        _ = try? await assembly[1].proposing(after: tally, since: now) { _ -> Int in throw Undecided.contended
        }
        #expect(try await isShown(tally) == false)
    }

    @Test("in its turn, a task looks for rivals again, but does not ask a silent member twice")
    func lateRival() async throws {
        let (assembly, waits) = (try await Assembly(3), Waits())
        let rival = assembly[1]
        try assembly.start(0) {
            waits.count.add(1, ordering: .relaxed)
            rival.state.withLock { $0.isProposing = false }
        }
        assembly.connect(0, 1)
        let earlier = try await assembly[0].look()
        assembly.connect(0, 1, 2)
        rival.state.withLock { $0.isProposing = true }
        let seen = try await assembly[0].proposing(after: earlier, since: assembly.cluster.clock.now) { $0 }
        let count = waits.count.load(ordering: .relaxed)
        #expect(count == 1)
        #expect(seen.voters == earlier.voters)
    }
}
