import MailValues
import Synchronization
import Timers

/// A member lets another member's proposal end before it begins its own. The safety of a decision does not depend on that.
///
/// † With slow disks, a ballot takes longer than any back-off. The members would outbid each other and decide nothing.
extension Agreement {
    /// After this time, the member proposes anyway.
    static let rivalPatience = Duration.seconds(30)
    /// Ends the wait in virtual time, where the clock may stand still.
    static let rivalWaitsMost = 200
    private static let rivalWaitLongest = Duration.milliseconds(600)

    /// Like `look`, but it asks again while a member is proposing.
    ///
    /// - Parameter start: When the caller's first attempt began.
    /// - Parameter isEnough: Whether the caller needs no proposal after these answers.
    func lookAfterRivals(
        since start: Timestamp, after last: Tally? = nil, unless isEnough: (Tally) -> Bool = { _ in false }
    ) async throws(Undecided) -> Tally {
        var (tally, wait) = (try await look(after: last), Self.backOffFirst)
        for _ in 0..<Self.rivalWaitsMost {
            guard tally.answers.values.contains(where: \.isProposing), !isEnough(tally), !Task.isCancelled,
                seams.uptime() < start + Self.rivalPatience
            else { break }
            await seams.backOff(wait)
            (tally, wait) = (try await look(after: last), min(wait * 2, Self.rivalWaitLongest))
        }
        return tally
    }

    /// Runs one proposal of this node at a time, and shows it to the other members.
    ///
    /// - Parameter body: Gets new answers, because a rival may have begun while this task waited for its turn.
    func proposing<Result: Sendable>(
        after tally: Tally, since start: Timestamp, _ body: @escaping @Sendable (Tally) async throws -> Result
    ) async throws -> Result {
        try await proposalTurn.with { [self] in
            let tally = try await lookAfterRivals(since: start, after: tally)
            state.withLock { $0.isProposing = true }
            defer { state.withLock { $0.isProposing = false } }
            return try await body(tally)
        }
    }
}
