import TestSupport
import Testing

@testable import Agreement

@Suite("Registers")
struct AgreementTests {
    @Test("of members that ask at the same time, one wins, and all learn of it", arguments: [true, false])
    func rivals(hasEtcd: Bool) async throws {
        for _ in 0..<20 {
            let all = try await Assembly(5, etcd: hasEtcd ? FakeEtcd() : nil)
            let results = await withTaskGroup(of: UInt8?.self) { group in
                for index in 0..<5 { group.addTask { await all.take(by: index) } }
                return await group.reduce(into: [UInt8?]()) { $0.append($1) }
            }
            let winner = try #require(await all.take(by: 0))
            #expect(results.allSatisfy { $0 ?? winner == winner })
            await all[4].step()
            #expect(all[4].known("x") == Register(epoch: 1, value: [winner]))
        }
    }

    @Test("etcd decides without a vote, also for one of two")
    func etcdDecides() async throws {
        let etcd = FakeEtcd()
        let all = try await Assembly(2, etcd: etcd)
        for index in [1, 0] {
            all.connect(index)
            #expect(await all.take(by: index) == 1)
        }
        #expect(all[0].latest?.stamp.ballot.round == 1)
        #expect(etcd.values?["agreement/test"] == all[0].latest?.octets)
    }

    @Test("an etcd that is emptied, restored or silent reverses nothing", arguments: 0..<3)
    func reset(fault: Int) async throws {
        let etcd = FakeEtcd()
        let all = try await Assembly(3, etcd: etcd)
        let snapshot = etcd.values
        all.connect(0, 1)
        #expect(await all.take(by: 0) == 0)
        etcd.values = [[:], snapshot, nil][fault]
        all.connect(2)
        #expect(await all.take(by: 2) == nil)
        all.connect(1, 2)
        #expect(await all.take(by: 2) == 0)
        await all[1].step()
        #expect(all[2].latest?.isInEtcd == (etcd.values != nil))
    }

    @Test("members that disagree about etcd agree on the register", arguments: [0, 2])
    func mixedModes(first: Int) async throws {
        let all = try await Assembly(3, etcd: FakeEtcd())
        try all.start(2, etcd: nil)
        for index in [first, 2 - first] {
            all.connect(index, 1)
            #expect(await all.take(by: index) == UInt8(first))
        }
    }

    @Test("one of two decides only after the other is evicted")
    func twoMembers() async throws {
        let all = try await Assembly(2)
        all.connect(0)
        await #expect(throws: Undecided.alone) { try await all[0].read("x") }
        all.evict(1)
        #expect(await all.take(by: 0) == 0)
    }

    @Test(
        "a wiped or restored member does not vote until the others have added it", arguments: [true, false])
    func lostDisk(isWiped: Bool) async throws {
        let all = try await Assembly(3)
        all.connect(0, 1)
        #expect(await all.take(by: 0) == 0)
        try all.start(1, on: isWiped ? MemoryQueue() : nil, restore: isWiped ? 0 : 7)
        all.connect(1, 2)
        #expect(await all.take(by: 2) == nil)
        all.connect(0, 1, 2)
        await all[0].step()
        all.connect(1, 2)
        #expect(await all.take(by: 2) == 0)
    }

    @Test("the first table needs every member")
    func founding() async throws {
        let all = try await Assembly(3, isFounded: false)
        all.connect(0, 1)
        await all[0].step()
        await #expect(throws: Undecided.notReady) { try await all[0].read("x") }
        all.connect(0, 1, 2)
        await all[0].step()
        #expect(all[2].includesAllMembers)
    }
}
