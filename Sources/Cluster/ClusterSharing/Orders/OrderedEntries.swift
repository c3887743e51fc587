package import AdminProtocol
package import ClusterInterface
import MailValues
package import Membership
import Synchronization
import Timers

/// The entries that result from the operator's orders. The caller verifies and stores the orders.
package final class OrderedEntries: Sendable {
    /// In all tables together. The rest of `OrderBook.countLongest` stays free for blocks and evictions.
    package static let countMost = 10_000
    /// A removal expires, so that its space can be used again. The entry does not return then.
    package static let removalSeconds = 3600

    private struct Table {
        var orders: [Order.Subject: Order] = [:]
        var revision: UInt64 = 1
        var expiryNext: Timestamp?
        var watchers: [Wakeup] = []

        mutating func apply(_ order: Order) {
            if let held = orders[order.subject], held.number > order.number || held == order { return }
            orders[order.subject] = order
            revision += 1
            if let expires = order.expires { expiryNext = min(expiryNext ?? expires, expires) }
            for watcher in watchers { watcher.request() }
        }

        mutating func expire(now: Timestamp) {
            guard let next = expiryNext, next <= now else { return }
            orders = orders.filter { !$0.value.isOver(at: now) }
            expiryNext = orders.values.compactMap(\.expires).min()
            revision += 1
        }
    }

    private let clock: @Sendable () -> Timestamp
    private let tables = Mutex<[OrderedTable: Table]>([:])

    init(clock: @escaping @Sendable () -> Timestamp) { self.clock = clock }

    /// Skips orders of other kinds.
    package func apply(_ orders: [Order]) {
        for order in orders {
            guard let table = order.entry?.table else { continue }
            tables.withLock { $0[table, default: Table()].apply(order) }
        }
    }

    /// Throws if the orders of one request are about an invalid entry, or about too many.
    package func check(_ orders: [Order]) throws(AdminProblem) {
        guard orders.allSatisfy({ $0.subject.kind == .entry }) else {
            if orders.count == 1 { return }
            throw AdminProblem(.badRequest, "only orders about entries can share a request")
        }
        var added: Set<Order.Subject> = []
        for order in orders {
            guard let table = order.entry?.table else {
                throw AdminProblem(.badRequest, "the order has an invalid entry or an unknown table")
            }
            if current(table).orders[order.subject] == nil { added.insert(order.subject) }
        }
        let count = OrderedTable.allCases.reduce(0) { $0 + current($1).orders.count }
        guard added.isEmpty || count + added.count <= Self.countMost else {
            throw AdminProblem(
                .refused,
                "there are \(count) entries, with those removed in the last hour, and the limit is \(Self.countMost)",
                advice: "remove entries; their space is free after one hour")
        }
    }

    /// Sorted by text.
    package func rows(in table: OrderedTable) -> [EntryRow] {
        let now = clock()
        return current(table).orders.values.filter { !$0.isLifted }.map { order in
            EntryRow(
                text: String(decoding: order.payload, as: UTF8.self), reason: order.reason, by: order.by,
                // An order's number is its time, unless a clock was ahead.
                addedAt: Moment(min(now, Timestamp(milliseconds: Int64(clamping: order.number)))),
                expires: order.expires.map { Moment($0) }, isLocal: order.signature.allSatisfy { $0 == 0 })
        }.sorted { $0.text < $1.text }
    }

    func wake(_ watcher: Wakeup, for table: OrderedTable) {
        tables.withLock { $0[table, default: Table()].watchers.append(watcher) }
    }

    func revision(of table: OrderedTable) -> UInt64 { current(table).revision }

    private func current(_ table: OrderedTable) -> Table {
        let now = clock()
        return tables.withLock {
            $0[table]?.expire(now: now)
            return $0[table] ?? Table()
        }
    }
}
