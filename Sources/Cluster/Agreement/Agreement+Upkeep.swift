import ClusterInterface
import MailValues
import Synchronization
import Timers

/// The background work: the first table, changes of the voters, and passing the ballot to etcd.
extension Agreement {
    private static let pause = Duration.milliseconds(100)
    private static let (intervalShortest, intervalIdle) = (Duration.milliseconds(250), Duration.seconds(5))
    /// The member with the lowest id does the work. The others join in after this many steps.
    private static let patienceSteps = 3
    /// In a larger cluster, an idle member asks only its neighbours, so that its other links can close (decision 13).
    private static let fullMeshMost = 5
    /// In such a cluster, only this many idle members check that etcd still has the ballot. Each reads the whole table.
    private static let etcdReaderCount = 2

    package func run() async {
        changes.request()
        await changes.run(pause: Self.pause, timeout: { interval }, step)
    }

    /// Members that have only just joined must have the table before this node goes.
    package func handOver() async {
        state.withLock { ($0.unsettledSteps, $0.failedSteps) = (Self.patienceSteps, 0) }
        // The second step waits for the members that a ballot has left behind.
        for _ in 0..<2 { await step() }
    }

    /// One round of `run`.
    package func step() async {
        noteMembersWithoutVote()
        if await isUnchanged() { return }
        let members = membership?.members ?? []
        state.withLock { if $0.settledMembers != members { $0.failedSteps = 0 } }
        let isSettled = await settleDespiteRivals()
        state.withLock {
            $0.unsettledSteps = isSettled ? 0 : $0.unsettledSteps + 1
            $0.settledMembers = members
        }
    }

    /// Whether the members are the same, and etcd and both neighbours in the ring of ids have this node's table.
    private func isUnchanged() async -> Bool {
        guard let membership, membership.members.count > Self.fullMeshMost, let table = latest,
            table.formerVoters.isEmpty,
            state.withLock({
                $0.unsettledSteps == 0 && $0.settledMembers == membership.members
                    && $0.decided?.stamp == table.stamp
            })
        else { return false }
        let ring = membership.members.filter(\.isAlive).map(\.id).sorted()
        guard let place = ring.firstIndex(of: membership.own) else { return false }
        let asked = Set((-1...1).map { ring[(place + $0 + ring.count) % ring.count] }).sorted()
        var answers = await answers(to: .look(having: table.stamp), of: asked)
        guard
            asked.allSatisfy({
                answers[$0]?.stamp == table.stamp && answers[$0]?.promised == table.stamp.ballot
            })
        else { return false }
        answers[membership.own]?.table = table
        let tally = Tally(membership: membership, answers: answers)
        guard tally.voters.isSubset(of: table.voters) else { return false }
        if table.isInEtcd, place >= Self.etcdReaderCount { return true }
        return await etcdWithoutBallot(tally) == nil
    }

    /// The time until the next step, unless the members change.
    var interval: Duration? {
        guard let membership else { return nil }
        // etcd gets about as many requests from a large cluster as from a small one.
        let idle = Self.intervalIdle * max(1, (membership.members.count - 1) / 2)
        let (steps, failures) = state.withLock { ($0.unsettledSteps, $0.failedSteps) }
        return steps == 0 ? idle : min(Self.intervalShortest * min(steps, 4) * max(failures, 1), idle)
    }

    /// A join causes other decisions too, which must not delay the new member's vote.
    ///
    /// Each ballot makes the members sync. So after a step whose ballots have all failed, the next steps try only one.
    private func settleDespiteRivals() async -> Bool {
        let (start, hasFailed) = (seams.uptime(), state.withLock { $0.failedSteps > 0 })
        for attempt in 0..<Self.attemptsMost where !Task.isCancelled {
            do {
                let isSettled = try await settle(since: start)
                state.withLock { $0.failedSteps = 0 }
                return isSettled
            } catch {
                guard (error as? Undecided)?.isWorthRetrying == true else { return false }
                guard !hasFailed, !includesAllMembers || latest?.formerVoters.isEmpty == false else { break }
                await seams.backOff(Self.backOffFirst * (1 << attempt))
            }
        }
        state.withLock { $0.failedSteps += 1 }
        return false
    }

    /// Returns whether nothing is left to do.
    private func settle(since start: Timestamp) async throws -> Bool {
        let tally = try await lookAfterRivals(since: start)
        let etcd = await etcdWithoutBallot(tally)
        let isAnyStarting = tally.silent.contains { $0.isAlive && !isOlder($0.id) }
        if etcd == nil, let table = tally.newest, table.stamp == state.withLock({ $0.decided?.stamp }),
            table.stamp == latest?.stamp, table.formerVoters.isEmpty,
            table.voters == voters(after: table, tally), tally.highestPromise == table.stamp.ballot,
            table.changed(by: { _ in }, after: tally) == table
        {
            await resend(table, after: tally)
            return !isAnyStarting
        }
        guard
            tally.answers.keys.min() == tally.membership.own
                || state.withLock({ $0.unsettledSteps }) >= Self.patienceSteps
        else { return false }
        try await proposing(after: tally, since: start) { [self] tally in
            var proposal = try await etcd == nil ? open(after: tally) : vote(after: tally)
            try await changeVoters(&proposal)
            if let etcd { try await passBallot(to: etcd, &proposal) }
            await announce(proposal)
        }
        return !isAnyStarting
    }

    /// Sends a decided table to the members that have missed it.
    ///
    /// That needs no ballot. With one, a member whose disk hangs would cause slow proposals without end, and decisions would wait for them.
    private func resend(_ table: RegisterTable, after tally: Tally) async {
        let behind = tally.answers.filter { $1.stamp != table.stamp }.map(\.key)
        guard !behind.isEmpty else { return }
        let stored = await answers(to: .store(table), of: behind, within: Self.syncTimeout).map(\.key)
        _ = await answers(to: .decided(table.stamp), of: stored)
    }

    /// etcd, if it answers but cannot decide: it is new, was reset, or a vote has taken its ballot.
    private func etcdWithoutBallot(_ tally: Tally) async -> (any EtcdRegisters)? {
        guard let etcd = seams.etcd(), let octets = await etcd.read(tally.membership.etcdKey) else {
            return nil
        }
        guard let newest = tally.newest, tally.highestPromise == newest.stamp.ballot else { return etcd }
        return RegisterTable(octets: octets)?.continues(newest) == true ? nil : etcd
    }

    /// The members that have answered, and the voters that are only silent.
    func voters(after table: RegisterTable, _ tally: Tally) -> Set<Voter> {
        tally.voters.union(
            table.voters.filter {
                tally.answers[$0.node] == nil && !tally.membership.hasLeft($0.node) && !isOlder($0.node)
            })
    }

    /// † In two decisions. After a direct change, the old and the new voters could each have a majority of their own.
    private func changeVoters(_ proposal: inout Proposal) async throws(Undecided) {
        try await propose({ $0.formerVoters = [] }, &proposal)
        let wanted = voters(after: proposal.table, proposal.tally)
        guard wanted != proposal.table.voters else { return }
        try await propose({ ($0.formerVoters, $0.voters) = ($0.voters, wanted) }, &proposal)
        try await propose({ $0.formerVoters = [] }, &proposal)
    }

    /// † A ballot is passed on once, so an old and a new etcd never have the same one.
    private func passBallot(to etcd: any EtcdRegisters, _ proposal: inout Proposal) async throws(Undecided) {
        try await propose({ $0.isInEtcd = true }, &proposal)
        let table = proposal.table
        let stored = await etcd.update(proposal.tally.membership.etcdKey) { old in
            table.isNewer(than: old.flatMap(RegisterTable.init(octets:))) ? table.octets : old ?? []
        }
        guard stored != nil else { throw .contended }
    }
}
