package import FilterValues

/// The findings that come from what the site remembers about senders.
package enum HistoryFinding: String, Sendable, CaseIterable {
    case good = "history.good"
    case bad = "history.bad"
    case neutral = "history.neutral"
    case firstContact = "history.first-contact"
    case similarDomain = "history.similar-domain"
    case knownName = "history.known-name"
    case unknownThread = "history.unknown-thread"
    case backscatter = "history.backscatter"
    case strangerRequest = "history.stranger-request"
    case impostorRequest = "history.impostor-request"

    /// The cause of the rules that find a request for money, a login or secrecy.
    package static let requestCause = "request"
    /// The cause of all bonuses for a sender that the site knows. Only the largest counts.
    package static let trustCause = "known"

    package var kind: FindingKind {
        let (weight, cause, summary) = definition
        return FindingKind(rawValue, weight: weight, cause: cause, summary: summary)
    }

    /// - Parameter share: of the highest weight.
    package func finding(_ evidence: String, share: Double = 1) -> Finding {
        let kind = kind
        return Finding(kind.name, weight: kind.weight * share, evidence: evidence, cause: kind.cause)
    }

    private var definition: (weight: Double, cause: String?, summary: String) {
        switch self {
        case .good: (-4, Self.trustCause, "The authenticated sender has sent good mail for weeks")
        case .bad: (3, nil, "Mail of the authenticated sender was taught as spam")
        case .neutral: (0, nil, "The history of the authenticated sender earns no bonus")
        case .firstContact: (0.2, nil, "The sender has sent no good mail before today")
        case .similarDomain:
            (1.5, "look-alike", "The domain in From or Reply-To looks like a correspondent's")
        case .knownName: (1, "sender-name", "A new address has the name of a correspondent")
        case .unknownThread: (0.5, nil, "A new sender replies to a message that this site did not send")
        case .backscatter: (3, nil, "A bounce returns a message that this site did not send")
        case .strangerRequest: (2.5, "history-request", "A first contact asks for money, a login or a favour")
        case .impostorRequest:
            (
                4.5, "history-request",
                "A sender that poses as a correspondent asks for money, a login or a favour"
            )
        }
    }
}
