package import MailValues

/// What the other members have reported about the addresses in warm-up.
package struct WarmUpUse: Sendable, Equatable {
    /// The first message to each provider.
    var starts: [PaceKey: Timestamp] = [:]
    /// The messages of the last 24 hours.
    var counts: [PaceKey: Int] = [:]

    /// - Parameters:
    ///   - reports: those of this round.
    ///   - known: all counts so far.
    package init(_ reports: [MemberCounts], _ known: MemberCounts, own: NodeID, now: Timestamp) {
        for report in reports { starts.merge(report.warmUpStarts, uniquingKeysWith: min) }
        counts = known.dailyMessages(without: own, now: now)
    }
}
