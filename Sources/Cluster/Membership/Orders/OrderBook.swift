package import MailValues
package import ReplicatedFacts

/// The operator's orders as this node obeys them.
///
/// A verified order stays until it is replaced or expires, even if the member that sent it restarts or
/// leaves. The book is stored, and read again at start.
package struct OrderBook: Sendable {
    package enum Taking: Sendable, Equatable {
        /// Holds from now.
        case taken(Order)
        /// Its time is over, and so is that of the order which it replaces here and which would hold otherwise.
        case ended(Order)
        /// Known, or older than the one that holds.
        case known
        /// Not the operator's, or not of this cluster.
        case refused
    }

    /// Orders kept; one too many is refused, because none may be forgotten.
    package static let countLongest = 16_384

    private let cluster: ClusterID
    private let operatorKey: [UInt8]
    private let countMost: Int
    private var orders: [Order.Subject: Order] = [:]
    /// Keys whose orders count no more.
    package private(set) var removedOperators = RemovedOperators()
    /// Orders of removed keys that went because the removal does not list them.
    private var dropped: [Order] = []
    /// Who says which order now; one that nobody says any more needs a voice.
    private var voices: [Order.Subject: Set<NodeID>] = [:]

    package init(cluster: ClusterID, operatorKey: [UInt8], countMost: Int = Self.countLongest) {
        self.cluster = cluster
        self.operatorKey = operatorKey
        self.countMost = countMost
    }

    /// The order that holds about a subject, lifted ones too: that it was lifted is what it says.
    package func order(_ subject: Order.Subject, now: Timestamp) -> Order? {
        orders[subject].flatMap { isOver($0, now) ? nil : $0 }
    }

    /// The order about a subject, also one that is over.
    func held(_ subject: Order.Subject) -> Order? { orders[subject] }

    package func all(now: Timestamp) -> [Order] { orders.values.filter { !isOver($0, now) } }

    /// Those whose time is over too. † An order that has ended still replaces what it replaced: a member that was away holds the
    /// older one, and would obey it for ever if nobody told it of the newer.
    package var known: some Collection<Order> { orders.values }

    /// The highest number of all; 0: there is none.
    package var newest: UInt64 { orders.values.lazy.map(\.number).max() ?? 0 }

    /// Takes an order from wherever it comes: a fact, the operator at this node, the store.
    ///
    /// - Parameter isVerified: this node has checked the signature before. That check is nearly all of the cost.
    package mutating func take(_ order: Order, isVerified: Bool = false, now: Timestamp) -> Taking {
        guard order.isWithinBounds else { return .refused }
        let held = orders[order.subject]
        if let held {
            guard
                Merge.highest([held, order], number: \.number, octets: { OrderFact($0).octets }) == order,
                held != order
            else { return .known }
        }
        guard isVerified || order.isSigned(by: operatorKey, in: cluster),
            removedOperators.allow(order.signature, root: operatorKey)
        else { return .refused }
        if held == nil, !reserveSpace(for: order, now: now) { return isOver(order, now) ? .known : .refused }
        orders[order.subject] = order
        removedOperators.take(order)
        if order.subject.kind == .operatorKey, order.isLifted { dropUnlisted(by: order) }
        guard isOver(order, now) else { return .taken(order) }
        return held.map { isOver($0, now) } ?? true ? .known : .ended(order)
    }

    private func isOver(_ order: Order, _ now: Timestamp) -> Bool { order.isOver(at: now) }

    /// Of a full book the order goes that ended first; false: that would be the new one, or none has ended.
    ///
    /// † So all members keep the same ones, in whatever order they heard of them. Otherwise they would go on for ever to tell each
    /// other of those that only some have.
    private mutating func reserveSpace(for order: Order, now: Timestamp) -> Bool {
        guard orders.count >= countMost else { return true }
        guard let first = orders.values.lazy.filter({ $0.isOver(at: now) }).min(by: Self.endsFirst),
            !isOver(order, now) || Self.endsFirst(first, order)
        else { return false }
        orders[first.subject] = nil
        voices[first.subject] = nil
        return true
    }

    private static func endsFirst(_ one: Order, _ other: Order) -> Bool {
        guard one.expires == other.expires else {
            return one.expires.map { first in other.expires.map { first < $0 } ?? true } ?? false
        }
        return OrderFact.octets(of: one.subject).lexicographicallyPrecedes(
            OrderFact.octets(of: other.subject))
    }

    /// † Members that never heard of such an order refuse it from now on. Whoever had it would offer it to them for ever.
    private mutating func dropUnlisted(by removal: Order) {
        let unlisted = orders.values.filter {
            $0.subject != removal.subject
                && !removedOperators.allow($0.signature, root: operatorKey, of: removal.subject.octets)
        }
        for order in unlisted {
            orders[order.subject] = nil
            voices[order.subject] = nil
            removedOperators.forget(order.subject)
        }
        dropped += unlisted
    }

    /// Orders that were dropped since this was last asked: where they were obeyed, they are to be taken back.
    package mutating func takeDropped() -> [Order] {
        defer { dropped = [] }
        return dropped
    }

    /// Takes what changed among the facts: the orders that changed something, and who brought what is none.
    package mutating func apply(
        _ changes: [FactChange], now: Timestamp
    ) -> (taken: [Order], refused: [NodeID]) {
        var taken: [Order] = []
        var refused: [NodeID] = []
        for change in changes {
            switch change {
            case .said(let origin, let record, _):
                guard record.key.kind == OrderFact.description.kind, let value = record.value else {
                    continue
                }
                guard let fact = OrderFact(octets: value),
                    OrderFact.subject(record.key.subject) == fact.order.subject
                else {
                    refused.append(origin)
                    continue
                }
                switch take(fact.order, now: now) {
                case .taken(let order), .ended(let order): taken.append(order)
                case .known: break
                case .refused:
                    refused.append(origin)
                    continue
                }
                hear(fact.order, by: origin)
            case .withdrawn(let origin, let key):
                guard key.kind == OrderFact.description.kind, let subject = OrderFact.subject(key.subject)
                else { continue }
                voices[subject]?.remove(origin)
            case .forgotten(let origin):
                for subject in Array(voices.keys) { voices[subject]?.remove(origin) }
            }
        }
        return (taken, refused)
    }

    private mutating func hear(_ order: Order, by origin: NodeID) {
        if orders[order.subject] == order {
            voices[order.subject, default: []].insert(origin)
        } else {
            voices[order.subject]?.remove(origin)  // says an older one
        }
    }

    /// Orders that no node says any more, so that who joins later would not hear them. The lowest of the living
    /// members says them anew.
    package func unspoken(now: Timestamp) -> [Order] {
        orders.values.filter { !isOver($0, now) && (voices[$0.subject] ?? []).isEmpty }
    }
}
