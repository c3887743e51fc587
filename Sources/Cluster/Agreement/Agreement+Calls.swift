import ClusterInterface
import MailValues
import QueueEngine
import Synchronization
import Timers

/// Both ends of the call to a voter.
extension Agreement {
    static let call = "agreement/vote"
    static let recordKey = Array("agreement/voter".utf8)
    static let lookTimeout = Duration.seconds(1)
    static let syncTimeout = Duration.seconds(4)
    /// After this time, a proposal goes on without the voters that it does not need.
    static let stragglerPatience = Duration.milliseconds(500)

    /// Asks all members for their tables. Later requests go only to those that answer, so a frozen one delays once.
    ///
    /// - Parameter last: Only the members that answered then are asked.
    func look(after last: Tally? = nil) async throws(Undecided) -> Tally {
        guard seams.isConfirmed(), let membership else { throw .notReady }
        let own = latest
        let asked = membership.members.map(\.id).filter { last == nil || last?.answers[$0] != nil }
        var answers = await answers(to: .look(having: own?.stamp), of: asked)
        for (node, answer) in answers where answer.stamp == own?.stamp { answers[node]?.table = own }
        guard answers[membership.own] != nil else { throw .notReady }
        let tally = Tally(membership: membership, answers: answers, older: state.withLock { $0.older })
        if let newest = tally.newest { learn(newest, isDecided: tally.decided != nil) }
        return tally
    }

    /// Makes a request that needs a sync. One slow disk must not delay each decision, so a late member is asked again only if it is needed.
    ///
    /// The second request waits for the sync of the first, and causes none of its own.
    func ask(_ request: VoterRequest, after last: Tally) async -> Tally {
        let (asked, start) = (Array(last.answers.keys), seams.uptime())
        let quick = await answers(to: request, of: asked, within: Self.stragglerPatience)
        var tally = Tally(membership: last.membership, answers: quick, older: last.older)
        let late = asked.filter { quick[$0] == nil }
        // The clock of the timeout is finer than `uptime`.
        guard seams.uptime() - start > Self.stragglerPatience * 0.9,
            needs(late, for: request, tally, after: last)
        else { return tally }
        let slow = await answers(to: request, of: late, within: Self.syncTimeout - Self.stragglerPatience)
        tally.answers.merge(slow) { $1 }
        return tally
    }

    /// A member without a vote counts as needed, because it gets one only if it takes part in a ballot.
    private func needs(_ late: [NodeID], for request: VoterRequest, _ tally: Tally, after last: Tally) -> Bool
    {
        // A ballot needs its owner's promise.
        if case .promise = request, late.contains(last.membership.own) { return true }
        let table = if case .store(let new) = request { new } else { last.newest }
        guard let table, tally.has(.majority, of: table) else { return true }
        return !last.voters.filter { late.contains($0.node) }.isSubset(of: table.fullVoters)
    }

    func answers(
        to request: VoterRequest, of nodes: [NodeID], within timeout: Duration = Agreement.lookTimeout
    ) async -> [NodeID: VoterAnswer] {
        let results = await cluster.call(Self.call, onEach: nodes, request.octets, timeout: timeout)
        state.withLock { state in
            for (node, result) in results {
                switch result {
                case .success: state.older.remove(node)
                case .failure(let failure): if seams.isUnsupported(failure) { state.older.insert(node) }
                }
            }
        }
        return results.compactMapValues { (try? $0.get()).flatMap(VoterAnswer.init(octets:)) }
    }

    func answer(_ request: VoterRequest) async throws -> VoterAnswer {
        guard seams.isConfirmed(), let membership else { throw Undecided.notReady }
        // A request that changes nothing must not wait for the disk.
        if case (let answer, nil) = outcome(of: request, in: membership) {
            guard case .decided(let stamp) = request else { return answer }
            // If this node has not stored the table yet, a step gets it from the others.
            if let table = latest, table.stamp == stamp {
                learn(table, isDecided: true)
            } else {
                changes.request()
            }
            return answer
        }
        return try await recordTurn.with { [self] in
            let (answer, changed) = outcome(of: request, in: membership)
            guard let changed else { return answer }
            try await store.commit([.note(key: Self.recordKey, value: changed.octets)])
            state.withLock { state in
                if state.record?.cluster != changed.cluster { (state.latest, state.decided) = (nil, nil) }
                let (old, new) = (state.record?.table, changed.table)
                if old?.voters != new?.voters || old?.formerVoters != new?.formerVoters {
                    (state.calledAt, state.countsCallsSince) = ([:], seams.uptime())
                }
                state.record = changed
            }
            if let table = changed.table { learn(table, isDecided: false) }
            return answer
        }
    }

    private func outcome(
        of request: VoterRequest, in membership: Membership
    ) -> (VoterAnswer, changed: VoterRecord?) {
        let stored = ownRecord
        var record = usable(stored, in: membership)
        let answer = record.handle(request)
        return (answer, record == stored ? nil : record)
    }

    /// † A restored store has forgotten promises and tables, so it must not count as the voter that it was.
    private func usable(_ stored: VoterRecord?, in membership: Membership) -> VoterRecord {
        let (kept, restore) = (stored?.cluster == membership.cluster ? stored : nil, seams.restore())
        if let kept, kept.voter.node == membership.own, restore == 0 || restore == kept.restore {
            return kept
        }
        let disk = max(UInt64(clamping: seams.clock().milliseconds), (stored?.voter.disk ?? 0) + 1)
        return VoterRecord(
            cluster: membership.cluster, voter: Voter(node: membership.own, disk: disk), restore: restore,
            promised: kept?.promised, table: kept?.table,
            ownRegisters: kept?.voter.node == membership.own ? kept?.ownRegisters ?? [:] : [:])
    }
}
