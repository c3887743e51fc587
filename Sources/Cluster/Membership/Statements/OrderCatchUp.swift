import MailValues

/// Decides when a node that was away has the orders that it missed.
struct OrderCatchUp: Sendable {
    /// If no order arrives for so long, the node goes on. A silent or lying member must not stop its mail.
    static let patience = Duration.seconds(2)

    let number: Int
    /// The linked members that have not said yet which orders they have.
    private(set) var unheard: Set<NodeID>
    private var isAnswered = false
    private let began: Uptime
    private var lastChange: (orders: UInt64, at: Uptime)

    /// - Parameter orders: the checksum of this node's orders.
    init(number: Int, members: Set<NodeID>, orders: UInt64, now: Uptime) {
        (self.number, unheard, began, lastChange) = (number, members, now, (orders, now))
    }

    /// After a freeze, old frames wait in the links. They say nothing about the orders that followed them.
    mutating func hear(_ member: NodeID, sentAt time: Uptime) {
        guard time >= began else { return }
        isAnswered = true
        unheard.remove(member)
    }

    mutating func lose(_ member: NodeID) { unheard.remove(member) }

    /// - Parameter isLevel: no member is known to have other orders.
    mutating func isOver(orders: UInt64, isLevel: Bool, now: Uptime) -> Bool {
        if orders != lastChange.orders { lastChange = (orders, now) }
        return isLevel && isAnswered && unheard.isEmpty || now - lastChange.at >= Self.patience
    }
}
