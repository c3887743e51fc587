import Glibc
package import MailValues

/// The system clock, for delivery.
package final class SystemDeliveryClock: DeliveryClock {
    /// When the machine started, by its clock at the start of this process.
    package let zero: Timestamp

    package init() { zero = WallClock.now() - Self.uptime }

    package var now: Timestamp { zero + Self.uptime }
    package var wallTime: Timestamp { WallClock.now() }
    package var expiry: ExpiryClock { WallClock.expiry() }

    /// Since the machine started, its sleep included: mail must not wait longer because a laptop was closed.
    static var uptime: Duration {
        var time = timespec()
        clock_gettime(CLOCK_BOOTTIME, &time)
        return .milliseconds(Int64(time.tv_sec) * 1000 + Int64(time.tv_nsec) / 1_000_000)
    }

    package func sleep(until moment: Timestamp) async {
        let wait = moment - now
        if wait > .zero { try? await Task.sleep(for: wait) }
    }
}
