import MailValues

/// Decides when an owner that is one of two, with `take-over-after`, delivers without its holder.
///
/// † Its term goes on meanwhile. The holder may take over alone, and the owner must learn that when they meet again.
struct LoneRight: Sendable, Equatable {
    /// An owner that has lost its promise waits at least this long, so that both machines can finish a reboot.
    static let waitShortest = Duration.seconds(30)

    /// The owner's `take-over-after`, from its last call.
    private(set) var patience: Duration?
    /// The holder takes nothing over before this time.
    var promisedUntil = Timestamp.longAgo
    /// The holder had no copies before the next call.
    var isHolderEmpty = false
    /// Nil until the owner has voted alone.
    private(set) var waitsUntil: Timestamp?
    private(set) var isGranted = false

    /// An idle owner makes no calls, so its promise expires. A holder without copies starts its wait only with this call.
    mutating func calling(patience: Duration?, now: Timestamp) {
        self.patience = patience
        if exchange(&isHolderEmpty, with: false), let patience { promisedUntil = now + patience }
    }

    /// Call it after a vote that only this member has answered.
    ///
    /// † After a start or a freeze, the holder may have delivered the mail. The owner then waits as long as the holder would.
    mutating func votedAlone(patience: Duration, now: Timestamp) {
        let hasPromise = now - HolderTerm.reconnectTime < promisedUntil
        waitsUntil = waitsUntil ?? now + (hasPromise ? .zero : max(patience, Self.waitShortest))
        endWait(now: now)
    }

    mutating func endWait(now: Timestamp) { isGranted = waitsUntil.map { $0 <= now } ?? false }
}
