import MailValues
package import ReplicatedFacts

/// Detects that the wall clock was set back, so that expired orders may be valid again.
///
/// It compares the wall clock with the uptime, which never jumps.
package struct ClockWatch: Sendable {
    /// Smaller steps are ignored.
    static let stepLeast: Duration = .seconds(1)

    /// The largest difference between wall clock and uptime so far.
    private var leadMost: Int64?

    package init() {}

    /// Call it periodically. Returns true once each time the clock was set back.
    package mutating func wentBack(_ now: ClockReading) -> Bool {
        let lead = now.wall.milliseconds - now.uptime.milliseconds
        guard let most = leadMost, lead < most else {
            leadMost = lead
            return false
        }
        guard most - lead >= Self.stepLeast.wholeMilliseconds else { return false }
        leadMost = lead
        return true
    }
}
