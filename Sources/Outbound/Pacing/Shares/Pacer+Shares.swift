package import MailValues

/// Limits that are divided among the members.
extension Pacer {
    package var hasShares: Bool { if case .shares = sharing { !settings.isEmpty } else { false } }

    /// - Parameter shares: Nil outside a cluster.
    /// - Returns: Whether anything has changed. Grants from etcd replace shares, so they ignore this.
    package mutating func adopt(_ shares: MemberShares?) -> Bool {
        let new = shares.map(Sharing.shares) ?? .alone
        guard sharing != .grants, sharing != new else { return false }
        if case .shares(let old) = sharing, old.members != shares?.members { waivedProviders = [] }
        sharing = new
        return true
    }

    /// Whether this node lacks a share only because the mail of an earlier holder still counts against a rate.
    package func waitsForEarlierCounts(_ key: PaceKey) -> Bool {
        guard case .shares(let shares) = sharing, lacksShare(key) else { return false }
        return part(of: key, by: shares.withoutEarlierCounts) != nil
    }

    /// Stops waiting for the earlier holders of a provider's rates, until the members change again.
    ///
    /// - Returns: False if the node did not wait for any.
    package mutating func waiveEarlierCounts(provider: String) -> Bool {
        guard case .shares(let shares) = sharing, shares.former != shares.withoutEarlierCounts.former else {
            return false
        }
        return waivedProviders.insert(provider).inserted
    }

    package func lacksShare(_ key: PaceKey) -> Bool {
        guard case .shares(let shares) = sharing, isShared(key) else { return false }
        return part(of: key, by: shares) == nil
    }

    package func hasSharedConnections(now: Timestamp) -> Bool {
        lanes.contains { $1.connections(at: now) > 0 && isShared($0) }
    }

    /// The other members that have a share. Empty if the limits are not divided.
    package func holders(of key: PaceKey) -> [NodeID] {
        guard case .shares(let shares) = sharing, isShared(key) else { return [] }
        return shares.holders(of: key.provider, countMost: holdersMost(key)).filter { $0 != shares.own }
    }

    /// The names of the other nodes that use the same limits.
    func holderNames(of key: PaceKey) -> [String] {
        guard case .shares(let shares) = sharing else {
            return grants[key]?.holders.map { $0.printable(limit: 255) } ?? []
        }
        return holders(of: key).map { shares.names[$0] ?? $0.description }.sorted()
    }

    func part(of key: PaceKey, by shares: MemberShares) -> PaceLimits? {
        // One member has a whole plan. If its count is lost with it, the mail must not wait for a day.
        let isWaived =
            waivedProviders.contains(key.provider) || shares.earlierUse == nil && isLimitedByPlan(key)
        return (isWaived ? shares.withoutEarlierCounts : shares).part(
            of: wholeLimits(for: key), for: key, holdersMost: holdersMost(key),
            least: staysOnNode(key) ? 1 : 0)
    }

    /// The shortest period in which this node has used more than `shares` give it: 0 for connections, `max` for none.
    func periodNotFitting(_ shares: MemberShares, now: Timestamp) -> Int64 {
        var shortest = Int64.max
        for (key, lane) in lanes where isShared(key) {
            let (whole, part) = (wholeLimits(for: key), part(of: key, by: shares))
            if whole.connections != nil, lane.connections(at: now) > part?.connections ?? 0 { return 0 }
            for meter in Meter.allCases {
                for (index, rate) in whole[meter].enumerated()
                where lane[meter][rate]?.count(at: now.milliseconds) ?? 0 > part?[meter][index].count ?? 0 {
                    shortest = min(shortest, rate.milliseconds)
                }
            }
        }
        return shortest
    }

    /// A tenant's rate goes only to members that may connect to the provider.
    private func holdersMost(_ key: PaceKey) -> Int {
        guard !staysOnNode(key) else { return .max }
        // A divided plan would stay partly unused, because mail does not leave a member that has used up its share.
        guard sharedWarmUp(key) == nil else { return 1 }
        let own = wholeLimits(for: key).countSmallest ?? .max
        guard case .tenant = key.origin, !settings.isPerNode else { return own }
        let standard = PaceKey(.standard, provider: key.provider, isRoute: key.isRoute)
        return min(own, settings.limits(for: standard).countSmallest ?? .max)
    }

    /// A tenant's mail must not move to a member that lacks the addresses of its pool.
    private func staysOnNode(_ key: PaceKey) -> Bool {
        if case .tenant = key.origin { !settings.nodeAddresses.isEmpty } else { false }
    }
}
