package import MailValues

/// Where `CopyContext.uptime` begins. Each process reads the machine's clock once, and counts on from the machine's start.
package struct UptimeOrigin: Sendable, Equatable {
    /// `MachineBoot.id`. Empty if it is unknown.
    var boot = ""
    /// The uptime's value at the start of the machine.
    var milliseconds: UInt64 = 0

    init() {}

    package init(boot: String?, at start: Timestamp) {
        (self.boot, milliseconds) = (boot ?? "", UInt64(clamping: start.milliseconds))
    }

    /// The same moment in the uptime with this origin. Nil if the machine may have restarted since.
    func converted(_ moment: UInt64, from old: UptimeOrigin) -> UInt64? {
        guard !boot.isEmpty, boot == old.boot, moment >= old.milliseconds else { return nil }
        return milliseconds &+ (moment - old.milliseconds)
    }
}
