package import AdminProtocol
import Agreement
import ClusterInterface
package import CustomerObjects
package import MailValues
import Synchronization

/// The writer's part.
extension ObjectLog {
    /// The members whose sync confirms a change. For a named writer they are the order's, or else all others.
    private var confirmers: [MemberIdentity] {
        let others = cluster.otherMembers
        if let standbys = state.withLock({ $0.standbys }) { return others.filter { standbys.counts($0.id) } }
        let ids = delegation?.named ?? []
        let named = others.filter { ids.contains($0.id) }
        return named.isEmpty ? others : named
    }

    /// The other members that can store a change.
    var workingOthers: [NodeID] {
        let sick = state.withLock { $0.sick }
        return cluster.livingOthers.filter { !sick.contains($0) }
    }

    /// One of two members goes on alone if that can be agreed, for which it needs a witness or an external etcd.
    var mayBeAlone: Bool { cluster.otherMembers.count < 2 && workingOthers.isEmpty }

    private var confirmsAlone: Bool {
        guard let standbys = state.withLock({ $0.standbys }) else { return cluster.otherMembers.isEmpty }
        return standbys.isAlone && mayBeAlone
    }

    /// Why a change of this writer could not be confirmed now.
    var confirmationObstacle: AdminProblem? {
        guard !confirmsAlone, Set(workingOthers).isDisjoint(with: confirmers.map(\.id)) else { return nil }
        if let sick = confirmers.first(where: \.isAlive) {
            return AdminProblem(
                .unavailable, "the store of \(sick.name) cannot write, so the change would not be safe",
                advice: "run `chappe status` on \(sick.name)")
        }
        let down = cluster.otherMembers.filter { !$0.isAlive }.map(\.name)
        return AdminProblem(
            .unavailable, "no second delegate is running, so the change would not be safe",
            advice: down.isEmpty ? nil : "start \(down.joined(separator: " or "))")
    }

    /// Stores the records that `make` returns, and puts them in force here. `make` sees all earlier changes.
    ///
    /// - Returns: The position to confirm, also if there are no records.
    package func append<Outcome: Sendable>(
        by author: String, reason: String,
        _ make: @escaping @Sendable (_ number: UInt64, Timestamp) -> ([ObjectRecord], Outcome)
    ) async throws(AdminProblem) -> (LogPosition, Outcome) {
        try await checkRightToWrite()
        do {
            return try await inTurn { [self] store in
                guard let term = state.withLock({ $0.leading }), isLeading else { throw notLeading }
                guard !state.withLock({ $0.isStopping }) else {
                    throw Self.refusal(
                        AdminProblem(.unavailable, "the writer is stopping", advice: "try again"))
                }
                let (position, now) = (LogPosition(term, store.state.head.number + 1), clock())
                let (records, outcome) = make(position.number, now)
                guard !records.isEmpty else { return (store.state.head, outcome) }
                var entry = LogEntry(position, at: now, by: author, reason: reason, records: records)
                entry.describeFields(replacing: store.directory)
                do {
                    try await store.append([entry])
                } catch {
                    // The entry may be on the disk, so its position must not be used again.
                    state.withLock { $0.leading = nil }
                    throw error
                }
                return (position, outcome)
            }
        } catch {
            throw error as? AdminProblem
                ?? AdminProblem(.unconfirmed, "the writer cannot store the change: \(error)")
        }
    }

    private func checkRightToWrite() async throws(AdminProblem) {
        guard isLeading, writer.map(isDelegate) ?? cluster.otherMembers.isEmpty else { throw notLeading }
        if let confirmationObstacle { throw Self.refusal(confirmationObstacle) }
        guard confirmsAlone, !cluster.otherMembers.isEmpty else { return }
        // No second member would tell this writer that it has been evicted and replaced.
        let register: Register
        do { register = try await agreement.read(Appointment.register) } catch {
            throw Self.refusal(Self.obstacle(error))
        }
        guard Appointment(octets: register.value)?.claim.term == state.withLock({ $0.leading }) else {
            throw notLeading
        }
    }

    private var notLeading: AdminProblem {
        Self.refusal(state.withLock { $0.obstacle } ?? AdminProblem(.unavailable, "the writer is starting"))
    }

    private static func refusal(_ obstacle: AdminProblem) -> AdminProblem {
        AdminProblem(
            .unavailable, obstacle.message + "; nothing was changed",
            advice: obstacle.advice ?? "see `chappe customers status`")
    }

    /// Whether every later writer will have the change.
    package func isConfirmed(_ position: LogPosition) -> Bool {
        guard delegation == nil ? cluster.otherMembers.isEmpty : isDelegate(cluster.ownMember.id) else {
            return false
        }
        let isAlone = confirmsAlone
        let inOwnTerm: Bool? = state.withLock { state in
            guard state.leading == position.term else { return nil }
            if isAlone, state.standbys?.isAlone != false {
                state.confirmed = max(state.confirmed, position.number)
            }
            return state.confirmed >= position.number
        }
        return inOwnTerm ?? isInherited(position)
    }

    /// Whether a later writer has begun with a log that contains the change, as after a handover.
    private func isInherited(_ position: LogPosition) -> Bool {
        let store = stored
        return position.term < store.state.head.term && appointment?.holders?.term == store.state.head.term
            && store.entry(position.number)?.position == position
    }

    /// The living members that lack changes of this writer.
    package var membersBehind: [NodeID] {
        let (head, living) = (head, cluster.livingOthers)
        return state.withLock { state in
            // A member may return with a restored store. It can only be a standby again after the writer has called it.
            state.known = state.known.filter { living.contains($0.key) }
            state.sick.formIntersection(living)
            return state.leading == nil
                ? [] : living.filter { state.known[$0] != head || state.sick.contains($0) }
        }
    }

    /// Refuses further changes, and sends the stored ones so that they are confirmed before the node stops.
    func finishWriting() async {
        state.withLock { $0.isStopping = true }
        // A change may be on its way to the disk.
        guard let last = await reading({ $0.state.head }), isLeading, !isConfirmed(last) else { return }
        await withDiscardingTaskGroup { group in
            for member in membersBehind {
                group.addTask { [self] in while !isConfirmed(last), await send(to: member) {} }
            }
        }
    }

    /// Sends a member the next changes. Returns whether it has reported a new position.
    package func send(to member: NodeID) async -> Bool {
        let (term, known, isAppointed) = state.withLock { ($0.leading, $0.known[member], $0.standbys != nil) }
        guard let term, let entries = await reading({ store in known.map(store.entries(after:)) ?? [] })
        else { return false }
        let request = Request(
            term: term, isAppointed: isAppointed, after: known, mustCopy: entries == nil, head: head)
        guard let (answer, _) = try? await call(.push, on: member, request, entries ?? []) else {
            return false
        }
        state.withLock { if answer.isSick == true { $0.sick.insert(member) } else { $0.sick.remove(member) } }
        guard answer.isAccepted else {
            if isAppointed, answer.promised > term, isDelegate(member) { end(term) }
            return false
        }
        let isConfirmer = confirmers.contains { $0.id == member }
        state.withLock { state in
            guard state.leading == term else { return }
            state.known[member] = answer.head
            if answer.head.term == term, state.standbys?.counts(member) ?? isConfirmer {
                state.confirmed = max(state.confirmed, answer.head.number)
            }
        }
        changed()
        return answer.head != known
    }
}
