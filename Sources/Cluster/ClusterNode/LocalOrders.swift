package import MailValues
package import Membership
package import QueueEngine
import Synchronization

/// Orders that apply to this node only: given outside a cluster, or kept from a cluster that it has left with
/// its queue.
///
/// They stay when the node joins a cluster, until a newer order about the same subject replaces them. Expired
/// orders stay until their space is needed, so that a clock that is ahead cannot delete them.
package final class LocalOrders: Sendable {
    /// The same limit as in a cluster.
    package static let countLongest = OrderBook.countLongest
    /// Orders about members have no meaning outside their cluster.
    private static let keptKinds: Set<OrderKind> = [.block, .verdict, .revocation, .entry]

    private static let prefix = Array("order/".utf8)

    private let store: any QueueStore
    private let lane: any Lane
    private let countMost: Int
    private let orders = Mutex<[Order.Subject: Order]>([:])

    package init(_ store: any QueueStore, lane: any Lane, countMost: Int = LocalOrders.countLongest) {
        self.store = store
        self.lane = lane
        self.countMost = countMost
    }

    /// The highest number; nil: nothing was ordered.
    package var newest: UInt64? {
        orders.withLock {
            $0.values.lazy.filter { Self.keptKinds.contains($0.subject.kind) }.map(\.number).max()
        }
    }

    package func all(now: Timestamp) -> [Order] {
        orders.withLock { $0.values.filter { !$0.isOver(at: now) } }
    }

    /// Reads what was stored. Waits for the disk.
    package func load() throws(StoreError) {
        var loaded: [Order.Subject: Order] = [:]
        var isDamaged = false
        try store.notes(under: Self.prefix) { _, value in
            guard let order = OrderFact(octets: value)?.order else {
                isDamaged = true
                return false
            }
            loaded[order.subject] = order
            return true
        }
        if isDamaged { throw .damaged(detail: "the record of a local order") }
        orders.withLock { $0 = loaded }
    }

    /// Stores an order in place of any about the same subject. Returns the error, if any.
    package func keep(_ order: Order) async -> StoreError? { await keep([order]) }

    /// Stores a cluster's orders about mail, unless a local one is newer. Returns the error, if any.
    package func adopt(_ cluster: [Order]) async -> StoreError? {
        let newer = orders.withLock { own in
            cluster.filter { order in
                Self.keptKinds.contains(order.subject.kind)
                    && own[order.subject].map { $0.number < order.number } ?? true
            }
        }
        return newer.isEmpty ? nil : await keep(newer)
    }

    /// Stores all of them with one write, or none.
    package func keep(_ kept: [Order]) async -> StoreError? {
        let failure = await store.failure(
            committing: kept.map { .note(key: Self.key($0.subject), value: OrderFact($0).octets) })
        if failure == nil {
            orders.withLock { orders in for order in kept { orders[order.subject] = order } }
        }
        return failure
    }

    /// At the limit, deletes the older half of the expired orders, or as many as needed.
    ///
    /// Returns false if there is still no space.
    package func reserveSpace(for subjects: [Order.Subject], now: Timestamp) -> Bool {
        let (hasSpace, gone) = orders.withLock { orders -> (Bool, [Order.Subject]) in
            let (wanted, added) = (Set(subjects), subjects.count { orders[$0] == nil })
            let excess = orders.count + added - countMost
            guard added > 0, excess > 0 else { return (true, []) }
            let over = orders.values.filter { $0.isOver(at: now) && !wanted.contains($0.subject) }
                .sorted { $0.expires ?? now < $1.expires ?? now }.map(\.subject)
            let gone = Array(over.prefix(max(excess, (over.count + 1) / 2)))
            for subject in gone { orders[subject] = nil }
            return (gone.count >= excess, gone)
        }
        forget(gone)
        return hasSpace
    }

    // MARK: Draining and leaving

    /// The last drain or undrain. It has the number of the last such order from the cluster.
    package var drain: Order? { orders.withLock { $0[Self.drainSubject] } }

    private static let drainSubject = Order.Subject(.drain, [])

    /// - Parameter number: The number of the cluster's order; nil for a local command.
    package func keepDrain(_ isOn: Bool, reason: String, by who: String, number: UInt64?) async -> StoreError?
    {
        let last = drain
        // Nothing to note of a node that was never drained.
        guard isOn || last != nil || number != nil else { return nil }
        let order = Order(
            local: Self.drainSubject, number: number ?? last?.number ?? 0, isLifted: !isOn,
            by: String(who.prefix(100)), reason: String(reason.prefix(100)), payload: [], expires: nil)
        guard let order, order != last else { return nil }
        return await keep(order)
    }

    /// Whether a leave was started, and neither cancelled nor followed by a new membership.
    package var isLeaveStarted: Bool { orders.withLock { $0[Self.leaveSubject]?.isLifted == false } }

    private static let leaveSubject = Order.Subject(.leave, [])

    package func keepLeave(isStarted: Bool) async -> StoreError? {
        guard isStarted != isLeaveStarted,
            let order = Order(
                local: Self.leaveSubject, number: 1, isLifted: !isStarted, by: "", reason: "", payload: [],
                expires: nil)
        else { return nil }
        return await keep(order)
    }

    /// The cluster's orders replace older ones of this node.
    package func replace(by newer: [Order]) {
        let replaced = orders.withLock { orders in
            let subjects = newer.filter { orders[$0.subject].map { $0.number } ?? .max < $0.number }.map(
                \.subject)
            for subject in subjects { orders[subject] = nil }
            return subjects
        }
        forget(replaced)
    }

    /// If the write fails, the orders return after a restart, but the newer ones still take precedence.
    private func forget(_ subjects: [Order.Subject]) {
        guard !subjects.isEmpty else { return }
        store.commit(subjects.map { .note(key: Self.key($0), value: nil) }, lane: lane) { _ in }
    }

    private static func key(_ subject: Order.Subject) -> [UInt8] { prefix + OrderFact.octets(of: subject) }
}
