import MailValues

/// How long a session's message may wait for others, so that they share one sync.
///
/// A sync costs as much CPU as a whole message. Most clients send one message per connection, and have spent many round
/// trips on it, so a short wait hardly slows them. Later messages of a session wait less, because they limit its rate.
struct SyncPatience {
    static let longest = Duration.milliseconds(20)
    /// The wait is this fraction of the time since the client has connected.
    static let divisor = 5
    /// With fewer open sessions, another commit is unlikely to come in time.
    static let sessionsLeast = 8
    /// The same three for later messages, whose wait is a fraction of the time since the previous one.
    static let later = (longest: Duration.milliseconds(5), divisor: 10, sessionsLeast: 16)
    /// These fractions limit the wait while the cores have other work.
    static let slackDivisors = (first: 2, later: 4)

    private var since: Timestamp
    private var isFirst = true

    init(connectedAt: Timestamp) { since = connectedAt }

    /// Call it once for each message.
    mutating func take(
        now: Timestamp, sessionCount: @autoclosure () -> Int, coreSlack: @autoclosure () -> Duration = .zero
    ) -> (patience: Duration, slack: Duration) {
        let (longest, divisor, sessionsLeast) =
            isFirst ? (Self.longest, Self.divisor, Self.sessionsLeast) : Self.later
        let slackDivisor = isFirst ? Self.slackDivisors.first : Self.slackDivisors.later
        let age = Int((now - since).wholeMilliseconds) * 1000
        (since, isFirst) = (now, false)
        guard age > 0, sessionCount() >= sessionsLeast else { return (.zero, .zero) }
        let slack = min(.microseconds(age / slackDivisor), coreSlack())
        return (max(min(.microseconds(age / divisor), longest), slack), slack)
    }
}
