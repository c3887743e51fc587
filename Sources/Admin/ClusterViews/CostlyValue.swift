import MailValues
import Synchronization

/// A value that is computed again only after a pause in proportion to its cost, however many pages ask for it.
final class CostlyValue<Value: Sendable>: Sendable {
    /// The computation uses at most half a percent of a core.
    static var pausePerCost: Int { 200 }
    static var pauseLongest: Duration { .seconds(60) }

    private let clock: @Sendable () -> Timestamp
    private let compute: @Sendable () -> Value
    private let last = Mutex<(value: Value, until: Timestamp)?>(nil)

    /// - Parameter clock: a monotonic clock.
    init(clock: @escaping @Sendable () -> Timestamp, _ compute: @escaping @Sendable () -> Value) {
        (self.clock, self.compute) = (clock, compute)
    }

    /// Blocks while another thread computes.
    var value: Value {
        last.withLock { last in
            let start = clock()
            if let last, start < last.until { return last.value }
            let value = compute()
            let end = clock()
            let cost = Duration.milliseconds(end.milliseconds - start.milliseconds)
            last = (value, end + min(cost * Self.pausePerCost, Self.pauseLongest))
            return value
        }
    }
}
