package import MailValues
package import Membership
package import QueueEngine
import Synchronization

/// What was ordered of this node while it was in no cluster, and what it took along from a cluster that it left by itself: blocks,
/// verdicts, and what was taken back. It lies in the store beside the cluster's notes, and stays there when the node enters a
/// cluster; a newer order of the cluster about the same subject removes it.
///
/// † Orders that are over stay until their room is needed: a clock that is ahead when the node starts must not end any for good.
package final class LocalOrders: Sendable {
    /// As many as a cluster holds.
    package static let countLongest = OrderBook.countLongest
    /// An order about a member is nothing without its cluster.
    private static let keptKinds: Set<OrderKind> = [.block, .verdict, .revocation]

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
        orders.withLock { $0.values.filter { $0.subject != Self.drainSubject }.map(\.number).max() }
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
        if isDamaged { throw .damaged(detail: "a note of an order to this node") }
        orders.withLock { $0 = loaded }
    }

    /// Keeps an order from now on; what it replaces is gone. Nil once it is on the disk, else why not.
    package func keep(_ order: Order) async -> StoreError? { await keep([order]) }

    /// Keeps a cluster's orders about mail, where none of this node's own is newer. Nil once they are on the disk, else why not.
    package func adopt(_ cluster: [Order]) async -> StoreError? {
        let newer = orders.withLock { own in
            cluster.filter { order in
                Self.keptKinds.contains(order.subject.kind)
                    && own[order.subject].map { $0.number < order.number } ?? true
            }
        }
        return newer.isEmpty ? nil : await keep(newer)
    }

    private func keep(_ kept: [Order]) async -> StoreError? {
        let failure: StoreError? = await withCheckedContinuation { continuation in
            store.commit(
                kept.map { .note(key: Self.key($0.subject), value: OrderFact($0).octets) }, lane: lane
            ) { result in
                switch result {
                case .success: continuation.resume(returning: nil)
                case .failure(let error): continuation.resume(returning: error)
                }
            }
        }
        if failure == nil {
            orders.withLock { orders in for order in kept { orders[order.subject] = order } }
        }
        return failure
    }

    /// Makes room for an order about a subject: if there is none, half of the orders that are over go, those first that ended
    /// first. False: as many are in force as there may be.
    package func reserveSpace(for subject: Order.Subject, now: Timestamp) -> Bool {
        let (hasSpace, gone) = orders.withLock { orders -> (Bool, [Order.Subject]) in
            guard orders[subject] == nil, orders.count >= countMost else { return (true, []) }
            let over = orders.values.filter { $0.isOver(at: now) }
                .sorted { $0.expires ?? now < $1.expires ?? now }.map(\.subject)
            let gone = Array(over.prefix((over.count + 1) / 2))
            for subject in gone { orders[subject] = nil }
            return (orders.count < countMost, gone)
        }
        forget(gone)
        return hasSpace
    }

    // MARK: Draining

    /// The last word on whether this node takes mail. Its number is that of the last order of the cluster that it follows.
    package var drain: Order? { orders.withLock { $0[Self.drainSubject] } }

    private static let drainSubject = Order.Subject(.drain, [])

    /// `number`: of the cluster's order; nil: somebody said it on this node.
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

    /// If the disk refuses that, they are there again after the next start, and older than what replaced them.
    private func forget(_ subjects: [Order.Subject]) {
        guard !subjects.isEmpty else { return }
        store.commit(subjects.map { .note(key: Self.key($0), value: nil) }, lane: lane) { _ in }
    }

    private static func key(_ subject: Order.Subject) -> [UInt8] { prefix + OrderFact.octets(of: subject) }
}
