package import MailValues
internal import ReplicatedFacts

/// What the operator has ordered about a subject, if anything.
package enum Ordered: Sendable, Hashable, CaseIterable {
    case nothing
    /// The operator has blocked it.
    case against
    /// Released, or acquitted: until the order is over no node's own judgement counts.
    case `for`
}

/// What a node may do about a block.
///
/// One other node's report never causes a refusal, because that node may be misconfigured or compromised.
package enum BlockDecision: Int, Sendable, Comparable {
    case none
    /// Slow down and look twice: what one other node says.
    case slowDown
    case refuse

    package static func < (left: BlockDecision, right: BlockDecision) -> Bool {
        left.rawValue < right.rawValue
    }

    /// `follows`: whether this node's settings let it follow what others agree on.
    package static func decide(
        _ view: BlockFact.View, at node: NodeID, ordered: Ordered, isProtected: Bool, follows: Bool
    ) -> BlockDecision {
        if isProtected { return .none }  // not even by order: a mistake would block our own networks
        switch ordered {
        case .for: return .none
        case .against: return .refuse
        case .nothing: break
        }
        if view.origins.contains(node) { return .refuse }  // our own evidence
        guard follows, !view.origins.isEmpty else { return .none }
        return Merge.isWitnessed(by: view.origins) ? .refuse : .slowDown
    }
}
