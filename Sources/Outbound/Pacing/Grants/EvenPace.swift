import MailValues

/// Spreads one process's part of a rate over its period, while other processes wait for that rate.
///
/// Otherwise each process would send its whole part at once, and its urgent mail would then wait behind the bulk mail of all others.
struct EvenPace: Sendable {
    /// Longer rates are quotas, which mail may use up at once.
    static let periodLongest: Int64 = 60_000
    /// For each so many tokens of its part, a process keeps one for urgent mail, which then need not wait for etcd.
    static let tokensPerSpare = 32
    static let spareMost = 8
    /// After a pause, a process may send this fraction of its part at once.
    private static let burstFraction = 1.0 / 8
    /// It may always make up for this many milliseconds, such as those of a new connection or of a write that etcd has refused.
    private static let pauseMadeUp = 300.0

    /// The messages that may go now. It is negative if urgent mail has used spare tokens.
    private var credit = Double.infinity
    private var updatedAt: Timestamp?

    static func spare(of part: Int) -> Int { min(part / tokensPerSpare, spareMost) }

    /// Call it once in each round. Returns the tokens that the process may have besides the spare ones.
    mutating func allowance(of part: Rate, usedCount: Int, now: Timestamp) -> Int {
        let whole = Double(part.count)
        let earned = whole * min(1, (now - (updatedAt ?? now)) / .milliseconds(part.milliseconds))
        let burst = whole * max(Self.burstFraction, Self.pauseMadeUp / Double(part.milliseconds))
        let left = max(credit - Double(usedCount), -Double(Self.spare(of: part.count)))
        (credit, updatedAt) = (min(left + earned, max(earned, burst) + 1), now)
        return Int(credit.rounded(.down))
    }
}
