package import MailValues

/// Chooses the node for each message of a pool. A nil node is this one.
package struct Spread: Sendable {
    private let nodes: [NodeID?]
    /// The running sum of the shares.
    private let ends: [Double]

    init(_ shares: [(node: NodeID?, share: Double)]) {
        let used = shares.filter { $0.share > 0 }
        var sum = 0.0
        nodes = used.map(\.node)
        ends = used.map {
            sum += $0.share
            return sum
        }
    }

    /// Spreads this node's new mail, so that each node sends its share of the pool's mail.
    ///
    /// Between nodes with a steady load, only the excess moves: if each accepts its share, nothing does.
    init(weights: [(node: NodeID?, share: Double)], loads: [NodeID?: Int]) {
        guard let ownLoad = loads[nil].map(Double.init) else {
            self.init(weights)
            return
        }
        let perWeight = loads.values.reduce(0) { $0 + Double($1) } / weights.reduce(0) { $0 + $1.share }
        let kept = min(ownLoad, perWeight * (weights.first { $0.node == nil }?.share ?? 0))
        let wants = weights.filter { $0.node != nil }.map {
            (node: $0.node, share: max(0, perWeight * $0.share - Double(loads[$0.node] ?? 0)))
        }
        let wanted = wants.reduce(0) { $0 + $1.share }
        let moved = wanted > 0 ? wants.map { ($0.node, (ownLoad - kept) * $0.share / wanted) } : []
        self.init([(nil, kept)] + moved)
    }

    /// The same message always gets the same answer, so its copy can go to that member first.
    package func member(for id: QueueID) -> NodeID? {
        guard let total = ends.last else { return nil }
        var mixer = SplitMix(seed: id.high &* 31 &+ id.low)
        let point = Double(mixer.next() >> 11) * 0x1p-53 * total
        return nodes[min(ends.partitionPoint { $0 > point }, nodes.count - 1)]
    }
}
