import ClusterInterface
import MailValues
import QueueEngine
import Synchronization
import TestSupport
import Testing

@testable import Agreement

@Suite("One of two members ends a term alone")
struct LoneVoidTests {
    enum Owner: CaseIterable { case runs, restarts, isRepaired }

    /// Member 0 is the owner, and member 1 the holder.
    private struct Pair: Sendable {
        let all: Assembly

        /// - Parameter hasNewcomer: Member 2 has joined, and does not vote yet.
        init(hasNewcomer: Bool = false, etcd: FakeEtcd? = nil) async throws {
            all = try await Assembly(hasNewcomer ? 3 : 2, etcd: etcd)
            for index in 0..<2 { try await verdicts(index).step() }
            let first = [all.id(0), all.id(1)]
            _ = try await all[0].decide { $0.voters = $0.voters.filter { first.contains($0.node) } }
        }

        func verdicts(_ index: Int) throws -> TermVerdicts {
            try TermVerdicts(all[index], store: all.stores[index])
        }

        func holderHas(_ term: UInt64, asker: Int, usesEtcd: Bool = false) async throws -> Bool {
            let wish = TermVerdict(term: term, isTakenOver: asker == 1)
            return try await verdicts(asker).decide(wish, about: all.id(1 - asker), usesEtcd: usesEtcd)
        }

        /// Returns whether the owner is told that it is alone.
        func void(_ term: UInt64, usesEtcd: Bool = false) async -> Bool {
            all.connect(0, 2)
            defer { all.connect(0, 1, 2) }
            do { _ = try await holderHas(term, asker: 0, usesEtcd: usesEtcd) } catch {
                return error as? Undecided == .alone
            }
            return false
        }
    }

    @Test("the holder that returns does not get that term, but can get the next", arguments: Owner.allCases)
    func holderReturns(owner: Owner) async throws {
        let pair = try await Pair()
        #expect(await pair.void(5))
        if owner != .runs { try pair.all.start(0, restore: owner == .isRepaired ? 1 : 0) }
        #expect(try await !pair.holderHas(5, asker: 1))
        #expect(try await pair.holderHas(6, asker: 1))
    }

    @Test(
        "an owner may void beside a failed store, but a holder must wait", arguments: [0, 1], [false, true])
    func failedStore(asker: Int, hasNewcomer: Bool) async throws {
        let pair = try await Pair(hasNewcomer: hasNewcomer)
        pair.all.stores[1 - asker].fail(Agreement.attemptsMost, with: .sick(detail: "test"))
        let expected: Undecided = asker == 0 ? .alone : .unstored
        await #expect(throws: expected) { try await pair.holderHas(5, asker: asker) }
        #expect(try await pair.holderHas(5, asker: 1) == (asker == 1))
    }

    @Test("a store that works again before the last attempt takes part in the vote")
    func briefFailure() async throws {
        let pair = try await Pair()
        pair.all.stores[0].fail(Agreement.attemptsMost - 1, with: .sick(detail: "test"))
        #expect(try await pair.holderHas(5, asker: 1))
    }

    @Test("beside a member without a vote, the owner may void alone, and the holder must wait")
    func newcomer() async throws {
        let pair = try await Pair(hasNewcomer: true)
        #expect(await pair.void(5))
        #expect(!pair.all[2].isOneOfTwoDown)
        pair.all.connect(1, 2)
        #expect(pair.all[2].isOneOfTwoDown)
        let silent = [pair.all.cluster[0].ownMember.name]
        await #expect(throws: Undecided.tooFew(silent: silent)) { try await pair.holderHas(5, asker: 1) }
        pair.all.connect(0, 1, 2)
        await pair.all[0].step()
        pair.all.connect(1, 2)
        #expect(!pair.all[2].isOneOfTwoDown)
        #expect(try await !pair.holderHas(5, asker: 1))
    }

    @Test("the owner also voids a term of the new member, if both others are down")
    func newcomerIsHolder() async throws {
        let pair = try await Pair(hasNewcomer: true)
        pair.all.connect(0)
        let wish = TermVerdict(term: 5, isTakenOver: false)
        await #expect(throws: Undecided.alone) {
            try await pair.verdicts(0).decide(wish, about: pair.all.id(2), usesEtcd: false)
        }
    }

    enum Doubt: CaseIterable { case votersChange, etcdHasBallot, ownerIsRestored }

    @Test(
        "beside a new member, the owner voids nothing if others may decide without it",
        arguments: Doubt.allCases)
    func newcomerMayVote(doubt: Doubt) async throws {
        let pair = try await Pair(hasNewcomer: true, etcd: doubt == .etcdHasBallot ? FakeEtcd() : nil)
        let newcomer = try #require(pair.all[2].ownRecord?.voter)
        if doubt == .votersChange {
            _ = try await pair.all[0].decide { table in
                if table.voters.count == 2 { table.formerVoters = table.voters }
                table.voters.insert(newcomer)
            }
        }
        // The owner starts without etcd.
        try pair.all.start(0, restore: doubt == .ownerIsRestored ? 1 : 0)
        #expect(await !pair.void(5))
        #expect(pair.all[0].ownRecord?.ownRegisters.isEmpty == true)
    }

    @Test("a node with a new id does not pass on the voids in its store")
    func newID() async throws {
        let pair = try await Pair()
        #expect(await pair.void(5))
        #expect(try await pair.all[0].answer(.look(having: nil)).ownRegisters.count == 1)
        try pair.all.start(1, on: pair.all.stores[0])
        #expect(try await pair.all[1].answer(.look(having: nil)).ownRegisters.isEmpty)
    }

    @Test(
        "after any decision or the next background step, the void outlasts the owner's eviction",
        arguments: [true, false])
    func eviction(decides: Bool) async throws {
        let pair = try await Pair()
        #expect(await pair.void(5))
        if decides { #expect(await pair.all.take(by: 1) == 1) } else { await pair.all[0].step() }
        pair.all.connect(1)
        pair.all.evict(0)
        #expect(try await !pair.holderHas(5, asker: 1))
    }

    @Test(
        "wherever the void interrupts the holder's vote, exactly one of them gets the term", arguments: 0..<6)
    func duringVote(callsBefore: Int) async throws {
        let pair = try await Pair()
        let calls = Atomic(0)
        let ownerGoesOn = Mutex<Bool?>(nil)
        pair.all.cluster[0].answer(Agreement.call) { octets, caller async throws(CallFailure) in
            if caller.id == pair.all.id(1), calls.add(1, ordering: .relaxed).oldValue == callsBefore {
                let result = await pair.void(5)
                ownerGoesOn.withLock { $0 = result }
            }
            guard let request = VoterRequest(octets: octets),
                let answer = try? await pair.all[0].answer(request)
            else { throw CallFailure("no answer") }
            return answer.octets
        }
        // The holder's calls to itself can fail while the owner is alone.
        let first = try? await pair.holderHas(5, asker: 1)
        let holderHasTerm = try await pair.holderHas(5, asker: 1)
        #expect(first ?? holderHasTerm == holderHasTerm)
        #expect(ownerGoesOn.withLock { $0 } == !holderHasTerm)
    }

    @Test("a take-over that the owner has stored stays")
    func takeOverFirst() async throws {
        let pair = try await Pair()
        #expect(try await pair.holderHas(5, asker: 1))
        #expect(await !pair.void(5))
        #expect(try await pair.holderHas(5, asker: 1))
    }

    @Test("the owner that returns cannot void a term that the holder has taken over alone")
    func ownerReturns() async throws {
        let pair = try await Pair()
        #expect(try await pair.verdicts(1).takeOverAlone(5, from: pair.all.id(0)))
        try pair.all.start(1)
        #expect(try await pair.holderHas(5, asker: 0))
        #expect(try await !pair.holderHas(6, asker: 0))
    }

    @Test("the holder does not take a term over alone if it cannot store that")
    func failedCommit() async throws {
        let pair = try await Pair()
        let holder = try pair.verdicts(1)
        pair.all.stores[1].fail(1, with: .full)
        await #expect(throws: Undecided.notReady) { try await holder.takeOverAlone(5, from: pair.all.id(0)) }
    }

    @Test(
        "the holder does not take a term over alone if it has stored its void", arguments: [4, 5] as [UInt64])
    func voidFirst(term: UInt64) async throws {
        let pair = try await Pair()
        #expect(try await !pair.holderHas(5, asker: 0))
        #expect(try await !pair.verdicts(1).takeOverAlone(term, from: pair.all.id(0)))
        #expect(try await !pair.holderHas(term, asker: 0))
    }

    @Test("the owner voids no term that etcd protects")
    func termWithEtcd() async throws {
        let pair = try await Pair()
        #expect(await pair.void(5, usesEtcd: true))
        #expect(try await pair.holderHas(5, asker: 1))
    }
}
