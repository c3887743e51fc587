import DequeModule
import MailValues
import QueueEngine

/// One site as the dispatcher sees it: hosts, health, the domains that wait for it, the connections that wait
/// for mail.
struct Site: Sendable {
    var destination: Destination
    let source: SourceAddress
    var concurrency: SiteConcurrency
    /// Domains with ready entries, each once; they take turns.
    var queue: Deque<DomainIndex> = []
    /// Workers with an open connection and nothing to do; the last used is the first to be used again.
    var idle: [Idle] = []
    /// It stands in a queue for a share that was full.
    var isWaiting = false
    /// Domains whose mail goes here.
    var domainCount = 0
    var lastFailure: HostFailure?
    /// The tries of late, if each has met hosts that all refuse all mail in their greeting.
    var refusals: Refusals?

    var key: SiteKey { destination.key.from(source) }
    var provider: ProviderKey? { destination.provider.map { ProviderKey(name: $0, source: source) } }

    struct Refusals: Sendable, Equatable {
        private(set) var since: Timestamp
        private var last: Timestamp

        /// One more. What the hosts said in a long time without a try nobody knows: then it counts from now.
        init(after before: Refusals?, now: Timestamp, longestGap: Duration) {
            let isNext = before.map { now - $0.last <= longestGap } ?? false
            since = isNext ? before?.since ?? now : now
            last = now
        }
    }

    struct Idle: Sendable {
        var worker: Int
        /// Where it is served, among the dispatcher's executors.
        var executorIndex: Int?
    }

    /// No site.
    static let gone = Site(
        destination: Destination(ranks: [], tls: .none, isFromDNS: true, key: SiteKey(ranks: [], manner: "")),
        source: .standard,
        concurrency: SiteConcurrency(ceiling: 1, limits: ConcurrencyLimits()))
}
