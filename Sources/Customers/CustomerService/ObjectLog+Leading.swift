import AdminProtocol
import Agreement
import ClusterInterface
import CustomerObjects
import MailValues
import Synchronization
import Timers

/// When a node begins or ends a term, and the steps that all terms share.
///
/// The members promise to ignore earlier terms, and the new writer fetches the newest of their logs. It begins without
/// a member only if the answers prove that no confirmed change is on that member alone.
extension ObjectLog {
    enum Duty: Equatable {
        case claim, beginAsNamed, changeStandbys, passOn
        case end(LogPosition.Term)
    }

    /// The first entry of a term lists the delegates, for a named writer that follows.
    static let delegatesKey = ObjectRecord.Key(kind: "delegates", name: "")
    /// Far from the end of the range, whatever a member reports.
    private static let roundHighest: UInt64 = 1 << 48

    package var hasDuty: Bool { duty != nil }

    /// What `lead` would do now.
    var duty: Duty? {
        let own = cluster.ownMember
        let (term, isAppointed) = state.withLock { ($0.leading, $0.leading != nil && $0.standbys != nil) }
        guard let delegation else {
            return term == nil && cluster.otherMembers.isEmpty && !own.isWitness ? .beginAsNamed : nil
        }
        guard isDelegate(own.id) else { return term.map(Duty.end) }
        guard appointsWriter else {
            return delegation.writer == own.id && (term == nil || isAppointed) ? .beginAsNamed : nil
        }
        if let term, let newest = appointment?.claim.term, newest > term { return .end(term) }
        let succession = succession
        guard succession.first == own.id else { return nil }
        if !isFitToWrite, succession.count > 1 { return .passOn }
        guard isAppointed else { return .claim }
        return nextStandbys(proposing: false) == nil ? nil : .changeStandbys
    }

    /// Does this node's next step towards a working writer, if it has one.
    package func lead() async {
        await inLeadTurn { [self] delegation in
            switch duty {
            case .claim: try await claim(under: delegation, isAsked: false)
            case .beginAsNamed: try await beginAsNamedWriter(under: delegation)
            case .changeStandbys: try await changeStandbys()
            case .passOn: try await passOn()
            case .end(let term): end(term)
            case nil: break
            }
        }
    }

    /// Runs one step at a time, and keeps its failure for `chappe status`.
    func inLeadTurn(_ step: @escaping @Sendable (Delegation?) async throws -> Void) async {
        try? await leadTurn.with { [self] in
            let delegation = delegation
            var obstacle: AdminProblem?
            do { try await step(delegation) } catch { obstacle = Self.obstacle(error) }
            state.withLock { [obstacle] in if $0.delegation == delegation { $0.obstacle = obstacle } }
        }
    }

    func end(_ term: LogPosition.Term) {
        state.withLock { if $0.leading == term { $0.leading = nil } }
        changed()
    }

    // MARK: Beginning a term

    func nextTerm(order: UInt64, after round: UInt64 = 0) -> LogPosition.Term {
        let seen = min(max(round, state.withLock { $0.roundSeen }), Self.roundHighest)
        return LogPosition.Term(order: order, round: max(stored.state.promised.round, seen) + 1)
    }

    /// A member that refuses is not absent: it may have the newest log, and only lack the delegation for a moment.
    func collect(_ call: Call, _ request: Request) async throws -> [NodeID: Answer] {
        let answers = await ask(call, request).compactMapValues { try? $0.get() }
        let highest = answers.values.map(\.promised.round).max() ?? 0
        state.withLock { $0.roundSeen = max($0.roundSeen, highest) }
        guard answers.values.allSatisfy(\.isAccepted) else {
            let refusing = cluster.members.filter { answers[$0.id]?.isAccepted == false }
            throw CallFailure("the writer waits until the delegation reaches \(Self.names(refusing))")
        }
        guard answers[cluster.ownMember.id] != nil else {
            throw CallFailure("the writer cannot use its store")
        }
        return answers
    }

    /// Throws if this node has missed an admission, because it would take that member for an evicted one.
    func absentMembers(_ answers: [NodeID: Answer]) throws -> [MemberIdentity] {
        let members = cluster.members
        let ids = Set(members.map(\.id.hex))
        guard answers.values.allSatisfy({ $0.members?.keys.allSatisfy(ids.contains) ?? true }) else {
            throw CallFailure("the writer waits until all members have the same list of members")
        }
        return members.filter { answers[$0.id] == nil }
    }

    /// Fetches the newest log of a delegate. Throws if one of the `needed` members has a newer one.
    func fetchNewest(of answers: [NodeID: Answer], needing needed: [NodeID]) async throws {
        let heads = answers.mapValues(\.head)
        let newest = heads.filter { isDelegate($0.key) }.values.max() ?? head
        if newest > head, let source = delegates.first(where: { heads[$0.id] == newest }) {
            try await fetch(from: source.id)
            guard head >= newest else {
                throw CallFailure("the writer is fetching changes from \(source.name)")
            }
        }
        let ahead = needed.filter { heads[$0] ?? head > head }
        guard ahead.isEmpty else {
            let names = Self.names(cluster.members.filter { ahead.contains($0.id) })
            throw AdminProblem(
                .unavailable, "\(names) has newer changes, and is not in the delegation",
                advice: Delegation.advice)
        }
    }

    /// Stores the first entry of the term. The log must have all confirmed changes.
    func open(
        _ term: LogPosition.Term, under delegation: Delegation?, _ answers: [NodeID: Answer],
        standbys: Standbys?
    ) async throws {
        let members = standbys == nil ? delegation?.named ?? [] : delegates.map(\.id)
        try await inTurn { [self] store in
            guard store.state.promised == term, self.delegation == delegation else {
                throw CallFailure("a newer writer has begun")
            }
            let (position, now) = (LogPosition(term, store.state.head.number + 1), clock())
            let list = ObjectRecord(
                Self.delegatesKey, tenant: nil, .init(version: position.number, at: now, by: ""),
                ["members": members.map(\.hex)])
            let first = LogEntry(position, at: now, records: list.map { [$0] } ?? [])
            try await store.append([first] + store.entriesOfKeptErasures(after: position, at: now))
            try await trust(&store)
            state.withLock {
                guard $0.delegation == delegation else { return }
                ($0.leading, $0.standbys, $0.confirmed, $0.known) = (
                    term, standbys, 0, answers.mapValues(\.head)
                )
            }
        }
    }

    // MARK: Obstacles

    /// It has advice only if the operator may have to act.
    static func obstacle(_ error: any Error) -> AdminProblem {
        switch error as? Undecided {
        case .alone, .unstored, .tooFew:
            AdminProblem(.unavailable, "\(error)", advice: (error as? Undecided)?.advice)
        case .notReady, .contended, nil: error as? AdminProblem ?? AdminProblem(.unavailable, "\(error)")
        }
    }

    static func waiting(for members: [MemberIdentity]) -> AdminProblem {
        AdminProblem(
            .unavailable, "the writer waits for \(names(members)), which may have newer changes",
            advice: "start \(names(members)); evict a member only if its disk is lost (runbooks/customers.md)"
        )
    }

    private static func names(_ members: [MemberIdentity]) -> String {
        members.map(\.name).joined(separator: ", ")
    }
}
