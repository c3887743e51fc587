import MailValues

/// Tracks which control links are up, and since when the others are down.
struct LinkWatch: Sendable {
    /// Enough time for a link to reconnect, or for a failed member to be detected.
    static let patience: Duration = .seconds(15)

    private var linked: Set<NodeID> = []
    private var everLinked: Set<NodeID> = []
    private var missedSince: [NodeID: Timestamp] = [:]
    private var bypassed: Set<NodeID> = []

    func contains(_ node: NodeID) -> Bool { linked.contains(node) }

    /// Whether the link has been up at any time since this node started.
    func wasEverUp(_ node: NodeID) -> Bool { everLinked.contains(node) }

    /// Notes that this node has begun to connect to a member.
    mutating func expect(_ node: NodeID, now: Timestamp) {
        guard !linked.contains(node), missedSince[node] == nil else { return }
        missedSince[node] = now
    }

    mutating func up(_ node: NodeID) {
        linked.insert(node)
        everLinked.insert(node)
        bypassed.remove(node)
        missedSince[node] = nil
    }

    mutating func down(_ node: NodeID, now: Timestamp) {
        linked.remove(node)
        expect(node, now: now)
    }

    /// Call it while a detour to the member works.
    mutating func bypass(_ node: NodeID) {
        if !linked.contains(node) { bypassed.insert(node) }
    }

    /// Whether the member has answered on a detour since its link went down.
    ///
    /// † A refused connection then comes from a firewall, and does not show that the process has ended.
    func wasBypassed(_ node: NodeID) -> Bool { bypassed.contains(node) }

    mutating func forget(_ node: NodeID) {
        everLinked.remove(node)
        bypassed.remove(node)
        linked.remove(node)
        missedSince[node] = nil
    }

    /// Since when an expected link is down; nil if it is not.
    func silentSince(_ node: NodeID) -> Timestamp? { missedSince[node] }

    /// The same, but nil until `patience` has passed. A clock that was set back does not prolong that.
    func missing(_ node: NodeID, now: Timestamp) -> Timestamp? {
        guard let since = missedSince[node], now - since >= Self.patience || now < since else { return nil }
        return since
    }
}
