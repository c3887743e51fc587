package import AdminProtocol
package import Membership

extension MemberRow.State {
    /// The state that `chappe members` shows. The member itself and all others use this one rule.
    package init(_ state: MemberState?, _ load: MemberLoad?) {
        self =
            switch state {
            case .joining: .joining
            case .alive, .draining:
                if load?.isQuarantined == true {
                    .quarantined
                } else if load?.isSick == true {
                    .sick
                } else if load?.isLeaving == true {
                    .leaving
                } else {
                    state == .draining ? .draining : .alive
                }
            case .parked: .parked
            case .suspect: .suspect
            case .dead: .dead
            case .left: .left
            case nil: .quarantined
            }
    }
}

extension MemberRow.Load {
    package init(_ load: MemberLoad, hasSections: Bool) {
        self.init(
            version: load.release,
            configuration: String(load.digest(withSections: hasSections), radix: 16),
            queuedMessages: Int(clamping: load.queuedMessages),
            queuedOctets: Int(clamping: load.queuedOctets),
            freeOctets: Int(clamping: load.freeOctets),
            acceptedPerMinute: Int(clamping: load.acceptedPerMinute), isReady: load.isReady,
            set: load.admittedSet)
        if load.quarantinedMessages > 0 { quarantinedMessages = Int(clamping: load.quarantinedMessages) }
        if load.isDiskFull { isDiskFull = true }
    }
}
