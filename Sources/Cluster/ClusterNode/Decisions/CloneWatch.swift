import MailValues
import Membership

/// Tracks copies: second processes with a member's key, from a copied disk or a cloned machine.
///
/// A copy keeps trying to start while the member runs. Members that see this report its address to the others.
struct CopyWatch: Sendable {
    enum Event: Sendable {
        /// A copy of a member has contacted this node. The address is nil if it sent none.
        case seen(NodeID, at: LinkContact?)
        /// Members report a copy of this node.
        case ownCopySeen
        /// All copies that another member sees.
        case reported([NodeID: LinkContact?], by: NodeID)
        case evicted(NodeID)
        case tick
    }

    enum Action: Sendable, Equatable {
        case logCopy(of: NodeID, at: LinkContact?)
        case logOwnCopy(isRunning: Bool)
        /// Send `seenHere` to the members.
        case announce
    }

    /// A copy tries once a second. After this long without a try, it counts as stopped.
    static let silenceLongest: Duration = .seconds(15)

    private var seen: [NodeID: (address: LinkContact?, at: Uptime)] = [:]
    private var reported: [NodeID: [NodeID: LinkContact?]] = [:]
    private var ownCopySeenAt: Uptime?

    var isOwnCopySeen: Bool { ownCopySeenAt != nil }
    var seenHere: [NodeID: LinkContact?] { seen.mapValues { $0.address } }

    /// The known addresses of each member's copies, whichever member saw them.
    func all(me: NodeID) -> [NodeID: Set<LinkContact>] {
        var all: [NodeID: Set<LinkContact>] = isOwnCopySeen ? [me: []] : [:]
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
            guard let known else { return [.logCopy(of: node, at: address), .announce] }
            return address != nil && address != known.address ? [.announce] : []
        case .ownCopySeen:
            defer { ownCopySeenAt = now }
            return isOwnCopySeen ? [] : [.logOwnCopy(isRunning: true)]
        case .reported(let copies, let node):
            reported[node] = copies.isEmpty ? nil : copies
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
        if let at = ownCopySeenAt, now - at > Self.silenceLongest {
            ownCopySeenAt = nil
            actions.append(.logOwnCopy(isRunning: false))
        }
        let count = seen.count
        seen = seen.filter { now - $0.value.at <= Self.silenceLongest }
        return seen.count == count ? actions : actions + [.announce]
    }
}
