package import MailValues

/// The health and the connection limit of one site for one source address.
///
/// An unknown or dead site gets one connection as a probe. A reachable site starts with a few connections and
/// gets one more for each answered message.
package struct SiteConcurrency: Sendable, Equatable {
    package enum Health: Sendable, Equatable {
        case unknown
        case reachable
        /// No host accepted a connection. After `until`, one connection probes the site.
        case dead(until: Timestamp, failures: Int)
    }

    /// The limit that a new connection counts against.
    package enum Share: Sendable, Equatable { case reachable, unknown, probe }

    package enum Permission: Sendable, Equatable {
        case open(Share)
        /// The limit is reached, or a probe is running.
        case enough
        case resting(until: Timestamp)
    }

    package private(set) var health: Health = .unknown
    /// Established connections.
    package private(set) var open = 0
    /// Connection attempts in progress.
    package private(set) var opening = 0
    private var allowance: Int
    private var growsFrom = Timestamp(milliseconds: .min)
    /// The highest value that the site's limit can grow to.
    package let ceiling: Int
    /// A smarthost or LMTP server that the operator named, not found by DNS.
    package let isRoute: Bool

    package init(ceiling: Int, isRoute: Bool = false, limits: ConcurrencyLimits) {
        self.ceiling = max(1, ceiling)
        self.isRoute = isRoute
        allowance = min(max(1, limits.connectionsFirst), self.ceiling)
    }

    package var isInUse: Bool { open + opening > 0 }

    package func permission(now: Timestamp) -> Permission {
        switch health {
        case .reachable: return open + opening < allowance ? .open(.reachable) : .enough
        case .unknown: return open + opening == 0 ? .open(.unknown) : .enough
        case .dead(let until, _):
            if open + opening > 0 { return .enough }
            return now < until ? .resting(until: until) : .open(.probe)
        }
    }

    package mutating func openingBegan() { opening += 1 }

    package mutating func opened() {
        opening -= 1
        open += 1
        health = .reachable
    }

    /// No host of the site accepted the connection.
    ///
    /// - Parameter spoke: A host refused with an SMTP reply.
    /// - Returns: Whether the site is now dead. If other connections are open, only its limit is lowered.
    package mutating func openingFailed(
        spoke: Bool = false, now: Timestamp, limits: ConcurrencyLimits,
        using random: inout some RandomNumberGenerator
    ) -> Bool {
        opening -= 1
        if open > 0 {
            allowance = max(1, open)
            growsFrom = now + limits.siteGrowthPause
            return false
        }
        rest(spoke: spoke, now: now, limits: limits, using: &random)
        return true
    }

    /// The attempt was cancelled by shutdown or preemption. The site's health does not change.
    package mutating func openingAbandoned() { opening -= 1 }

    package mutating func closed() { open -= 1 }

    /// The site accepted or refused a message, so it works.
    package mutating func answered(now: Timestamp) {
        guard case .reachable = health else { return }
        if allowance < ceiling && now >= growsFrom { allowance += 1 }
    }

    /// Marks the site as dead, with exponential backoff.
    ///
    /// - Parameter spoke: A host refused with an SMTP reply. A route then gets the longer backoff too,
    ///   because it may count failed logins.
    package mutating func rest(
        spoke: Bool = true, now: Timestamp, limits: ConcurrencyLimits,
        using random: inout some RandomNumberGenerator
    ) {
        var failures = 1
        if case .dead(_, let before) = health { failures = before + 1 }
        let first = isRoute && !spoke ? limits.routeRestFirst : limits.siteRestFirst
        let wait = min(first * (1 << min(failures - 1, 16)), limits.siteRestLongest)
        health = .dead(until: now + wait * Double.random(in: 0.8...1.2, using: &random), failures: failures)
        allowance = min(max(1, limits.connectionsFirst), ceiling)
    }

    /// An operator wants it tried now.
    package mutating func endRest(now: Timestamp) {
        if case .dead(_, let failures) = health { health = .dead(until: now, failures: failures) }
    }
}
