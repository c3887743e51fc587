/// Limits the write rate of large messages while small messages arrive.
///
/// Without a limit, large messages would use all CPU time and disk bandwidth. A session stops reading while
/// its chunks wait, so the limit also slows the sender. It is `rate` octets per second, or half of the
/// writer's time on a slower disk, but at least one batch per `waitLongest`.
struct ChunkPace: Sendable, Equatable {
    /// A small message counts for so long: one a second keeps the pace.
    static let remembered: Duration = .seconds(1)
    /// However low the rate and however slow the disk, large messages go on.
    static let waitLongest: Duration = .milliseconds(100)

    /// Octets a second.
    let rate: Int
    private var lastSmall: ContinuousClock.Instant?
    private var due: ContinuousClock.Instant?

    init(rate: Int) {
        precondition(rate > 0, "the rate must be positive")
        self.rate = rate
    }

    mutating func smallCame(at now: ContinuousClock.Instant) { lastSmall = now }

    /// Chunks of `octets` were written between these two instants.
    mutating func chunksWritten(
        _ octets: Int, from begun: ContinuousClock.Instant, to end: ContinuousClock.Instant
    ) {
        let share = Duration.seconds(1) * (Double(octets) / Double(rate))
        due = min(max(begun + share, end + (end - begun)), end + Self.waitLongest)
    }

    /// How long from `now` until the next chunks may be written.
    func wait(at now: ContinuousClock.Instant) -> Duration {
        guard let due, let lastSmall, now - lastSmall < Self.remembered else { return .zero }
        return max(due - now, .zero)
    }
}
