package import MailValues

/// The addresses that share one pool's mail to a destination, in proportion to their weights.
package final class Rotation: Sendable {
    package let addresses: [IPAddress]
    /// The running sum of the weights.
    private let ends: [UInt64]

    init(_ weighted: [(address: IPAddress, weight: Int)]) {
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
