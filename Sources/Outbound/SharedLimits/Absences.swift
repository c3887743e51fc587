import MailValues

/// Which members are down, and whose process has ended. It does no I/O.
///
/// † The kernel closes the connections of a process that ends, and then refuses new ones. A member that only falls silent
/// may be frozen, cut off or without power, and the providers still count its connections.
struct Absences {
    /// A refusal explains a death only within this time. A restart takes less.
    static let restartLongest = Duration.seconds(10)
    /// A member counts as down when its link closes. The refusal comes with the next attempt to connect.
    static let refusalDelayLongest = Duration.seconds(1)

    private var downSince: [NodeID: Timestamp] = [:]
    private var refusedAt: [NodeID: Timestamp] = [:]
    private var leases: [NodeID: Int64] = [:]

    /// A running process has named its lease in etcd.
    mutating func note(lease: Int64?, of node: NodeID) { (leases[node], refusedAt[node]) = (lease, nil) }

    /// A machine that refuses only after its silence has rebooted, and has closed nothing.
    mutating func connectionRefused(by node: NodeID, now: Timestamp) {
        if now - (downSince[node] ?? now) < Self.refusalDelayLongest { refusedAt[node] = now }
    }

    /// Returns the leases of the processes that have ended, each once.
    mutating func update(down: [NodeID], now: Timestamp) -> [Int64] {
        refusedAt = refusedAt.filter { node, at in
            downSince[node] == nil ? now - at < Self.restartLongest : down.contains(node)
        }
        downSince = Dictionary(down.map { ($0, downSince[$0] ?? now) }) { $1 }
        return down.compactMap { refusedAt[$0] == nil ? nil : leases.removeValue(forKey: $0) }
    }

    /// Whether a change between fixed shares and etcd goes on without this member.
    func isOverdue(_ node: NodeID, linger: Duration, now: Timestamp) -> Bool {
        downSince[node].map { now - $0 >= (refusedAt[node] == nil ? linger : Self.restartLongest) } ?? false
    }
}
