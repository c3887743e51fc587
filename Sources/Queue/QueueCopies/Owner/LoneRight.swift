import MailValues

/// Decides when an owner that is one of two, with `take-over-after`, delivers without its holder.
///
/// † Its term goes on meanwhile. The holder may take over alone, and the owner must learn that when they meet again.
struct LoneRight: Sendable, Equatable {
    /// An owner that has lost its promise waits at least this long, so that both machines can finish a reboot.
    static let waitShortest = Duration.seconds(30)

    /// The owner's `take-over-after`, from its last call.
    var patience: Duration?
    /// The end of the holder's last promise to this process.
    var promisedUntil = Timestamp.longAgo
    private var waitsUntil = Timestamp.forever
    private(set) var isGranted = false

    /// Call it after each vote that only this member has answered.
    ///
    /// † After a start or a freeze, the holder may have delivered the mail. The owner then waits as long as the holder would.
    mutating func votedAlone(patience: Duration, now: Timestamp) {
        waitsUntil = min(waitsUntil, now + max(patience, Self.waitShortest))
        if now - HolderTerm.reconnectTime < promisedUntil || now >= waitsUntil { isGranted = true }
    }
}
