import Campaigns
import MailValues
import Membership
import ReplicatedFacts

/// The nodes' reports of campaigns, and the operator's orders and revocations.
struct KnownCampaigns: Sendable {
    struct Report: Sendable, Equatable {
        var fact: CampaignFact
        /// 0 until this node's own report is published.
        var counter: UInt64
        var stamp: Timestamp
        /// Gossip withdraws an expired report too, but only while the membership lasts.
        var until: Uptime

        func isCovered(upTo last: UInt64?) -> Bool { counter > 0 && counter <= last ?? 0 }
    }

    /// The limit outside a cluster, equal to a member's limit inside one.
    static let ownReportsMost = CampaignFact.description.bounds.keys

    private(set) var reports: [Fingerprint: [NodeID: Report]] = [:]
    private(set) var orders: [Fingerprint: Order] = [:]
    private(set) var revocations: [Fingerprint: Order] = [:]

    /// The fingerprints of the kind `similar` among them. `prune` removes those that are no longer needed.
    private var sketches: [(sketch: TextSketch, fingerprint: Fingerprint)] = []

    var isEmpty: Bool { reports.isEmpty && orders.isEmpty }
    var fingerprints: Set<Fingerprint> { Set(reports.keys).union(orders.keys).union(revocations.keys) }

    // MARK: Changing

    /// The last report of each node that a fingerprint's revocation covers.
    private var covered: [Fingerprint: [NodeID: UInt64]] = [:]

    mutating func set(_ report: Report, about fingerprint: Fingerprint, by origin: NodeID) {
        if report.isCovered(upTo: covered[fingerprint]?[origin]) { return }
        index(fingerprint)
        reports[fingerprint, default: [:]][origin] = report
    }

    /// Returns false if there was no such report.
    mutating func remove(_ fingerprint: Fingerprint, by origin: NodeID) -> Bool {
        guard reports[fingerprint]?.removeValue(forKey: origin) != nil else { return false }
        if reports[fingerprint]?.isEmpty == true { reports[fingerprint] = nil }
        return true
    }

    /// Removes a node's reports, and returns their fingerprints.
    mutating func forget(_ origin: NodeID) -> [Fingerprint] {
        reported(by: origin).filter { remove($0, by: origin) }
    }

    func reported(by origin: NodeID) -> [Fingerprint] {
        reports.filter { $0.value[origin] != nil }.map(\.key)
    }

    /// False: an order with a higher number is known.
    mutating func set(_ order: Order, about fingerprint: Fingerprint) -> Bool {
        index(fingerprint)
        return Self.set(order, fingerprint, in: &orders)
    }

    mutating func set(
        revocation order: Order, of fingerprint: Fingerprint, covering versions: [NodeID: Version]
    ) -> Bool {
        index(fingerprint)
        guard Self.set(order, fingerprint, in: &revocations) else { return false }
        covered[fingerprint] = order.isLifted ? nil : versions.mapValues(\.counter)
        for (origin, report) in reports[fingerprint] ?? [:]
        where report.isCovered(upTo: covered[fingerprint]?[origin]) {
            _ = remove(fingerprint, by: origin)
        }
        return true
    }

    private mutating func index(_ fingerprint: Fingerprint) {
        guard let sketch = TextSketch(fingerprint), !sketches.contains(where: { $0.sketch == sketch }) else {
            return
        }
        sketches.append((sketch, fingerprint))
    }

    private static func set(
        _ order: Order, _ fingerprint: Fingerprint, in orders: inout [Fingerprint: Order]
    ) -> Bool {
        if let held = orders[fingerprint], held.number >= order.number { return false }
        orders[fingerprint] = order
        return true
    }

    /// Removes expired entries, and returns their fingerprints.
    mutating func prune(now: ClockReading) -> [Fingerprint] {
        sketches = sketches.filter {
            reports[$0.fingerprint] != nil || orders[$0.fingerprint] != nil
                || revocations[$0.fingerprint] != nil
        }
        let ended = Set(
            (Array(orders) + Array(revocations)).filter { $0.value.expires.map { $0 <= now.wall } ?? false }
                .map(\.key))
        for fingerprint in ended {
            if Self.isOver(orders[fingerprint], now.wall) { orders[fingerprint] = nil }
            if Self.isOver(revocations[fingerprint], now.wall) {
                revocations[fingerprint] = nil
                covered[fingerprint] = nil
            }
        }
        var changed = ended
        for (fingerprint, said) in reports {
            for (origin, report) in said where report.until <= now.uptime {
                _ = remove(fingerprint, by: origin)
                changed.insert(fingerprint)
            }
        }
        return Array(changed)
    }

    mutating func rename(_ old: NodeID, to new: NodeID) {
        for (fingerprint, said) in reports {
            guard let report = said[old] else { continue }
            reports[fingerprint]?[old] = nil
            reports[fingerprint]?[new] = report
        }
    }

    // MARK: Queries

    /// The fingerprint itself or, for a sketch, the known ones that are similar to it.
    func matching(_ fingerprint: Fingerprint) -> [Fingerprint] {
        guard let sketch = TextSketch(fingerprint) else { return [fingerprint] }
        return sketches.compactMap { $0.sketch.isSimilar(to: sketch) ? $0.fingerprint : nil }
    }

    /// The number of the newest revocation in force that covers one of these fingerprints.
    func revocation(ofAny fingerprints: [Fingerprint], now: Timestamp) -> UInt64? {
        guard !revocations.isEmpty else { return nil }
        return fingerprints.flatMap(matching).map { order($0, now: now) }.compactMap {
            $0.ordered == .revoked ? $0.order?.number : nil
        }.max()
    }

    /// Members report one campaign under different approximate fingerprints, so a revocation ends all that overlap.
    func decision(
        _ fingerprint: Fingerprint, at node: NodeID, without revoked: Set<NodeID>,
        overlapping others: [Fingerprint],
        now: Timestamp
    ) -> CampaignDecision {
        let (ordered, order) = order(fingerprint, now: now)
        let decision = CampaignDecision.decide(
            view(fingerprint, without: revoked), at: node, ordered: ordered)
        guard fingerprint.kind.isApproximate, decision != .none else { return decision }
        let isRevoked = revocation(ofAny: others + [fingerprint], now: now).map { $0 > order?.number ?? 0 }
        return isRevoked == true ? .none : .hold
    }

    private static func isOver(_ order: Order?, _ now: Timestamp) -> Bool {
        order?.expires.map { $0 <= now } ?? false
    }

    /// The campaign order or the revocation in force, whichever is newer.
    func order(
        _ fingerprint: Fingerprint, now: Timestamp
    ) -> (ordered: CampaignDecision.Ordered, order: Order?) {
        func holding(_ order: Order?) -> Order? {
            order.flatMap { $0.isLifted || Self.isOver($0, now) ? nil : $0 }
        }
        let (against, back) = (holding(orders[fingerprint]), holding(revocations[fingerprint]))
        switch (against, back) {
        case (nil, nil): return (.nothing, nil)
        case (let order?, nil): return (.against, order)
        case (nil, let order?): return (.revoked, order)
        case (let against?, let back?):
            return against.number > back.number ? (.against, against) : (.revoked, back)
        }
    }

    func view(_ fingerprint: Fingerprint, without revoked: Set<NodeID>) -> CampaignFact.View {
        guard let said = reports[fingerprint] else { return CampaignFact.merge([]) }
        return CampaignFact.merge(
            said.filter { !revoked.contains($0.key) }.map { origin, report in
                Said(
                    origin: origin, version: Version(incarnation: 0, counter: report.counter),
                    value: report.fact, stamp: report.stamp)
            })
    }
}
