import ClusterInterface
import MailValues

/// The answers to one request. It holds the only rules about how many members are enough.
struct Tally: Sendable {
    /// Each majority shares a voter with each half. Of two members, one is a half and no majority.
    enum Share { case half, majority }

    let membership: Agreement.Membership
    var answers: [NodeID: VoterAnswer]
    /// Members whose version stores no tables.
    var older: Set<NodeID> = []

    var newest: RegisterTable? { answers.values.compactMap(\.table).max { $0.stamp < $1.stamp } }
    var highestPromise: Ballot? { answers.values.compactMap(\.promised).max() }
    var voters: Set<Voter> { Set(answers.map { Voter(node: $0, disk: $1.disk) }) }
    var silent: [MemberIdentity] { membership.members.filter { answers[$0.id] == nil } }

    var shortage: Undecided {
        if silent.isEmpty || answers[membership.own] == nil { return .notReady }
        // With a third voter, the other member may have won a decision without this one.
        let voterCount = newest.map { Set($0.voters.union($0.formerVoters).map(\.node)).count } ?? 0
        return membership.members.count == 2 && voterCount <= 2 ? .alone : .tooFew(silent: silent.map(\.name))
    }

    func has(
        _ share: Share, of table: RegisterTable, where agrees: (VoterAnswer) -> Bool = { _ in true }
    ) -> Bool {
        has(share, of: table.voters, agrees)
            && (table.formerVoters.isEmpty || has(share, of: table.formerVoters, agrees))
    }

    /// † A voter that is gone still counts as one that may have agreed to something else. Only if too few voters are
    /// left for that, all that are left decide. The members that do not vote yet must answer then, because they may
    /// have the only record of a decision.
    private func has(_ share: Share, of voters: Set<Voter>, _ agrees: (VoterAnswer) -> Bool) -> Bool {
        var (left, agreeing) = (0, 0)
        for voter in voters where !membership.hasLeft(voter.node) {
            let answer = answers[voter.node]
            guard answer?.disk ?? voter.disk == voter.disk else { continue }
            left += 1
            if let answer, agrees(answer) { agreeing += 1 }
        }
        guard left > 0 else { return silent.isEmpty && answers.values.allSatisfy(agrees) }
        return agreeing == left && silent.allSatisfy { older.contains($0.id) }
            || 2 * agreeing >= voters.count + (share == .majority ? 1 : 0)
    }

    /// The newest table, if these answers prove that it is decided.
    var decided: RegisterTable? {
        newest.flatMap { table in has(.majority, of: table) { $0.stamp == table.stamp } ? table : nil }
    }
}
