import HandoverProtocol
import Membership

extension MemberAvailability {
    /// Whether an admitted member can receive a handover, from its state and this node's links to it.
    init(_ state: MemberState?, isReached: Bool) {
        self =
            switch state {
            case .left: .left
            case .alive, .suspect: isReached ? .alive : .silent
            case .draining: isReached ? .drained : .silent
            case .joining, .parked, .dead, nil: .silent
            }
    }
}
