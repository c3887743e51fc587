import MailValues

/// Claims about a member that came from only one other member.
///
/// They need a second source. Otherwise a compromised node could report any member as gone, or give it a
/// number that it can never exceed.
struct UnconfirmedClaims: Sendable {
    private struct Statement: Sendable {
        var teller: NodeID
        var claim: Claim
    }

    /// Of each member the greatest claim that nobody else has confirmed.
    private var statements: [NodeID: Statement] = [:]

    var count: Int { statements.count }

    /// The lesser of two members' claims, which both support; nil if there is no second one.
    mutating func agreed(_ claim: Claim, by teller: NodeID, above known: Claim, witnesses: Int) -> Claim? {
        guard witnesses > 1 else {
            statements[claim.node] = nil
            return claim
        }
        guard let statement = statements[claim.node], statement.claim.outweighs(known) else {
            statements[claim.node] = Statement(teller: teller, claim: claim)
            return nil
        }
        if statement.teller == teller {
            if claim.outweighs(statement.claim) {
                statements[claim.node] = Statement(teller: teller, claim: claim)
            }
            return nil
        }
        guard claim.outweighs(statement.claim) else { return claim }
        statements[claim.node] = Statement(teller: teller, claim: claim)
        return statement.claim
    }

    mutating func forget(_ node: NodeID) { statements[node] = nil }
}
