import Glibc

/// A reading of the monotonic clock.
///
/// The size of `ContinuousClock.Instant` is known only at run time, which makes each table that holds one slow.
struct LookupTime: Comparable, Sendable {
    private let sinceBoot: Duration

    static var now: Self {
        var time = timespec()
        clock_gettime(CLOCK_BOOTTIME, &time)
        return Self(sinceBoot: .nanoseconds(time.tv_sec * 1_000_000_000 + time.tv_nsec))
    }

    static func < (left: Self, right: Self) -> Bool { left.sinceBoot < right.sinceBoot }
    static func + (time: Self, span: Duration) -> Self { Self(sinceBoot: time.sinceBoot + span) }
    static func - (later: Self, earlier: Self) -> Duration { later.sinceBoot - earlier.sinceBoot }
}
