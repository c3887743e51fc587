package import AdminProtocol
package import MailValues

/// One source address, or one tenant, at one provider. It is a line of `chappe dest ls`. Times are UTC.
package struct PaceRow: Sendable, Equatable, Codable {
    package struct Use: Sendable, Equatable, Codable {
        package var rate: String
        package var count: Int
    }

    package struct Rule: Sendable, Equatable, Codable {
        package var name: String
        package var reply: String
        package var until: String
    }

    package var provider: String
    /// An address, `standard`, or `tenant NAME`.
    package var source: String
    package var connections = 0
    package var connectionLimit: Int?
    package var messagesPerConnection: Int?
    /// Entries that are due.
    package var ready = 0
    package var rates: [Use] = []
    /// From this node's first message.
    package var warmUpDay: Int?
    /// From the first message of any node.
    package var clusterWarmUpDay: Int?
    /// The limit of that day, and the messages of all nodes. `rates` counts only those of this node.
    package var warmUp: Use?
    package var rules: [Rule] = []
    package var waitsFor: String?
    /// The other nodes that use these limits. Without etcd, the numbers above are this node's share.
    package var sharedWith: [String]?
}

/// The answer to `chappe dest`.
package struct PaceOverview: Sendable, Equatable, Codable {
    package var rows: [PaceRow]
    /// For `resume`: the rules that it ended.
    package var endedRules: Int?

    package init(rows: [PaceRow], endedRules: Int? = nil) {
        self.rows = rows
        self.endedRules = endedRules
    }
}

extension Pacer {
    package var keys: [PaceKey] { Array(lanes.keys) }

    /// - Parameter ahead: How far the wall clock is ahead of `now`.
    package func row(_ key: PaceKey, now: Timestamp, ahead: Duration) -> PaceRow {
        var own = self
        own.showsOwnWarmUp = true
        let (lane, limits) = (lanes[key] ?? PaceLane(), own.limits(for: key, now: now))
        var row = PaceRow(provider: key.provider, source: key.origin.description)
        (row.connectionLimit, row.messagesPerConnection) = (limits.connections, limits.messagesPerConnection)
        row.rates = limits.rates.map {
            .init(rate: "\($0)", count: lane.messages[$0]?.count(at: now.milliseconds) ?? 0)
        }
        row.warmUpDay = own.ownWarmUp(key, lane, now: now)?.day
        if let (day, use) = warmUpState(key, now: now) { (row.clusterWarmUpDay, row.warmUp) = (day, use) }
        row.rules = lane.restrictions.filter { $0.until > now }.map {
            .init(
                name: $0.rule.name, reply: $0.reply.description.printable(limit: 500),
                until: ($0.until + ahead).rfc3339)
        }
        row.waitsFor = obstacle(for: key, now: now, ahead: ahead)
        row.sharedWith = Optional(own.holderNames(of: key)).flatMap { $0.isEmpty ? nil : $0 }
        return row
    }

    /// What the next message waits for, in words.
    package func obstacle(for key: PaceKey, now: Timestamp, ahead: Duration) -> String? {
        // A node without a connection asks for no tokens.
        if let wait = wait(for: key, now: now) ?? waitToConnect(for: key, now: now),
            wait.cause != .grant || ownLimits(key, now: now).connections != 0
        {
            let text = wait.text(for: key)
            return wait.hasKnownEnd ? "\(text), until \((wait.until + ahead).rfc3339)" : text
        }
        guard let free = freeConnections(for: key, now: now), free <= 0 else { return nil }
        let (own, others) = (limits(for: key, now: now).connections ?? 0, holderNames(of: key))
        if needsGrant(key), own == 0, others.isEmpty, ownLimits(key, now: now).connections == 0 {
            return "etcd to grant a connection \(key.phrase)"
        }
        guard let whole = settings.limits(for: key).connections, whole > own,
            own == ownLimits(key, now: now).connections
        else { return "the limit of \(own) open connections \(key.phrase)" }
        return "the limit of \(whole) open connections \(key.phrase), of which this node has \(own)"
            + (others.isEmpty ? "" : " (the others: \(others.joined(separator: ", ")))")
    }
}

extension Routes {
    package static let destinations = Get<PaceOverview>("destinations?provider", "Show the limits in use.")
    package static let resumeDestination = AdminRoute<NoBody, PaceOverview>(
        "destinations/resume?provider", "End the rules that slow down mail to a provider.")
}
