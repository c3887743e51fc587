import MailValues

/// Decides which messages have expired, so that a wrong wall clock does not empty the quarantine.
struct RetentionClock {
    /// A smaller jump of the wall clock is a normal correction.
    static let jumpLeast = Duration.seconds(600)
    /// If a message is overdue by more than this, the clock was probably wrong at its arrival or at startup.
    static let overdueLongest = Duration.seconds(365 * 86_400)

    private let clock: any DeliveryClock
    private let startedAt: Timestamp
    private var trusted: (monotonic: Timestamp, wall: Timestamp)

    init(_ clock: any DeliveryClock) {
        self.clock = clock
        startedAt = clock.now
        trusted = (startedAt, clock.wallTime)
    }

    /// A doubtful clock applies after `retention`. By then, all earlier mail has expired by any clock.
    mutating func expired(
        _ ids: some Sequence<QueueID>, retention: Duration, since start: (QueueID) -> Timestamp = { $0.time }
    ) -> [QueueID] {
        let (monotonic, wall) = (clock.now, clock.wallTime)
        let elapsed: Duration = monotonic - trusted.monotonic
        var now = trusted.wall + elapsed
        if wall < now + Self.jumpLeast || elapsed >= retention {
            trusted = (monotonic, wall)
            now = wall
        }
        let newest: Timestamp = now - retention
        let oldest: Timestamp = newest - Self.overdueLongest
        let isSettled = monotonic >= startedAt + retention
        return ids.filter { start($0) <= newest && (isSettled || start($0) > oldest) }
    }
}
