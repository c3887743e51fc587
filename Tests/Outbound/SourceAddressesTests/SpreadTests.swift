import MailValues
import Testing

@testable import SourceAddresses

@Suite("The spread of a pool's mail over the nodes")
struct SpreadTests {
    private let members = (UInt8(1)...2).map { NodeID(octets: [UInt8](repeating: $0, count: 32))! }
    private let target = SourceTable.Target(provider: "big")

    private func address(_ number: UInt32) -> IPAddress { .v4(0xC000_0200 + number) }

    private func offer(_ weights: [UInt32: Int], accepted: Int = 0, resting: [String] = []) -> SourceOffer {
        var (offer, pool) = (SourceOffer(), SourceOffer.Pool())
        for (number, weight) in weights { pool.weights[address(number).description] = weight }
        (pool.accepted, pool.resting) = (accepted, resting)
        offer.pools["default"] = pool
        return offer
    }

    /// - Parameter rates: The entries that this node and each member accept in a round.
    private func table(
        _ own: [UInt32: Int], _ offers: [SourceOffer], rates: [Int] = [],
        fallback: SourcePools.Pool.Fallback = .hold
    ) -> SourceTable {
        var (pools, loads) = (SourcePools(), PoolLoads())
        pools.pools["default"] = .init(
            Dictionary(uniqueKeysWithValues: own.map { (address($0), $1) }), fallback: fallback)
        for round in 1...3 {
            loads.add(
                Dictionary(
                    uniqueKeysWithValues: zip([nil] + members, rates.map { offer([:], accepted: $0 * round) })
                ))
        }
        var table = SourceTable(pools)
        _ = table.adopt(MemberSources(Dictionary(uniqueKeysWithValues: zip(members, offers))), loads: loads)
        return table
    }

    /// The percentages of this node and of each member, rounded to five.
    private func shares(_ table: SourceTable) -> [Int] {
        var table = table
        let spread = table.spread(of: 0, to: target)
        let chosen = (UInt64(0)..<20_000).map { spread?.member(for: QueueID(high: 7, low: $0)) }
        return ([nil] + members).map { node in (chosen.count { $0 == node } + 500) / 1_000 * 5 }
    }

    private func listed(_ points: [UInt32: Int]) -> [IPAddress: SourceCondition] {
        points.reduce(into: [:]) { $0[address($1.key), default: .init()].listedPoints = $1.value }
    }

    @Test("the weights hold for the cluster if one node accepts all mail")
    func weights() {
        #expect(shares(table([1: 1], [offer([2: 1, 3: 1]), offer([4: 1])])) == [25, 50, 25])
        #expect(shares(table([:], [offer([2: 3]), offer([4: 1])], rates: [900, 0, 0])) == [0, 75, 25])
    }

    @Test(
        "between nodes with a steady load, only the excess moves",
        arguments: [
            ([300, 300, 300], [100, 0, 0]), ([600, 300, 0], [50, 0, 50]), ([100, 800, 0], [100, 0, 0]),
            ([3, 300, 300], [35, 35, 35]),
        ])
    func excess(rates: [Int], expected: [Int]) {
        #expect(shares(table([1: 1], [offer([2: 1]), offer([3: 1])], rates: rates)) == expected)
    }

    @Test("mail stays if all nodes have the same addresses, and a shared address counts once")
    func shared() {
        #expect(shares(table([1: 1, 2: 1], [offer([1: 1, 2: 1])])) == [100, 0, 0])
        #expect(shares(table([1: 1], [offer([1: 1, 2: 1])])) == [25, 75, 0])
    }

    @Test("no mail moves to a listed address, a closed member or a provider at which the member rests")
    func unusable() {
        var closed = offer([3: 1])
        closed.standing = .closed
        #expect(shares(table([1: 1], [offer([2: 1], resting: ["big"]), closed])) == [100, 0, 0])
        var table = table([1: 1], [offer([2: 1], resting: ["small"]), offer([3: 1])])
        _ = table.adopt(listed([1: 30, 3: 30]))
        #expect(shares(table) == [0, 100, 0])
    }

    @Test("the least bad address of the whole cluster is used, and none while a member has a clean one")
    func leastBad() {
        var table = table([1: 1], [offer([2: 1])], fallback: .leastBad)
        for (points, isOwn) in [([1: 10], false), ([1: 10, 2: 30], true), ([1: 30, 2: 10], false)]
            as [([UInt32: Int], Bool)]
        {
            _ = table.adopt(listed(points))
            let rotation = table.rotation(of: 0, to: target)
            #expect(rotation.addresses.isEmpty != isOwn && (rotation.members == nil) == isOwn)
        }
    }

    @Test("a member that begins to rest changes only that provider")
    func changes() {
        let old = MemberSources([members[0]: offer([2: 1], resting: ["small"])])
        let resting = MemberSources([members[0]: offer([2: 1], accepted: 9, resting: ["small", "big"])])
        #expect(resting.providersChanged(since: old) == ["big"])
        #expect(MemberSources([members[0]: offer([2: 2])]).providersChanged(since: old) == nil)
    }

    @Test("an offer with a malformed address or an absurd weight does no harm")
    func malformed() {
        var wild = offer([2: .max, 3: -5])
        wild.pools["default"]?.weights["nonsense"] = 1
        #expect(
            MemberSources([members[0]: wild]).pools["default"]?[members[0]]?.weights == [
                address(2): 1000, address(3): 1,
            ])
    }
}
