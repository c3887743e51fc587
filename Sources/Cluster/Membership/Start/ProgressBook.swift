package import MailValues

/// The progress marks that a node keeps for the other members, to send each its own back after a restart.
package struct ProgressBook: Sendable {
    /// The count that this node's store had at the start.
    package var storedCount: UInt64 = 0
    /// The newest mark of each other member.
    package private(set) var newest: [NodeID: ProgressMark] = [:]
    /// The last mark of the incarnation before. A member that started alone may send a new mark before it gets this one.
    private var previous: [NodeID: ProgressMark] = [:]

    package init() {}

    /// The signature is not checked here: only the mark's owner acts on it.
    package mutating func keep(_ mark: ProgressMark) {
        if let held = newest[mark.node] {
            guard (mark.incarnation, mark.count) > (held.incarnation, held.count) else { return }
            if mark.incarnation > held.incarnation { previous[mark.node] = held }
        }
        newest[mark.node] = mark
    }

    func marks(of node: NodeID) -> [ProgressMark] { [previous[node], newest[node]].compactMap { $0 } }

    mutating func forget(where isGone: (NodeID) -> Bool) {
        newest = newest.filter { !isGone($0.key) }
        previous = previous.filter { !isGone($0.key) }
    }
}
