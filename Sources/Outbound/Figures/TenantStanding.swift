/// What the members remember about one tenant, so that the `TenantRule` acts once. It is stored as JSON.
package struct TenantStanding: Codable, Sendable, Equatable {
    /// The counts of a tenant by the number of the hour.
    package typealias Hours = [Int: Counts]

    private struct Restart: Codable, Equatable {
        var hour: Int
        var counts: Counts
    }

    /// The actions that are in force, also those of an operator.
    private var inForce: [TenantRule.Action] = []
    /// Why the rule has taken the actions that are still in force.
    package private(set) var causes: [TenantRule.Excess] = []
    /// When an operator last ended a pause or a move. What was counted until then no longer counts.
    private var restart: Restart?
    /// Why the last action could not be taken.
    package var failure: String?

    package init() {}

    /// The counts that the rule judges.
    package func counts(of hours: Hours) -> Counts {
        hours.reduce(into: Counts()) { sum, each in
            guard each.key >= restart?.hour ?? each.key else { return }
            var counts = each.value
            if let restart, restart.hour == each.key { counts.subtract(restart.counts) }
            sum.add(counts)
        }
    }

    /// Follows the tenant's present state, and returns the actions that are due.
    ///
    /// - Parameters:
    ///   - pool: the one that the provider has ordered for all mail of the tenant.
    ///   - hour: the number of the present hour.
    package mutating func review(
        _ hours: Hours, isPaused: Bool, pool: String?, by rule: TenantRule, hour: Int
    ) -> [TenantRule.Excess] {
        var present: [TenantRule.Action] = []
        if rule.uses(.move), pool != nil, pool == rule.pool { present.append(.move) }
        if rule.uses(.pause), isPaused { present.append(.pause) }
        if inForce.contains(where: { $0 != .warn && !present.contains($0) }) {
            restart = Restart(hour: hour, counts: hours[hour] ?? Counts())
        }
        let excesses = rule.excesses(in: counts(of: hours))
        if inForce.contains(.warn), excesses.contains(where: { $0.action == .warn }) {
            present.insert(.warn, at: 0)
        }
        inForce = present
        causes.removeAll { !present.contains($0.action) }
        let due = excesses.filter { !present.contains($0.action) }
        if due.isEmpty { failure = nil }
        return due
    }

    package mutating func took(_ excess: TenantRule.Excess) {
        inForce = TenantRule.Action.allCases.filter { $0 == excess.action || inForce.contains($0) }
        causes.append(excess)
    }
}
