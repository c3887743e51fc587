package import MailValues

/// How much mail each node accepts for each pool. A nil node is this one.
package struct PoolLoads: Sendable, Equatable {
    /// A node with fewer entries in a round has no steady load.
    static let steadyLeast = 10

    private struct Count: Sendable, Equatable {
        var total: Int
        var last = 0
        var beforeLast = 0
    }

    private var counts: [String: [NodeID?: Count]] = [:]

    package init() {}

    /// Ends a round. Nodes without an offer are forgotten.
    package mutating func add(_ offers: [NodeID?: SourceOffer]) {
        let before = exchange(&counts, with: [:])
        for (node, offer) in offers {
            for (name, pool) in offer.pools where pool.accepted > 0 {
                var count = Count(total: pool.accepted)
                if let old = before[name]?[node] {
                    (count.last, count.beforeLast) = (max(0, pool.accepted - old.total), old.last)
                }
                counts[name, default: [:]][node] = count
            }
        }
    }

    /// The entries in a round, for each node with a steady load.
    ///
    /// The smaller of two rounds counts, so that a burst that has ended does not outweigh one that begins.
    func steady(in pool: String) -> [NodeID?: Int] {
        counts[pool, default: [:]].mapValues { min($0.last, $0.beforeLast) }.filter { $1 >= Self.steadyLeast }
    }
}
