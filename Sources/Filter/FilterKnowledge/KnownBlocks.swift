import MailValues
import Membership
import ReplicatedFacts
import Reputation

/// The nodes' statements and the operator's orders about blocked hosts and accounts.
struct KnownBlocks: Sendable {
    struct Report: Sendable, Equatable {
        var fact: BlockFact
        var stamp: Timestamp
        /// Gossip withdraws an expired report too, but only while the membership lasts.
        var until: Uptime
    }

    /// The limit outside a cluster, equal to a member's limit inside one.
    static let ownReportsMost = BlockFact.description.bounds.keys

    private(set) var reports: [BlockSubject: [NodeID: Report]] = [:]
    private(set) var orders: [BlockSubject: Order] = [:]
    private var lengths = PrefixLengths()

    var subjects: Set<BlockSubject> { Set(reports.keys).union(orders.keys) }

    // MARK: Changing

    mutating func set(_ report: Report, about subject: BlockSubject, by origin: NodeID) {
        enter(subject)
        reports[subject, default: [:]][origin] = report
    }

    mutating func remove(_ subject: BlockSubject, by origin: NodeID) {
        guard reports[subject]?.removeValue(forKey: origin) != nil else { return }
        if reports[subject]?.isEmpty == true { reports[subject] = nil }
        leave(subject)
    }

    mutating func forget(_ origin: NodeID) {
        for subject in Array(reports.keys) { remove(subject, by: origin) }
    }

    /// False: an order with a higher number is known.
    mutating func set(_ order: Order, about subject: BlockSubject) -> Bool {
        if let held = orders[subject], held.number >= order.number { return false }
        enter(subject)
        orders[subject] = order
        return true
    }

    /// Removes expired entries. Returns whether there were any.
    mutating func prune(now: ClockReading) -> Bool {
        var isChanged = false
        for (subject, order) in orders where order.expires.map({ $0 <= now.wall }) ?? false {
            orders[subject] = nil
            leave(subject)
            isChanged = true
        }
        for (subject, said) in reports {
            for (origin, report) in said where report.until <= now.uptime {
                remove(subject, by: origin)
                isChanged = true
            }
        }
        return isChanged
    }

    /// Moves this node's reports to its new id.
    mutating func rename(_ old: NodeID, to new: NodeID) {
        for (subject, said) in reports {
            guard let report = said[old] else { continue }
            reports[subject]?[old] = nil
            reports[subject]?[new] = report
        }
    }

    private mutating func enter(_ subject: BlockSubject) {
        guard reports[subject] == nil, orders[subject] == nil, case .network(let network) = subject else {
            return
        }
        lengths.add(network, 1)
    }

    private mutating func leave(_ subject: BlockSubject) {
        guard reports[subject] == nil, orders[subject] == nil, case .network(let network) = subject else {
            return
        }
        lengths.add(network, -1)
    }

    // MARK: Queries

    func order(_ subject: BlockSubject, now: Timestamp) -> Order? {
        orders[subject].flatMap { $0.expires.map { $0 <= now } ?? false ? nil : $0 }
    }

    func view(_ subject: BlockSubject, without revoked: Set<NodeID>) -> BlockFact.View {
        guard let said = reports[subject] else { return BlockFact.merge([]) }
        return BlockFact.merge(
            said.filter { !revoked.contains($0.key) }.map { origin, report in
                // Blocks need no version, because a revocation withdraws them.
                Said(
                    origin: origin, version: Version(incarnation: 0, counter: 0), value: report.fact,
                    stamp: report.stamp)
            })
    }

    /// The listed networks that contain an address, the most specific first.
    func networks(around address: IPAddress) -> [BlockSubject] {
        lengths.of(address).map { .network(Network(address, prefixLength: $0)) }.filter {
            reports[$0] != nil || orders[$0] != nil
        }
    }
}

/// Which lengths of prefixes are in use, so that few need be looked up.
private struct PrefixLengths: Sendable {
    private var counts = (v4: [Int: Int](), v6: [Int: Int]())
    private var inUse = (v4: [Int](), v6: [Int]())

    mutating func add(_ network: Network, _ change: Int) {
        if network.address.isV4 {
            Self.add(network.prefixLength, change, &counts.v4, &inUse.v4)
        } else {
            Self.add(network.prefixLength, change, &counts.v6, &inUse.v6)
        }
    }

    private static func add(_ length: Int, _ change: Int, _ counts: inout [Int: Int], _ inUse: inout [Int]) {
        let count = counts[length, default: 0] + change
        counts[length] = count > 0 ? count : nil
        if (count > 0) != inUse.contains(length) { inUse = counts.keys.sorted(by: >) }
    }

    /// The longest first.
    func of(_ address: IPAddress) -> [Int] { address.isV4 ? inUse.v4 : inUse.v6 }
}
