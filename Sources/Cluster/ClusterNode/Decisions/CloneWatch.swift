import MailValues
import Membership

/// Tracks clones: second processes with a member's key, from a copied disk or a cloned machine.
///
/// A clone keeps trying to start while the member runs. Members that see this report its address to the others.
struct CloneWatch: Sendable {
    enum Event: Sendable {
        /// A clone of a member has contacted this node. The address is nil if it sent none.
        case seen(NodeID, at: LinkContact?)
        /// Members report a clone of this node.
        case ownCloneSeen
        /// All clones that another member sees.
        case reported([NodeID: LinkContact?], by: NodeID)
        case evicted(NodeID)
        case tick
    }

    enum Action: Sendable, Equatable {
        case logClone(of: NodeID, at: LinkContact?)
        case logOwnClone(isRunning: Bool)
        /// Send `seenHere` to the members.
        case announce
    }

    /// A clone tries once a second. After this long without a try, it counts as stopped.
    static let silenceLongest: Duration = .seconds(15)

    private var seen: [NodeID: (address: LinkContact?, at: Uptime)] = [:]
    private var reported: [NodeID: [NodeID: LinkContact?]] = [:]
    private var ownCloneSeenAt: Uptime?

    var isOwnCloneSeen: Bool { ownCloneSeenAt != nil }
    var seenHere: [NodeID: LinkContact?] { seen.mapValues { $0.address } }

    /// The known addresses of each member's clones, whichever member saw them.
    func all(me: NodeID) -> [NodeID: Set<LinkContact>] {
        var all: [NodeID: Set<LinkContact>] = isOwnCloneSeen ? [me: []] : [:]
        for report in [seenHere] + Array(reported.values) {
            for (node, address) in report { all[node, default: []].formUnion([address].compactMap { $0 }) }
        }
        return all
    }

    mutating func handle(_ event: Event, now: Uptime) -> [Action] {
        switch event {
        case .seen(let node, let address):
            let known = seen[node]
            seen[node] = (address ?? known?.address, now)
            guard let known else { return [.logClone(of: node, at: address), .announce] }
            return address != nil && address != known.address ? [.announce] : []
        case .ownCloneSeen:
            defer { ownCloneSeenAt = now }
            return isOwnCloneSeen ? [] : [.logOwnClone(isRunning: true)]
        case .reported(let clones, let node):
            reported[node] = clones.isEmpty ? nil : clones
            return []
        case .evicted(let node):
            seen[node] = nil
            reported[node] = nil
            return []
        case .tick: return expire(now)
        }
    }

    private mutating func expire(_ now: Uptime) -> [Action] {
        var actions: [Action] = []
        if let at = ownCloneSeenAt, now - at > Self.silenceLongest {
            ownCloneSeenAt = nil
            actions.append(.logOwnClone(isRunning: false))
        }
        let count = seen.count
        seen = seen.filter { now - $0.value.at <= Self.silenceLongest }
        return seen.count == count ? actions : actions + [.announce]
    }
}
