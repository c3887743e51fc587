import MailValues
import Timers

/// How a table is changed: get a ballot's newest table decided, and then its successor.
extension Agreement {
    static let attemptsMost = 6
    static let backOffFirst = Duration.milliseconds(40)

    /// A decided table that this node may follow with another one.
    struct Proposal {
        var table: RegisterTable
        /// The members that take part.
        let tally: Tally
        /// Nil if the ballot is this node's.
        var etcd: (any EtcdRegisters)?
    }

    /// Applies `change` to the current table, and returns the decided result.
    ///
    /// - Parameter needsEtcd: The change must not be made by a vote.
    /// - Parameter change: May be called several times, also with its own result.
    func decide(
        needsEtcd: Bool = false, _ change: @escaping @Sendable (inout RegisterTable) -> Void
    ) async throws(Undecided) -> RegisterTable {
        let start = seams.uptime()
        var failure = Undecided.contended
        for attempt in 0..<Self.attemptsMost where !Task.isCancelled {
            let tally = try await lookAfterRivals(since: start) { result(of: change, in: $0) != nil }
            guard tally.newest != nil else { throw .notReady }
            if let table = result(of: change, in: tally) { return table }
            do {
                return try await proposing(after: tally, since: start) { [self] tally in
                    var proposal = try await open(after: tally, needsEtcd: needsEtcd)
                    // This may have interrupted a change of the voters. Until that ends, the former ones cannot be spared.
                    try await propose({ $0.formerVoters = [] }, &proposal)
                    try await propose(change, &proposal)
                    return await announce(proposal)
                }
            } catch {
                failure = error as? Undecided ?? .contended
                guard failure.isWorthRetrying else { throw failure }
                await seams.backOff(Self.backOffFirst * (1 << attempt))
            }
        }
        throw Task.isCancelled ? .contended : failure
    }

    /// The decided table, if the change would leave it as it is.
    private func result(of change: (inout RegisterTable) -> Void, in tally: Tally) -> RegisterTable? {
        tally.decided.flatMap {
            $0.stamp == latest?.stamp && $0.changed(by: change, after: tally) == $0 ? $0 : nil
        }
    }

    func open(after tally: Tally, needsEtcd: Bool = false) async throws(Undecided) -> Proposal {
        if let newest = tally.newest, newest.isInEtcd, tally.highestPromise == newest.stamp.ballot,
            tally.has(.half, of: newest), let etcd = seams.etcd(),
            let table = await successor(of: newest, in: etcd, tally.membership)
        {
            guard tally.has(.half, of: table) else { throw tally.shortage }
            try await store(table, on: .half, after: tally)
            return Proposal(table: table, tally: tally, etcd: etcd)
        }
        guard !needsEtcd else { throw .contended }
        return try await vote(after: tally)
    }

    /// etcd's table, unless etcd is silent, was reset, or is behind the members.
    func successor(
        of table: RegisterTable, in etcd: any EtcdRegisters, _ membership: Membership
    ) async -> RegisterTable? {
        let found = await etcd.read(membership.etcdKey).flatMap(RegisterTable.init(octets:))
        return found?.continues(table) == true ? found : nil
    }

    /// Wins a new ballot. From then on, too few members accept the tables of etcd or of an earlier vote.
    ///
    /// The first table of a cluster needs all members, because no table says yet who votes.
    func vote(after tally: Tally) async throws(Undecided) -> Proposal {
        guard tally.newest.map({ tally.has(.majority, of: $0) }) ?? tally.silent.isEmpty,
            let record = ownRecord
        else { throw tally.shortage }
        let rounds = [tally.highestPromise, record.promised, latest?.stamp.ballot].map { $0?.round ?? 0 }
        let ballot = Ballot(round: (rounds.max() ?? 0) + 1, owner: record.voter)
        let promises = await ask(.promise(ballot), after: tally)
        // † Its own stored promise keeps this node from using the ballot again after a crash.
        guard promises.answers[record.voter.node] != nil, promises.highestPromise == ballot else {
            throw .contended
        }
        guard promises.newest.map({ promises.has(.majority, of: $0) }) ?? promises.silent.isEmpty else {
            throw promises.newest?.needs(record.voter) == true ? .unstored : .contended
        }
        var table = promises.newest ?? RegisterTable(stamp: Stamp(ballot: ballot), voters: promises.voters)
        (table.stamp, table.isInEtcd) = (Stamp(ballot: ballot), false)
        // A member whose promise is late still takes part, so that it gets the tables and a vote.
        var members = promises
        if hasEnoughPromises(promises, after: tally) {
            members.answers.merge(tally.answers) { promise, _ in promise }
        }
        try await store(table, on: .majority, after: members)
        return Proposal(table: table, tally: members)
    }

    /// Whether the members that have promised can decide without the late ones, also after new members have become voters.
    ///
    /// A change of the voters that needs a slow new member would block all decisions.
    func hasEnoughPromises(_ promises: Tally, after last: Tally) -> Bool {
        guard let table = last.newest, promises.answers[last.membership.own] != nil else { return false }
        var next = table
        next.voters = voters(after: table, last)
        return promises.has(.majority, of: table) && promises.has(.majority, of: next)
    }

    func propose(_ change: (inout RegisterTable) -> Void, _ proposal: inout Proposal) async throws(Undecided)
    {
        var next = proposal.table.changed(by: change, after: proposal.tally)
        guard next != proposal.table else { return }
        next.stamp.number += 1
        next.stamp.time = UInt64(clamping: seams.clock().milliseconds)
        if let etcd = proposal.etcd {
            let (expected, octets) = (proposal.table.stamp, next.octets)
            let stored = await etcd.update(proposal.tally.membership.etcdKey) { old in
                old.flatMap(Stamp.init(octets:)) == expected ? octets : old ?? []
            }
            guard stored == octets else { throw .contended }
        }
        try await store(next, on: proposal.etcd == nil ? .majority : .half, after: proposal.tally)
        proposal.table = next
    }

    @discardableResult
    func announce(_ proposal: Proposal) async -> RegisterTable {
        _ = await answers(to: .decided(proposal.table.stamp), of: Array(proposal.tally.answers.keys))
        return proposal.table
    }

    /// † What etcd has chosen counts only once it is on the members' disks, where each later vote finds it.
    private func store(
        _ table: RegisterTable, on share: Tally.Share, after tally: Tally
    ) async throws(Undecided) {
        let stored = await ask(.store(table), after: tally)
        guard stored.has(share, of: table, where: { $0.stamp == table.stamp }) else { throw .contended }
        // † A voter may have changed its own registers before it stored this table. The next attempt includes them.
        guard stored.answers.allSatisfy({ $1.ownRegisters == tally.answers[$0]?.ownRegisters }) else {
            throw .contended
        }
        learn(table, isDecided: true)
    }
}

extension RegisterTable {
    /// Includes what the voters have stored in their own registers.
    func changed(by change: (inout RegisterTable) -> Void, after tally: Tally) -> RegisterTable {
        var table = self
        for answer in tally.answers.values { table.adopt(answer.ownRegisters) }
        change(&table)
        return table
    }

    /// Whether this is that table, or a later one of its ballot.
    func continues(_ other: RegisterTable) -> Bool {
        stamp.ballot == other.stamp.ballot && stamp >= other.stamp
    }
}
