import Campaigns
import MailValues
import Membership
import ReplicatedFacts

/// Decides what the operator's orders require of this node. `OrderBook` has verified them before.
struct OrderEffects: Sendable {
    enum Event: Sendable {
        /// The stored orders at the start of a membership, including expired ones.
        case loaded([Order])
        case received(Order)
        /// Whether any member is available to receive this node's queue.
        case receivers(areAvailable: Bool)
        /// The clock was set back, so some of these stored orders may have expired too early.
        case clockWentBack([Order])
        case tick
    }

    enum Action: Sendable, Equatable {
        case evict(NodeID, number: UInt64)
        case drain(Bool, by: Order)
        case leave(Bool, by: Order)
        case updateOperators
        case applyToMail([Order])
        /// Ignore each of these members' reports up to the given version.
        case setRevoked([NodeID: Version])
    }

    private let me: NodeID
    private var hasReceiver = false
    private var pendingLeave: Order?
    private var revocations: [NodeID: (order: Order, covered: Version)] = [:]
    private var revoked: [NodeID: Version] = [:]

    init(me: NodeID) { self.me = me }

    /// - Parameter admission: The number of this node's admission. Older orders to drain or leave belong to an
    ///   earlier membership.
    mutating func handle(_ event: Event, admission: UInt64, now: Timestamp) -> [Action] {
        switch event {
        case .loaded(let orders):
            var actions = [Self.applyAll(orders)]
            for order in orders where !order.isLifted && !order.isOver(at: now) {
                if order.subject.kind == .revocation { note(revocation: order) }
                actions += drainOrLeave(order, admission, now)
            }
            return actions + updateRevoked(now)
        case .received(let order): return receive(order, admission, now)
        case .receivers(let areAvailable):
            hasReceiver = areAvailable
            return beginLeaving()
        case .clockWentBack(let orders): return [Self.applyAll(orders)]
        case .tick: return updateRevoked(now)
        }
    }

    private mutating func receive(_ order: Order, _ admission: UInt64, _ now: Timestamp) -> [Action] {
        switch order.subject.kind {
        case .eviction:
            guard let node = NodeID(octets: order.subject.octets), !order.isOver(at: now) else { return [] }
            return [.evict(node, number: order.number)]
        case .drain, .leave: return drainOrLeave(order, admission, now)
        case .operatorKey: return [.updateOperators]
        case .revocation:
            note(revocation: order)
            return [.applyToMail([order])] + updateRevoked(now)
        default: return [.applyToMail([order])]
        }
    }

    /// Includes expired orders, because they still replace local orders from before this cluster.
    private static func applyAll(_ orders: [Order]) -> Action {
        .applyToMail(orders.filter { ![.eviction, .drain, .leave].contains($0.subject.kind) })
    }

    private mutating func drainOrLeave(_ order: Order, _ admission: UInt64, _ now: Timestamp) -> [Action] {
        guard order.subject.octets == me.octets, order.number > admission else { return [] }
        let isOn = !order.isLifted && !order.isOver(at: now)
        switch order.subject.kind {
        case .drain: return [.drain(isOn, by: order)]
        case .leave:
            pendingLeave = isOn ? order : nil
            return isOn ? beginLeaving() : [.leave(false, by: order)]
        default: return []
        }
    }

    /// Waits for a receiver: a node that has just started sees none, and would close its listeners for nothing.
    private mutating func beginLeaving() -> [Action] {
        guard hasReceiver, let order = pendingLeave else { return [] }
        pendingLeave = nil
        return [.leave(true, by: order)]
    }

    private mutating func note(revocation order: Order) {
        guard let revocation = Revocation(subject: order.subject.octets, order.payload),
            case .origin(let node) = revocation.subject
        else { return }
        let covered = revocation.covered[node] ?? Version(incarnation: 0, counter: 0)
        revocations[node] = order.isLifted ? nil : (order, covered)
    }

    /// Until a revocation expires, all reports of the member are ignored; afterwards, those that it covered.
    private mutating func updateRevoked(_ now: Timestamp) -> [Action] {
        let before = revoked
        revoked = revocations.mapValues {
            $0.order.isOver(at: now) ? $0.covered : Version(incarnation: .max, counter: .max)
        }
        return revoked == before ? [] : [.setRevoked(revoked)]
    }
}
