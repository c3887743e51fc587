package import MailValues

/// What etcd allows this node for one `PaceKey`.
struct Grant: Sendable, Equatable {
    /// Each allows one event of a meter.
    struct Tokens: Sendable, Equatable {
        var count = 0
        var until = Timestamp(milliseconds: 0)
        /// Events since the last `takeDemands`.
        var usedCount = 0
        var usedAt = Timestamp(milliseconds: 0)

        func count(at now: Timestamp) -> Int { now < until ? count : 0 }

        mutating func use(now: Timestamp) {
            (count, usedCount, usedAt) = (max(0, count - 1), usedCount + 1, now)
        }
    }

    var connections = 0
    var tokens = Metered(Tokens())
    /// Only urgent mail may use the last so many tokens for messages.
    var spareCount = 0
    /// Set if the nodes together have used up a rate.
    var exhausted = Metered<PaceWait?>(nil)
    /// The other nodes that have connections.
    var holders: [String] = []
}

/// What delivery needs and has used for one `PaceKey`.
package struct Demand: Sendable, Equatable {
    var limits = PaceLimits()
    var readyCount = 0
    var openCount = 0
    var tokens = Metered(Grant.Tokens())
}

/// What `GrantMachine` has decided since the last update.
package struct GrantUpdate: Sendable, Equatable {
    /// Its tokens are added to those that are left.
    var changed: [PaceKey: Grant] = [:]
    var ended: [PaceKey] = []
    var term: GrantTerm?

    package var isEmpty: Bool { self == GrantUpdate() }
    package var keys: Set<PaceKey> { Set(changed.keys) }
}

/// How long the granted connections may be used, if etcd does not answer again.
struct GrantTerm: Sendable, Equatable {
    /// From then on, each connection ends after its current message.
    var closeAt = Timestamp(milliseconds: 0)
    /// Before the first lease, only connections from the time of fixed shares can be open. They end in order.
    var resetAt = Timestamp(milliseconds: .max)
}

/// Limits that etcd grants.
extension Pacer {
    /// Mail that waits for a grant is woken when it arrives. This is only the fallback.
    private static let grantWait = Duration.seconds(1)

    /// Earlier grants end. Open connections end after their current message.
    package mutating func useGrants() {
        (sharing, grants, grantTerm) = (.grants, [:], GrantTerm())
    }

    /// Returns to fixed shares.
    ///
    /// - Parameter shares: Nil outside a cluster.
    package mutating func endGrants(for shares: MemberShares?) {
        (sharing, grants, waivedProviders) = (shares.map(Sharing.shares) ?? .alone, [:], [])
    }

    /// Adds what this node has sent to `use`. The next demands include all its keys, so that etcd learns of them.
    package mutating func declare(_ use: inout PriorUse) {
        for (key, lane) in lanes where isShared(key) {
            for meter in Meter.allCases { use.add(lane[meter].all, meter, key) }
        }
        for key in use.counts.keys { grants[key] = Grant() }
    }

    /// - Parameter ready: The entries that are due for each key.
    package mutating func takeDemands(ready: [PaceKey: Int], now: Timestamp) -> [PaceKey: Demand] {
        var demands: [PaceKey: Demand] = [:]
        for key in Set(grants.keys).union(ready.lazy.filter { $1 > 0 }.map(\.key).filter(needsGrant)) {
            var demand = Demand(
                limits: needsGrant(key) ? wholeLimits(for: key) : PaceLimits(),
                readyCount: ready[key] ?? 0,
                openCount: lanes[key]?.connections(at: now) ?? 0)
            for meter in Meter.allCases {
                guard var tokens = grants[key]?.tokens[meter] else { continue }
                tokens.count = tokens.count(at: now)
                demand.tokens[meter] = tokens
                tokens.usedCount = 0
                grants[key]?.tokens[meter] = tokens
            }
            demands[key] = demand
        }
        return demands
    }

    /// The next demands give the unused tokens back.
    package mutating func dropTokens() {
        for key in grants.keys { for meter in Meter.allCases { grants[key]?.tokens[meter].count = 0 } }
    }

    package mutating func apply(_ update: GrantUpdate) {
        for (key, var grant) in update.changed {
            for meter in Meter.allCases {
                var tokens = grants[key]?.tokens[meter] ?? Grant.Tokens()
                tokens.count += grant.tokens[meter].count
                tokens.until = max(tokens.until, grant.tokens[meter].until)
                grant.tokens[meter] = tokens
            }
            grants[key] = grant
        }
        for key in update.ended { grants[key] = nil }
        grantTerm = update.term ?? grantTerm
    }

    /// † Whether the lease is about to end, so that other nodes may get the connections of this one.
    package func mustReset(_ key: PaceKey, now: Timestamp) -> Bool {
        now >= grantTerm.resetAt && needsGrant(key) && wholeLimits(for: key).connections != nil
    }

    func needsGrant(_ key: PaceKey) -> Bool { sharing == .grants && isShared(key) }

    func grantedConnections(_ key: PaceKey, now: Timestamp) -> Int {
        now < grantTerm.closeAt ? grants[key]?.connections ?? 0 : 0
    }

    /// Nil if the meter needs no tokens.
    func tokenCount(_ meter: Meter, _ key: PaceKey, usesSpare: Bool = true, now: Timestamp) -> Int? {
        guard needsGrant(key), !wholeLimits(for: key)[meter].isEmpty else { return nil }
        return grants[key].map { max(0, $0.tokens[meter].count(at: now) - (usesSpare ? 0 : $0.spareCount)) }
            ?? 0
    }

    func waitForToken(_ meter: Meter, _ key: PaceKey, usesSpare: Bool = true, now: Timestamp) -> PaceWait? {
        guard tokenCount(meter, key, usesSpare: usesSpare, now: now) == 0 else { return nil }
        // The next day of a warm-up replaces the rate that was used up.
        if let wait = grants[key]?.exhausted[meter], wait.until > now,
            wholeLimits(for: key)[meter].contains(where: { meter.cause($0) == wait.cause })
        {
            return wait
        }
        return PaceWait(until: now + Self.grantWait, cause: .grant)
    }
}
