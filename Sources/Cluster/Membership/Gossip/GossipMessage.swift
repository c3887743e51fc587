package import ReplicatedFacts

/// What nodes say to each other about facts.
package enum GossipMessage: Sendable, Hashable {
    /// New urgent facts of the sender.
    case push([TravellingFact])
    /// The sum of the sender's marks: who has another one answers with its digest. `statements`, here and below: what the
    /// sender holds of statements that prove themselves, with each round.
    case summary(UInt64, statements: StatementSums? = nil)
    /// How far the sender knows everybody. `asks`: the sender wants to be asked back if it knows more.
    case digest(FactDigest, asks: Bool, statements: StatementSums? = nil)
    /// What the receiver lacked by its digest; `isCut`: there is more where this came from.
    case deltas([FactDelta], isCut: Bool)

    var statements: StatementSums? {
        switch self {
        case .summary(_, let statements), .digest(_, _, let statements): statements
        case .push, .deltas: nil
        }
    }
}

/// How facts spread.
package struct GossipSettings: Sendable, Equatable {
    /// Between two rounds, each with one peer, all of them in turn.
    package var roundInterval: Duration = .milliseconds(200)
    /// The same, where nothing was news for a while: all that a round can find then is what was lost.
    package var quietInterval: Duration = .seconds(1)
    /// The longest time of frequent rounds after a change.
    package var stirredFor: Duration = .seconds(1)
    /// At least so long between two signatures; the first fact after a silence is signed at once.
    package var sealInterval: Duration = .milliseconds(10)
    /// About how many octets of facts one frame carries; a frame may have 1 MiB.
    package var frameOctets = 256 * 1024

    package init() {}
}
