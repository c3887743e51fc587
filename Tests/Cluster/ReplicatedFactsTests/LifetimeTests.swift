import MailValues
import Testing

@testable import ReplicatedFacts

@Suite("Lifetimes of statements")
struct LifetimeTests {
    private static let kind = FactKind(rawValue: 8)
    private static let table = FactTable([
        FactDescription(
            kind: kind, name: "kept", isUrgent: true, lifetimeLongest: nil,
            bounds: FactBounds(keys: 32, octets: 4096))
    ])!
    private let now = ClockReading(uptime: .start, wall: Timestamp(milliseconds: 0))
    private func id(_ number: UInt8) -> NodeID { NodeID(octets: [UInt8](repeating: number, count: 32))! }

    /// Facts as they would travel, each with its own lifetime.
    private func facts(_ lifetimes: [Int64?]) -> [TravellingFact] {
        let batch = SignedBatch(
            origin: id(1), incarnation: 1, last: UInt64(lifetimes.count), count: lifetimes.count, root: [],
            signature: [])
        return lifetimes.enumerated().map { index, lifetime in
            TravellingFact(
                record: FactRecord(
                    key: FactKey(Self.kind, [UInt8(index)]), counter: UInt64(index) + 1, value: [1],
                    lifetime: lifetime, stamp: now.wall, seal: Seal(batch: batch, path: [])), age: 0)
        }
    }

    private func reader() -> Replica {
        var replica = Replica(node: id(2), incarnation: 1, table: Self.table)
        var changes: [FactChange] = []
        replica.setMembers([id(1)], into: &changes)
        return replica
    }

    @Test(
        "what is said for longer than readers accept is said for as long as they do, and so is its deletion")
    func cut() throws {
        var replica = Replica(node: id(1), incarnation: 1, table: Self.table)
        var changes: [FactChange] = []
        let key = FactKey(Self.kind, [1])
        try replica.say(key, [1], lifetime: .seconds(4000 * 86_400), now: now, into: &changes)
        let said = try #require(replica.unsealed(countLongest: 9)?.records.first)
        #expect(said.lifetime ?? .max <= FactRecord.lifetimeLongest)
        replica.withdraw(key, now: now, into: &changes)
        let deletion = try #require(replica.unsealed(countLongest: 9)?.records.last)
        #expect(deletion.value == nil && deletion.lifetime ?? .max <= FactRecord.lifetimeLongest)
    }

    @Test(
        "a longer one from an older version is believed, and not passed on to members that would refuse the frame"
    )
    func longer() {
        var replica = reader()
        var changes: [FactChange] = []
        let delta = FactDelta(
            origin: id(1), incarnation: 1, from: 0, to: 2, head: facts([nil, nil])[0].record.seal!.batch,
            facts: facts([4000 * 86_400_000, 1000]))
        _ = replica.apply(delta, now: now, into: &changes)
        #expect(replica.statements(by: id(1), now: .start).count == 2)
        let passed = replica.deltas(for: reader().digest(), octets: 1 << 20, turn: 0, now: .start).deltas
        #expect(passed.flatMap(\.facts).map(\.record.lifetime) == [1000])
        #expect(passed.first?.to == 2)
    }

    @Test(
        "one that is out of bounds costs the others of its frame nothing", arguments: [Int64.min, -1, .max])
    func others(lifetime: Int64) {
        var pushed = reader()
        var changes: [FactChange] = []
        let learnt = pushed.apply(pushed: facts([1000, lifetime, 1000]), now: now, into: &changes)
        #expect(learnt.taken == 2 && learnt.overBound == 1)
        var pulled = reader()
        let delta = FactDelta(
            origin: id(1), incarnation: 1, from: 0, to: 3,
            head: facts([nil, nil, nil])[0].record.seal!.batch,
            facts: facts([1000, lifetime, 1000]))
        #expect(pulled.apply(delta, now: now, into: &changes).taken == 2)
        #expect(pulled.log(of: id(1))?.mark == 1, "what was not taken is missing")
    }
}
