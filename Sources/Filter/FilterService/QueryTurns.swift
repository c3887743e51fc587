import DNSResolution
import Synchronization
import Timers

/// Lets a limited number of messages query DNS and scanners at once, so that a burst does not overload them.
///
/// One tenant's backlog must not delay the others. So a message skips the queue if its own tenant has few messages here.
final class QueryTurns: Sendable {
    /// Counts the messages that wait or query, by their tenant.
    struct Census {
        /// A tenant is small if its count times this factor is below the largest tenant's count.
        static let lead = 4

        private let passingMost: Int
        private var counts: [String?: Int] = [:]
        private var passing = 0

        init(passingMost: Int) { self.passingMost = passingMost }

        /// Returns whether the message skips the queue. Only a limited number may, or many small tenants could overload DNS.
        mutating func enter(_ tenant: String?) -> Bool {
            counts[tenant, default: 0] += 1
            guard counts.count > 1, let largest = counts.values.max(),
                Self.lead * counts[tenant, default: 0] < largest, passing < min(largest, passingMost)
            else { return false }
            passing += 1
            return true
        }

        mutating func leave(_ tenant: String?, hasPassed: Bool) {
            counts[tenant] = counts[tenant].flatMap { $0 > 1 ? $0 - 1 : nil }
            if hasPassed { passing -= 1 }
        }
    }

    /// After this time a message waits for a slow server, not for this node, and frees its slot.
    static let holdLongest = Duration.seconds(1)

    private let slots: Slots
    private let census: Mutex<Census>

    init(_ count: Int) {
        slots = Slots(count)
        census = Mutex(Census(passingMost: count))
    }

    var waitingCount: Int { slots.waitingCount }

    /// Runs `body` after at most `wait`.
    ///
    /// - Parameter tenant: Nil stands for the provider's own mail.
    /// - Parameter isPaused: While it is true, a message in the queue goes on waiting.
    func run<Value: Sendable>(
        for tenant: String?, waitingAtMost wait: Duration, isPaused: () -> Bool, _ body: () async -> Value
    ) async -> Value {
        let passes = census.withLock { $0.enter(tenant) }
        defer { census.withLock { $0.leave(tenant, hasPassed: passes) } }
        if passes { return await PreferredLookups.$areCurrent.withValue(true) { await body() } }
        return await slots.with(
            waitingAtMost: wait, holdingAtMost: Self.holdLongest, isPaused: isPaused, body)
    }
}
