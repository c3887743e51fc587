package import MailValues

/// All statements that this node believes, each seen to prove itself, and found by their ids.
///
/// It judges as the books do that the node obeys, so that both come to the same from the same statements.
package struct StatementBook: Sendable {
    package private(set) var orders: OrderBook
    package private(set) var admissions: AdmissionBook

    /// Of each order that was asked for its id; to compute it takes a digest.
    private var orderIDs: [Order.Subject: UInt64] = [:]
    private var indexes: [Statement.Kind: StatementIndex] = [:]
    private var stale: Set<Statement.Kind> = Set(Statement.Kind.allCases)

    package init(orders: OrderBook, admissions: AdmissionBook) {
        self.orders = orders
        self.admissions = admissions
        self.admissions.removedOperators = orders.removedOperators
    }

    package enum Taking: Sendable {
        /// It was not known, and changes what holds.
        case taken
        case known
        /// Its signature is invalid, or the book is full.
        case refused
    }

    package mutating func take(_ statement: Statement, now: Timestamp) -> Taking {
        switch statement {
        case .order(let order): take(order, now)
        case .admission(let admission): take(admission)
        }
    }

    private mutating func take(_ order: Order, _ now: Timestamp) -> Taking {
        let taking = orders.take(order, now: now)
        if taking == .refused { return .refused }
        admissions.removedOperators = orders.removedOperators
        _ = orders.takeDropped()
        if orders.held(order.subject) == order {
            orderIDs[order.subject] = nil
            stale.insert(.order)
        }
        if case .ended = taking { return .taken }
        guard case .taken = taking else { return .known }
        if order.subject.kind == .eviction, let node = NodeID(octets: order.subject.octets),
            admissions.evict(node, number: order.number)
        {
            stale.insert(.admission)
        }
        return .taken
    }

    private mutating func take(_ admission: Admission) -> Taking {
        switch admissions.take(admission) {
        case .taken:
            stale.insert(.admission)
            return .taken
        case .known: return .known
        case .refused: return .refused
        }
    }

    // MARK: Finding

    package mutating func sums() -> StatementSums {
        StatementSums(orders: index(.order).sum, admissions: index(.admission).sum)
    }

    /// Orders that are over stand here too, since they still replace what they replaced. So two members hold the same whatever
    /// their clocks show.
    mutating func index(_ kind: Statement.Kind) -> StatementIndex {
        if let index = indexes[kind], !stale.contains(kind) { return index }
        let index =
            kind == .order
            ? indexedOrders() : StatementIndex(admissions.all.map { Self.held(.admission($0)) })
        indexes[kind] = index
        stale.remove(kind)
        return index
    }

    private static func held(_ statement: Statement) -> (id: UInt64, statement: Statement) {
        (statement.id, statement)
    }

    private mutating func indexedOrders() -> StatementIndex {
        var held: [(id: UInt64, statement: Statement)] = []
        var ids: [Order.Subject: UInt64] = [:]
        for order in orders.known {
            let statement = Statement.order(order)
            let id = orderIDs[order.subject] ?? statement.id
            ids[order.subject] = id
            held.append((id, statement))
        }
        orderIDs = ids
        return StatementIndex(held)
    }
}
