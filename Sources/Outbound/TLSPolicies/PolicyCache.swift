import MailValues
import TransportSecurity

/// A downloaded MTA-STS policy. Its JSON form is on disk.
struct CachedPolicy: Sendable, Equatable, Codable {
    static let notePrefix = "mta-sts/"
    /// RFC 8461 §3.3.
    static let refreshInterval = Duration.seconds(86_400)
    /// A domain without mail for this long is no longer refreshed, so its policy expires.
    static let idleLongest = Duration.seconds(90 * 86_400)

    var domain: String
    var id: String
    var policy: STSPolicy
    /// In seconds since 1970.
    var fetchedAt: Int64
    var usedAt: Int64

    var noteKey: [UInt8] { Array((Self.notePrefix + domain).utf8) }
    var expires: Timestamp { Timestamp(seconds: fetchedAt + Int64(policy.maxAge)) }
    /// Roughly what it takes in memory.
    var sizeOctets: Int { policy.mx.reduce(200 + domain.utf8.count) { $0 + 32 + $1.utf8.count } }

    func wantsRefresh(now: Timestamp) -> Bool {
        let wait = max(.seconds(3600), min(Self.refreshInterval, .seconds(policy.maxAge / 2)))
        return now >= Timestamp(seconds: fetchedAt) + wait
            && now < Timestamp(seconds: usedAt) + Self.idleLongest
    }
}

/// The policies of all domains, and the downloads that failed lately.
struct PolicyCache {
    struct FailedDownload: Sendable, Equatable {
        var id: String
        var failure: TLSFailure
        var at: Timestamp
    }

    /// About 100,000 usual policies. A full cache keeps what it has, or strangers could push policies out.
    static let octetsMost = 32 << 20
    /// Larger policies may use only the first half, so that a few of them cannot fill the cache.
    static let usualOctetsMost = 1_024
    static let failuresMost = 10_000
    /// No download with the same id is repeated sooner (RFC 8461 §3.3).
    static let failureHold = Duration.seconds(300)
    /// The same for the background refresh.
    static let refreshHold = Duration.seconds(3600)

    private(set) var entries: [String: CachedPolicy] = [:]
    private(set) var failures: [String: FailedDownload] = [:]
    private var octets = 0

    var isFull: Bool { octets + Self.usualOctetsMost > Self.octetsMost }

    init(_ stored: [CachedPolicy] = []) {
        for entry in stored.sorted(by: { $0.sizeOctets > $1.sizeOctets }) { insert(entry) }
    }

    /// The policy, unless it has expired.
    mutating func use(_ domain: String, now: Timestamp) -> CachedPolicy? {
        entries[domain]?.usedAt = now.milliseconds / 1000
        return entries[domain].flatMap { now < $0.expires ? $0 : nil }
    }

    /// False if the cache is full. An earlier policy of the domain then stays.
    @discardableResult
    mutating func insert(_ entry: CachedPolicy) -> Bool {
        failures[entry.domain] = nil
        let growth = entry.sizeOctets - (entries[entry.domain]?.sizeOctets ?? 0)
        let limit = entry.sizeOctets > Self.usualOctetsMost ? Self.octetsMost / 2 : Self.octetsMost
        guard growth <= 0 || octets + growth <= limit else { return false }
        octets += growth
        entries[entry.domain] = entry
        return true
    }

    mutating func note(_ download: FailedDownload, for domain: String) {
        if failures.count < Self.failuresMost || entries[domain] != nil { failures[domain] = download }
    }

    func recentFailure(of domain: String, id: String, now: Timestamp) -> TLSFailure? {
        failures[domain].flatMap {
            $0.id == id && ($0.at..<$0.at + Self.failureHold).contains(now) ? $0.failure : nil
        }
    }

    func dueForRefresh(now: Timestamp) -> [CachedPolicy] {
        entries.values.filter { entry in
            entry.wantsRefresh(now: now)
                && failures[entry.domain].map { now >= $0.at + Self.refreshHold } != false
        }
    }

    mutating func removeExpired(now: Timestamp) -> [CachedPolicy] {
        let expired = entries.values.filter { now >= $0.expires }
        for entry in expired { octets -= entries.removeValue(forKey: entry.domain)?.sizeOctets ?? 0 }
        failures = failures.filter { [entries] in
            entries[$0.key] != nil || now < $0.value.at + Self.failureHold
        }
        return expired
    }
}
