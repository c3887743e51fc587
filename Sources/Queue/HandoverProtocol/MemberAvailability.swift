/// The state of another member, as far as a handover depends on it.
package enum MemberAvailability: Sendable, Equatable {
    case alive
    /// Reachable but drained. It gets messages only if no other member is alive.
    case drained
    /// Down or cut off. It may come back.
    case silent
    /// It has completed a leave of its own.
    case left
    /// The operator has removed it with `force-leave`.
    case evicted

    package var isReachable: Bool { self == .alive || self == .drained }
    /// It is no longer a member.
    var isGone: Bool { self == .left || self == .evicted }
}
