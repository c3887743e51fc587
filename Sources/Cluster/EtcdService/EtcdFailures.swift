import FoundationEssentials
import MailValues

/// The recent failures of this node's etcd, and what follows from them.
struct EtcdFailures {
    /// After so many failures in a row, the node gives up its data and joins again.
    static let countMost = 3
    /// A process that answers after this time counts as sound.
    static let soundAfter = Duration.seconds(20)
    static let retryLongest = Duration.seconds(30)
    /// Deleting the data does not help if the error contains one of these.
    private static let outerCauses = [
        "bind:", "no space left", "disk quota", "permission denied", "read-only file system",
        "too many open files", "cannot allocate memory", "out of memory", "resource temporarily unavailable",
        "flag provided", "setpriv:", "tls:", "incompatible", "cannot fetch cluster info", "logged no cause",
    ]

    private var last: (at: Timestamp, why: String)?
    private var hasAnsweredSince = false
    private var count = 0
    /// Since the data was last deleted.
    private var dataFailureCount = 0

    var blamesData: Bool { dataFailureCount >= Self.countMost }

    /// Returns whether the cause is new.
    mutating func add(_ why: String, now: Timestamp) -> Bool {
        defer { (last, count, hasAnsweredSince) = ((now, why), count + 1, false) }
        if !Self.outerCauses.contains(where: { why.contains($0) }) { dataFailureCount += 1 }
        return why != last?.why
    }

    /// The last failure explains no later problem. It still counts, because etcd may fail again at once.
    mutating func answered() { hasAnsweredSince = true }

    mutating func dataErased() { dataFailureCount = 0 }

    func mayRetry(now: Timestamp) -> Bool {
        last.map { now - $0.at >= min(.milliseconds(500 << min(count, 8)), Self.retryLongest) } ?? true
    }

    /// The cause stays visible while etcd is started again and again.
    func recent(now: Timestamp) -> String? {
        last.flatMap { !hasAnsweredSince && now - $0.at < Self.retryLongest + .seconds(5) ? $0.why : nil }
    }
}

/// Lets the voters restart for a new certificate one after the other, so that the quorum stays.
struct RestartTurn {
    static let gap = Duration.seconds(2)
    /// Another voter may be silent only because this one does not trust its certificate yet.
    static let waitLongest = Duration.seconds(15)

    private let since: Timestamp
    private var calmSince: Timestamp

    init(now: Timestamp) { (since, calmSince) = (now, now) }

    /// - Parameter place: The number of voters that go first.
    mutating func isDue(place: Int, othersAnswer: Bool, now: Timestamp) -> Bool {
        if !othersAnswer { calmSince = now }
        return othersAnswer && now - calmSince >= Self.gap * place
            || now - since >= Self.waitLongest + Self.gap * place
    }
}
