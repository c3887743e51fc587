import MailValues
import Pacing
import QueueEngine
import RoutingPolicy
import SourceAddresses

/// One set of hosts as seen from one source address, with its health, waiting domains and idle connections.
struct Site: Sendable {
    var destination: Destination
    let source: SourceAddress
    var concurrency: SiteConcurrency
    /// Domains with ready entries, each once.
    var queue = TurnQueue()
    /// For an address of a pool: how many ready entries of each domain in `queue` this site may take.
    var tickets: [DomainIndex: Int] = [:]
    /// Idle workers. The most recently used one is reused first.
    var idle: [Idle] = []
    /// The site is in one of the queues for a connection limit.
    var isWaiting = false
    /// The site is in `PaceWaits.forConnection`.
    var waitsForPace = false
    /// Domains whose mail goes here. It stays 0 for an address of a pool.
    var domainCount = 0
    var lastFailure: HostFailure?
    /// Since when entries are ready and no connection has taken one.
    var stalledSince: Timestamp?
    /// Set while all hosts refuse all mail in their greeting, attempt after attempt.
    var refusals: Refusals?
    var tenantRests = TenantRests()

    var key: SiteKey { destination.key.from(source) }
    var provider: ProviderKey? { destination.provider.map { ProviderKey(name: $0, source: source) } }

    var paceKey: PaceKey { destination.paceKey(from: source) }

    var isPooled: Bool { source != .standard }
    /// Nil unless the site is dead.
    var restEnd: Timestamp? { if case .dead(let until, _) = concurrency.health { until } else { nil } }

    /// The later one of the site's rest and the tenant's.
    func restEnd(for tenant: UInt16) -> Timestamp? {
        tenantRests[tenant].map { max($0.until, restEnd ?? $0.until) } ?? restEnd
    }

    struct Refusals: Sendable, Equatable {
        private(set) var since: Timestamp
        private var last: Timestamp

        /// Adds a refusal. After a long gap the period starts again, because the hosts may have accepted mail
        /// in between.
        init(after before: Refusals?, now: Timestamp, longestGap: Duration) {
            let isNext = before.map { now - $0.last <= longestGap } ?? false
            since = isNext ? before?.since ?? now : now
            last = now
        }
    }

    struct Idle: Sendable {
        var worker: Int
        /// The executor that runs the worker.
        var executorIndex: Int?
    }

    /// The placeholder for a free number.
    static let gone = Site(
        destination: Destination(ranks: [], tls: .none, isFromDNS: true, key: SiteKey(ranks: [], manner: "")),
        source: .standard,
        concurrency: SiteConcurrency(ceiling: 1, limits: ConcurrencyLimits()))
}
