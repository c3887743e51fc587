/// The value that the members have agreed on under one name.
package struct Register: Sendable, Equatable {
    /// Zero if it was never written. Each change adds one.
    package var epoch: UInt64
    package var value: [UInt8]

    package init(epoch: UInt64 = 0, value: [UInt8] = []) { (self.epoch, self.value) = (epoch, value) }
}

/// Why there is no decision now. A change that was asked for may still take effect later.
package enum Undecided: Error, Sendable, Equatable, CustomStringConvertible {
    /// Two members vote, the other one is silent, and no etcd breaks the tie.
    case alone
    /// Two members vote, and the other one answers, but fails to store its vote.
    case unstored
    /// With the names of the members that did not answer.
    case tooFew(silent: [String])
    /// This node is starting or in no cluster, or the members have not all been upgraded.
    case notReady
    /// Each attempt was interrupted.
    case contended

    var isWorthRetrying: Bool { self == .contended || self == .unstored }

    package var description: String {
        switch self {
        case .alone: "the other member does not answer, and one of two cannot decide alone"
        case .unstored: "the other member cannot store its vote, and one of two cannot decide alone"
        case .tooFew(let silent): "too few members answer (no answer from \(silent.joined(separator: ", ")))"
        case .notReady: "the members are still starting, or some run an older version"
        case .contended: "the decision was interrupted, or etcd does not answer"
        }
    }

    package var advice: String {
        switch self {
        case .alone, .tooFew:
            "repair the cluster's network or start the silent members; "
                + "use `chappe force-leave` only for a member that is switched off for good"
        case .unstored: "run `chappe status` on the other member, and repair its store"
        case .notReady: "start all members, and finish the upgrade"
        case .contended: "the node tries again by itself; if this lasts, run `chappe doctor`"
        }
    }
}
