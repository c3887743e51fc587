import QueueEngine

extension ConcurrencyLimits {
    /// `delivery.concurrency`
    static var settings: SettingTable<Self> {
        let count = SettingKind.count(1...100_000)
        let duration = SettingKind.duration(from: "100ms", to: "1h")
        return SettingTable<Self> {
            Setting("connections", \.connectionsTotal, count, "connections to reachable sites, in total")
            Setting("per-site", \.connectionsPerSite, count, "connections to one site")
            Setting(
                "per-provider", \.connectionsPerProvider, count,
                "connections to all sites of one provider; see `providers`")
            Setting("per-route", \.connectionsPerRoute, count, "connections to one smarthost or LMTP server")
            Setting(
                "first", \.connectionsFirst, count,
                "initial connection limit of a site; each success adds one")
            Setting(
                "messages-per-connection", \.messagesPerConnection, .count(0...1_000_000),
                "messages sent before a connection is closed; 0: unlimited")
            Setting(
                "recipients-per-transaction", \.recipientsPerTransaction, .count(1...10_000),
                "further recipients are sent in another transaction")
            Setting(
                "idle-reuse", \.idleReuse, .duration(from: "0s", to: "5m"),
                "how long an idle connection stays open for the next message")
            Setting(
                "patience", \.patienceLongest, duration,
                "time to connect and get the greeting; five times as long after a failure")
            Setting(
                "dead-site-rest-first", \.siteRestFirst, duration,
                "wait before an unreachable site is tried again; doubles after each failure")
            Setting(
                "dead-route-rest-first", \.routeRestFirst, duration,
                "the same for an unreachable smarthost or LMTP server")
            Setting(
                "dead-site-rest-longest", \.siteRestLongest, .duration(from: "1s", to: "1d"),
                "upper limit for both waits")
            Setting(
                comment: """
                    Limits for connections that are still being opened. A site that does not answer ties up such a \
                    connection until `patience` ends. These limits are separate from `connections`, so that such \
                    sites do not delay other mail. After \(durationText(Self().patienceQuick)) without an answer, a \
                    connection counts as slow and makes room for the next one. Few nodes need to change these limits.
                    """)
            Setting(
                "opening-unknown", \.openingUnknown, count,
                "connections to new sites, which the node has not tried yet", .needsRestart)
            Setting(
                "opening-newest", \.openingNewest, count,
                "extra connections for the most recently queued sites when `opening-unknown` is reached",
                .needsRestart)
            Setting("opening-slow", \.openingSlow, count, "slow connections to new sites", .needsRestart)
            Setting(
                "opening-probes", \.openingProbes, count,
                "connections to sites that were unreachable the last time", .needsRestart)
            Setting(
                "opening-probes-slow", \.openingProbesSlow, count,
                "slow connections to sites that were unreachable the last time", .needsRestart)
        }
    }
}
