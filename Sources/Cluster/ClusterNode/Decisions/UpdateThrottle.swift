import MailValues

/// Lets one update of each member pass between two ticks, and keeps the newest of the rest for later.
///
/// Updates of addresses and keys are written to disk, and a member can send as many as it likes.
struct UpdateThrottle<Update: Sendable>: Sendable {
    private var passed: Set<NodeID> = []
    private var waiting: [NodeID: Update] = [:]

    /// Whether to apply an update now. If not, `update` replaces the waiting one, unless it is nil.
    mutating func admits(from node: NodeID, orKeeps update: Update? = nil) -> Bool {
        if passed.insert(node).inserted { return true }
        if let update { waiting[node] = update }
        return false
    }

    /// Begins a new period. Returns the updates to try again.
    mutating func tick() -> [Update] {
        defer { (passed, waiting) = ([], [:]) }
        return Array(waiting.values)
    }
}
