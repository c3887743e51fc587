import MailValues
import Membership

/// Decides when other members' starts and departures are written to disk.
///
/// A member can restart as often as it likes and each write waits for the disk, so most writes wait for the next tick.
struct MemberHistory: Sendable {
    enum Event: Sendable {
        /// A member has become alive or has left.
        case changed(Claim)
        /// Once a second.
        case tick
    }

    enum Action: Sendable, Equatable {
        case storeDeparture(Claim)
        case storeIncarnation(UInt64, of: NodeID)
    }

    /// The newest incarnation of each member.
    private(set) var seen: [NodeID: UInt64]
    /// The last claims of members that have left.
    private(set) var departed: [NodeID: Claim]
    private var unstored: Set<NodeID> = []
    private var departedSinceTick: Set<NodeID> = []

    init(seen: [NodeID: UInt64], departed: [NodeID: Claim]) {
        self.seen = seen
        self.departed = departed
    }

    /// Members that have left and not started since. A start does not wait for their answers.
    var absent: Set<NodeID> {
        Set(departed.values.filter { $0.incarnation >= seen[$0.node, default: 0] }.map(\.node))
    }

    mutating func handle(_ event: Event) -> [Action] {
        switch event {
        case .changed(let claim): return note(claim)
        case .tick:
            var actions: [Action] = []
            for node in unstored.sorted() {
                if let claim = departed[node] { actions.append(.storeDeparture(claim)) }
                if let incarnation = seen[node] { actions.append(.storeIncarnation(incarnation, of: node)) }
            }
            (unstored, departedSinceTick) = ([], [])
            return actions
        }
    }

    private mutating func note(_ claim: Claim) -> [Action] {
        let node = claim.node
        if claim.incarnation > seen[node, default: 0] {
            seen[node] = claim.incarnation
            unstored.insert(node)
        }
        guard claim.state == .left, departed[node].map(claim.outweighs) ?? true else { return [] }
        departed[node] = claim
        // Stored at once: after a restart this node would otherwise take the member for dead, and wait for it.
        if departedSinceTick.insert(node).inserted { return [.storeDeparture(claim)] }
        unstored.insert(node)
        return []
    }
}
