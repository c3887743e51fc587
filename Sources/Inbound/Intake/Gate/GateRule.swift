import Campaigns
package import Reputation

/// How far one listener follows what is known of clients and accounts.
///
/// The operator's order is obeyed whatever stands here, but where nothing is asked at all.
package enum GateRule: String, CaseIterable, Sendable {
    /// Nobody asks, and nothing is counted.
    case off
    /// Counted and noted, and nothing follows.
    case note
    /// Who deserves it is answered slowly, and refused only by order.
    case slow
    /// Who deserves it is refused.
    case refuse

    package func consequence(of opinion: GateOpinion) -> Rating.Consequence {
        if self == .off { return .none }
        if opinion.cause == .order { return opinion.consequence }
        switch self {
        case .off, .note: return .none
        case .slow: return min(opinion.consequence, .slowDown)
        case .refuse: return opinion.consequence
        }
    }
}

/// How far one listener follows what is said of messages.
package enum CampaignRule: String, CaseIterable, Sendable {
    /// Nobody looks for fingerprints.
    case off
    /// Campaigns of other nodes are recorded; those that the operator added are held.
    case note
    /// Held, whoever says so.
    case hold
    /// Campaigns of two nodes, this node or the operator are refused; those of one other node are held.
    case reject

    package enum Action: Sendable, Equatable { case take, note, hold, reject }

    package func action(about opinion: CampaignOpinion) -> Action {
        guard opinion.decision != .none else { return .take }
        switch self {
        case .off: return .take
        case .note: return opinion.isOrder ? .hold : .note
        case .hold: return .hold
        case .reject: return opinion.decision == .act ? .reject : .hold
        }
    }
}
