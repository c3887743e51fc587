package import MailValues

/// The addresses of this node that share one pool's mail to a destination, in proportion to their weights.
package final class Rotation: Sendable {
    package let addresses: [IPAddress]
    /// The running sum of the weights.
    private let ends: [UInt64]
    /// The weight of each node with a usable address; nil is this node. Empty if only this node has one.
    let nodes: [(node: NodeID?, share: Double)]
    /// Whether some member has a usable address that this node lacks, or the reverse.
    let isUneven: Bool
    /// For mail that this node cannot send. Nil if no other member has a usable address.
    package let members: Spread?

    init(
        _ weighted: [(address: IPAddress, weight: Int)], members: [(node: NodeID?, share: Double)] = [],
        isUneven: Bool = false
    ) {
        nodes = members.isEmpty ? [] : [(nil, Double(weighted.reduce(0) { $0 + $1.weight }))] + members
        (self.isUneven, self.members) = (isUneven, members.isEmpty ? nil : Spread(members))
        var sum: UInt64 = 0
        addresses = weighted.map(\.address)
        ends = weighted.map {
            sum += UInt64(max(1, $0.weight))
            return sum
        }
    }

    /// The address for the next message. The rotation must not be empty.
    ///
    /// Steps of the golden ratio spread any run of turns evenly over the weights, and need no state per address.
    package func next(_ turn: inout UInt32) -> IPAddress {
        turn &+= 0x9E37_79B9
        let point = (UInt64(turn) << 32).multipliedFullWidth(by: ends[ends.count - 1]).high
        return addresses[ends.partitionPoint { $0 > point }]
    }
}
