import MailValues

/// What others say of a member that the member itself did not say to us, until enough of them say it.
///
/// A member's number of starts and of refutations, and whether it leaves, are its own to say. One node that was taken over
/// could otherwise declare any other gone, or give it a number that the other can never reach again.
struct UnconfirmedClaims: Sendable {
    private struct Statement: Sendable {
        var teller: NodeID
        var claim: Claim
    }

    /// Of each member the greatest claim that nobody else has confirmed.
    private var statements: [NodeID: Statement] = [:]

    var count: Int { statements.count }

    /// What this and the statements of others come to: the lesser of two claims is what both tellers vouch for, since each
    /// claim outweighs all below it. Nil: this teller stands alone.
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
