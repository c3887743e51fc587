import MailValues

/// How long a session's message may wait for others, so that they share one sync.
///
/// A sync costs as much CPU as a whole message. Most clients send one message per connection, and have spent many round
/// trips on it, so a short wait hardly slows them. Later messages of a session never wait, because they limit its rate.
struct SyncPatience {
    static let longest = Duration.milliseconds(20)
    /// The wait is this fraction of the time since the client has connected.
    static let divisor = 5
    /// With fewer open sessions, another commit is unlikely to come in time.
    static let sessionsLeast = 8

    /// Nil after the first message.
    private var connectedAt: Timestamp?

    init(connectedAt: Timestamp) { self.connectedAt = connectedAt }

    /// Call it once for each message.
    mutating func take(now: @autoclosure () -> Timestamp, sessionCount: @autoclosure () -> Int) -> Duration {
        guard let connectedAt = connectedAt.take(), sessionCount() >= Self.sessionsLeast else { return .zero }
        return max(.zero, min((now() - connectedAt) / Self.divisor, Self.longest))
    }
}
