import ClusterInterface
import MailValues
import QueueEngine
import Synchronization
import TestSupport
import Testing

@testable import ClusterSharing

@Suite("Replicated table", .timeLimit(.minutes(10)))
struct ReplicatedTableTests {
    private let cluster = FakeCluster(members: 2)

    private func table(
        _ member: Int, capacity: Int = 10_000, store: any QueueStore = MemoryQueue()
    ) -> ReplicatedTable {
        ReplicatedTable("t", capacity: capacity, cluster: cluster[member], store: store) { [cluster] in
            cluster.clock.now
        }
    }

    private func compare(_ first: ReplicatedTable, _ second: ReplicatedTable) async throws {
        try await first.fetch(from: second.cluster.ownMember.id)
        try await second.fetch(from: first.cluster.ownMember.id)
        #expect(first.content.withLock { $0.checksums } == second.content.withLock { $0.checksums })
    }

    @Test("a write reaches a living member, which stores it")
    func push() async {
        let store = MemoryQueue()
        let (first, second) = (table(0), table(1, store: store))
        let changes = AsyncStream.makeStream(of: [TableRecord].self)
        second.watch { changes.continuation.yield($0) }
        first.set([1], for: 7)
        await first.flush()
        #expect(await changes.stream.first { _ in true }?.map(\.value) == [[1]])
        await second.flush()
        let restarted = table(1, store: store)
        await restarted.load()
        #expect(restarted.records == first.records)
    }

    @Test("a member that was down fetches more than fits into one call")
    func catchUp() async throws {
        let (first, second) = (table(0), table(1))
        let value = [UInt8](repeating: 1, count: ReplicatedTable.valueOctetsLongest)
        let count = CallLimits.octetsLongest / value.count + 2
        for key in 0..<count { first.set(value, for: UInt64(key)) }
        first.set(value + [1], for: .max)
        try await compare(first, second)
        #expect(second.count == count && first[.max] == nil)
    }

    @Test("the later write wins, also after the clock went back, and equal times give one result")
    func conflicts() async throws {
        let (first, second) = (table(0), table(1))
        second.merge([TableRecord(key: 3, value: [9], milliseconds: .max >> 8).octets])
        for key: UInt64 in [1, 2] { first.set([1], for: key) }
        second.set([2], for: 2)
        cluster.clock.advance(by: .seconds(1))
        second.set([], for: 1)
        try await compare(first, second)
        first.set([3], for: 3)
        try await compare(first, second)
        #expect(first[1]?.value == [] && first[2] == second[2] && second[3]?.value == [3])
    }

    @Test("beyond the capacity, all members and their stores keep the newest records")
    func capacity() async throws {
        let store = MemoryQueue()
        let tables = [table(0, capacity: 3, store: store), table(1, capacity: 3)]
        for key in 0..<8 {
            cluster.clock.advance(by: .seconds(1))
            tables[key % 2].set([], for: UInt64(key))
        }
        try await tables[0].fetch(from: cluster[1].ownMember.id)
        await tables[0].flush()
        try await tables[1].fetch(from: cluster[0].ownMember.id)
        await tables[1].flush()
        let restarted = table(0, store: store)
        await restarted.load()
        for each in tables + [restarted] { #expect(each.records.map(\.key).sorted() == [5, 6, 7]) }
    }

    @Test("a failed write is reported, and the next one stores the record")
    func failedWrite() async {
        let store = MemoryQueue()
        let (first, restarted) = (table(0, store: FaultyStore(store, failingCall: 1)), table(1, store: store))
        cluster.setAlive(false, member: 1)
        first.set([1], for: 7)
        #expect(await first.flush() != nil)
        #expect(await first.flush() == nil)
        await restarted.load()
        #expect(restarted[7]?.value == [1])
    }

    @Test("a record in the first stored form opens, and a cut one is reported")
    func storedForm() async throws {
        let key: [UInt8] = [0xBA, 0x78, 0x16, 0xBF, 0x8F, 0x01, 0xCF, 0xEA]
        let octets = key + [0, 0, 0x01, 0xA3, 0x18, 0x5C, 0x50, 0x00, 0x68, 0x69]
        let store = MemoryQueue()
        try await store.commit([
            .note(key: Array("table/t/".utf8) + key, value: octets),
            .note(key: Array("table/t/cut".utf8), value: [UInt8](repeating: 1, count: 15)),
        ])
        let table = table(0, store: store)
        await table.load()
        let record = try #require(table[TableRecord.key(for: "abc")])
        #expect(record.value == Array("hi".utf8) && record.writtenAt == Timestamp(seconds: 1_800_000_000))
        #expect(record.octets == octets && table.count == 1)
        // Members of different versions compare this checksum.
        #expect(record.version.checksum == 0x161_8800_012C_7171)
        #expect(try store.unreadableRecords(countMost: 9).map(\.name) == ["table/t/cut"])
    }
}
