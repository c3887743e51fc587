/// Decides how long to wait for a node that has not answered yet.
///
/// A timeout alone cannot tell a frozen node from a busy one, but CPU time can. An overloaded node still uses
/// some. A node that is stopped by a signal, a debugger or the cgroup freezer uses none.
struct SilenceWatch {
    enum Decision: Equatable {
        case wait
        /// Open another connection and wait. A node that only waits for its disk uses CPU time to accept it.
        case probe
        case frozen
        case timedOut
    }

    private let timeout: Duration
    private let frozenAfter: Duration
    private var cpuTime: Duration?
    private var activeAt = Duration.zero
    private var hasProbed = false

    /// - Parameter cpuTime: the node's CPU time when the wait begins. If it is unknown, only `timeout` applies.
    init(timeout: Duration, frozenAfter: Duration, cpuTime: Duration?) {
        self.timeout = timeout
        self.frozenAfter = min(frozenAfter, timeout)
        self.cpuTime = cpuTime
    }

    mutating func check(waited: Duration, cpuTime current: Duration?) -> Decision {
        let isActive = current == nil || current != cpuTime
        if isActive { (cpuTime, activeAt, hasProbed) = (current, waited, false) }
        // The wait ends at the timeout anyway, so a node that froze just after the request is named as frozen too.
        let idleLimit = waited >= timeout ? frozenAfter * 0.75 : frozenAfter
        if hasProbed, waited - activeAt >= idleLimit { return .frozen }
        if waited >= timeout { return .timedOut }
        if isActive || hasProbed { return .wait }
        hasProbed = true
        return .probe
    }
}
