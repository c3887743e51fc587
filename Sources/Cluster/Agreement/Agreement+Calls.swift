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
    /// Requests that wait for a slow disk must not use up the room for a member's other calls.
    static let waitingRequestsMost = 8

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

    /// Makes a request that needs a sync. One slow disk must not delay each decision, so late members are asked again only if needed.
    ///
    /// The second request waits for the sync of the first, and causes none of its own.
    func ask(_ request: VoterRequest, after last: Tally) async -> Tally {
        let first = await send(request, to: Array(last.answers.keys), within: Self.stragglerPatience)
        var tally = last
        tally.answers = first.answers
        let isEnough =
            if case .store(let table) = request { tally.has(.majority, of: table) } else {
                hasEnoughPromises(tally, after: last)
            }
        guard !first.late.isEmpty, !isEnough else { return tally }
        let rest = Self.syncTimeout - Self.stragglerPatience
        tally.answers.merge(await answers(to: request, of: first.late, within: rest)) { $1 }
        return tally
    }

    func answers(
        to request: VoterRequest, of nodes: [NodeID], within timeout: Duration = Agreement.lookTimeout
    ) async -> [NodeID: VoterAnswer] {
        await send(request, to: nodes, within: timeout).answers
    }

    private func send(
        _ request: VoterRequest, to nodes: [NodeID], within timeout: Duration
    ) async -> (answers: [NodeID: VoterAnswer], late: [NodeID]) {
        let results = await cluster.call(Self.call, onEach: nodes, request.octets, timeout: timeout)
        state.withLock { state in
            for (node, result) in results {
                switch result {
                case .success: state.older.remove(node)
                case .failure(let failure): if seams.isUnsupported(failure) { state.older.insert(node) }
                }
            }
        }
        let late = nodes.filter {
            if case .failure(let failure) = results[$0] { failure.isTimeout } else { false }
        }
        return (results.compactMapValues { (try? $0.get()).flatMap(VoterAnswer.init(octets:)) }, late)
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
        defer { state.withLock { $0.waitingRequests -= 1 } }
        let place = state.withLock {
            $0.waitingRequests += 1
            return $0.waitingRequests
        }
        guard place <= Self.waitingRequestsMost else { throw Undecided.notReady }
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
