/// Limits repeated work to a small share of the time. Work that is rare never waits.
struct TimeShare {
    /// The work gets one of so many seconds.
    static let divisor = 40
    /// After a quiet time, so much work needs no rest.
    static let burst = Duration.seconds(20)

    /// When the work so far is within its share.
    private var evenAt: ContinuousClock.Instant?

    /// How long the next work must wait.
    func rest(at now: ContinuousClock.Instant) -> Duration {
        max(.zero, (evenAt ?? now) - now - Self.burst * Self.divisor)
    }

    mutating func add(from start: ContinuousClock.Instant, to end: ContinuousClock.Instant) {
        evenAt = max(evenAt ?? start, start) + (end - start) * Self.divisor
    }
}
