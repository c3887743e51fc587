import ClusterInterface
import MailValues
import QueueEngine
import Synchronization
import Timers

/// Both ends of the call to a voter.
extension Agreement {
    static let call = "agreement/vote"
    static let recordKey = Array("agreement/voter".utf8)
    private static let lookTimeout = Duration.seconds(1)
    private static let syncTimeout = Duration.seconds(4)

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

    func ask(_ request: VoterRequest, after last: Tally) async -> Tally {
        Tally(
            membership: last.membership, answers: await answers(to: request, of: Array(last.answers.keys)),
            older: last.older)
    }

    func answers(to request: VoterRequest, of nodes: [NodeID]) async -> [NodeID: VoterAnswer] {
        let timeout =
            switch request {
            case .look, .decided: Self.lookTimeout
            case .promise, .store: Self.syncTimeout
            }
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
            if case .decided(let stamp) = request, let table = latest, table.stamp == stamp {
                learn(table, isDecided: true)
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
