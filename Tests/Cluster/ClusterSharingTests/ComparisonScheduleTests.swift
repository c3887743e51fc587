import ClusterInterface
import MailValues
import QueueEngine
import Synchronization
import TestSupport
import Testing

@testable import ClusterSharing

@Suite("Comparison of tables")
struct ComparisonScheduleTests {
    private let start = ContinuousClock.now
    private var round: ContinuousClock.Instant { start + .seconds(5) }

    private func members(_ count: Int) -> [NodeID] {
        let cluster = FakeCluster(members: count)
        return (0..<count).map { cluster[$0].ownMember.id }.sorted()
    }

    private func afterFirstRound(own: NodeID, others: [NodeID]) -> ComparisonSchedule {
        var schedule = ComparisonSchedule()
        schedule.adopt(living: others, own: own)
        for member in others {
            #expect(schedule.isDue(member, now: start))
            schedule.compared(with: member, interval: .seconds(5)) { start + $0 }
        }
        schedule.adopt(living: others, own: own)
        return schedule
    }

    @Test(
        "each round asks one neighbour on each side; the second ones wait 150 seconds, and the others an hour",
        arguments: [2, 3, 5, 6, 32])
    func neighbours(count: Int) {
        let all = members(count)
        for (place, own) in all.enumerated() {
            let others = all.filter { $0 != own }
            let schedule = afterFirstRound(own: own, others: others)
            #expect(schedule.next == round)
            for (seconds, reach) in [(5, 1), (149, 1), (150, 2), (3600, 2)] {
                let near = (-reach...reach).map { (step: Int) in all[(place + count + step) % count] }
                let due = others.filter { schedule.isDue($0, now: start + .seconds(seconds)) }
                #expect(due == others.filter { near.contains($0) })
            }
            #expect(others.allSatisfy { schedule.isDue($0, now: start + .seconds(3750)) })
        }
    }

    @Test(
        "new neighbours, returning members and, after a loss, the nearest are asked at once; a failed call is repeated"
    )
    func changes() {
        let all = members(10)
        var schedule = afterFirstRound(own: all[0], others: Array(all[1...]))
        schedule.adopt(living: all[2...].filter { $0 != all[5] }, own: all[0])
        schedule.adopt(living: Array(all[2...]), own: all[0])
        #expect(all[2...].filter { schedule.isDue($0, now: start) } == [all[2], all[3], all[5], all[9]])
        schedule.failed(with: all[5], retryAt: round)
        #expect(!schedule.isDue(all[5], now: start) && schedule.isDue(all[5], now: round))
    }

    @Test("an equal table sends no checksums, and a member of 0.3.0 still gets all of them")
    func equalTables() async throws {
        let cluster = FakeCluster(members: 2)
        let table = ReplicatedTable("t", capacity: 10, cluster: cluster[0], store: MemoryQueue()) {
            cluster.clock.now
        }
        func answerOctets(to request: [UInt8]) async throws -> Int {
            try await cluster[1].call(
                "table/t/checksums", on: cluster[0].ownMember.id, request, timeout: .seconds(600)
            ).count
        }
        table.set([1], for: 7)
        let sum = table.content.withLock { $0.checksums }.reduce(0, &+).bigEndianOctets
        #expect(try await answerOctets(to: sum) == 0)
        #expect(try await answerOctets(to: []) == 2048)
        table.set([2], for: 7)
        #expect(try await answerOctets(to: sum) == 2048)
        withExtendedLifetime(table) {}
    }
}
