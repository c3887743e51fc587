/// Limits and timeouts of outgoing connections.
///
/// Reachable, unknown and dead sites have separate limits, so that ten thousand dead destinations do not
/// delay other mail.
package struct ConcurrencyLimits: Sendable, Equatable {
    /// Connections to all reachable sites. The first connection to an unknown or dead site counts once it is
    /// open, but does not wait for this limit.
    package var connectionsTotal = 2_000
    /// Connections from one source address to one site.
    package var connectionsPerSite = 20
    /// Connections from one source address to one configured smarthost or LMTP server.
    package var connectionsPerRoute = 50
    /// Connections from one source address to all sites of one provider. The first connection to an unknown
    /// or dead site counts, but does not wait for this limit.
    package var connectionsPerProvider = 100
    /// Connections that a site gets with its first good greeting; each success adds one.
    package var connectionsFirst = 2
    /// Connection attempts to unknown sites that are not slow yet.
    package var openingUnknown = 500
    /// Extra attempts for the newest sites if `openingUnknown` is reached.
    package var openingNewest = 50
    /// Connection attempts that probe dead sites.
    package var openingProbes = 100
    /// Slow connection attempts to unknown sites, and to dead sites.
    package var openingSlow = 1_500
    package var openingProbesSlow = 500
    /// After this long an opening connection counts as slow.
    package var patienceQuick: Duration = .seconds(2)
    /// A slow one is given up after this long where others wait for its place.
    package var patienceUnderPressure: Duration = .seconds(10)
    /// A site's first opening connection is given up after this long in any case. RFC 5321 §4.5.3.2.1 allows a greeting
    /// five minutes; a host that needs more than one is tried again later, with five times the patience.
    package var patienceLongest: Duration = .seconds(75)
    /// The wait before a dead site is probed. It doubles with each failure.
    package var siteRestFirst: Duration = .seconds(60)
    /// The same for a configured smarthost or LMTP server that takes no connection: all its mail waits while
    /// it restarts, and restarts are quick.
    package var routeRestFirst: Duration = .seconds(1)
    package var siteRestLongest: Duration = .seconds(15 * 60)
    /// How long a site's limit stays lowered after the site refused an additional connection.
    package var siteGrowthPause: Duration = .seconds(60)
    /// Messages over one connection before it is closed; 0: no bound.
    package var messagesPerConnection = 1_000
    /// How long an idle connection is kept for the next message.
    package var idleReuse: Duration = .seconds(10)
    /// Recipients in one transaction; a peer's RCPTMAX may lower it (RFC 9422 §4.2).
    package var recipientsPerTransaction = 1_000
    /// DNS look-ups of destinations that run at a time, while they are quick; and slow ones.
    package var resolvingQuick = 256
    package var resolvingSlow = 1_024

    package init() {}

    /// The timeout for opening a connection. A probe gets the full time of RFC 5321 §4.5.3.2, because mail
    /// for reachable sites does not wait for it.
    package func patience(of share: SiteConcurrency.Share) -> Duration {
        switch share {
        case .reachable, .unknown: patienceLongest
        case .probe: patienceLongest * 5
        }
    }
}
