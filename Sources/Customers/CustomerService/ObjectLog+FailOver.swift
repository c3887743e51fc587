import AdminProtocol
import Agreement
import ClusterInterface
import MailValues
import Synchronization

/// How a delegate becomes the writer through `Agreement`.
///
/// It changes the register twice. The claim gives it a term, and stops the earlier writer from changing its standbys.
/// When it has that writer's changes and has passed them on, it records its own standbys, and accepts changes.
extension ObjectLog {
    /// - Parameter isAsked: The writer is alive, and hands over.
    func claim(under delegation: Delegation?, isAsked: Bool) async throws {
        guard let delegation else { return }
        let own = cluster.ownMember.id
        let register: Register
        do { register = try await agreement.read(Appointment.register) } catch {
            // An eviction would let the members decide again, so the operator must know what it can cost.
            let down = cluster.members.filter { !$0.isAlive }
            guard 2 * down.count < cluster.voters.count else { throw Self.waiting(for: down) }
            throw error
        }
        let last = Appointment(octets: register.value)
        guard isAsked || succession.first == own else { return }
        // A claim ends the present term, so the survey first checks that a new one can begin.
        let survey = try await collect(
            .survey, Request(term: nextTerm(order: delegation.number), isAppointed: true))
        if !isAsked, let writer, writer != own, isDelegate(writer),
            survey.values.contains(where: { $0.members?[writer.hex] == true })
        {
            throw CallFailure("other members still reach the writer")
        }
        try await fetchChanges(of: last?.holders, survey)
        guard isFromCluster || delegation.writer == own else {
            throw AdminProblem(
                .unavailable, "no member has the cluster's customers", advice: Delegation.advice)
        }
        let term = nextTerm(order: delegation.number, after: last?.claim.term.round ?? 0)
        guard last.map({ term > $0.claim.term }) ?? true else {
            throw CallFailure("a newer delegation is on its way")
        }
        let wish = Appointment(WriterTerm(term, own), holders: last?.holders)
        let decided = try await agreement.replace(
            Appointment.register, epoch: register.epoch, with: wish.octets)
        guard Appointment(octets: decided.value) == wish else { return }
        let answers = try await collect(.promise, Request(term: term, isAppointed: true))
        try await fetchChanges(of: last?.holders, answers)
        try await open(
            term, under: delegation, answers, standbys: Standbys(epoch: decided.epoch, agreed: nil))
    }

    /// Fetches every confirmed change, or throws. That needs all standbys, or their writer, or else all members.
    private func fetchChanges(of holders: Appointment.Holders?, _ answers: [NodeID: Answer]) async throws {
        guard let holders else { return try await fetchChangesOfNamedWriters(answers, ownOrder: nil) }
        func isReliable(_ member: NodeID) -> Bool {
            guard let answer = answers[member], let since = answer.appointedSince else { return false }
            return answer.mayBeOld != true && since <= holders.term && answer.head.term >= holders.term
        }
        let groups = [holders.standbys, [holders.writer]].map { $0.compactMap { NodeID(hex: $0) } }
        let group = groups.first { !$0.isEmpty && $0.allSatisfy(isReliable) }
        if group == nil, case let absent = try absentMembers(answers), !absent.isEmpty {
            throw Self.waiting(for: absent)
        }
        try await fetchNewest(of: answers, needing: group ?? Array(answers.keys))
    }

    // MARK: Standbys

    /// The standbys that this writer should have, if they differ from the agreed ones.
    ///
    /// - Parameter proposing: From now on, a confirmation must satisfy that list too.
    func nextStandbys(proposing: Bool) -> (term: LogPosition.Term, epoch: UInt64, members: Set<NodeID>)? {
        let living = workingOthers
        let delegates = living.filter(isDelegate)
        let mayBeAlone = mayBeAlone
        return state.withLock { state in
            guard let term = state.leading, let standbys = state.standbys else { return nil }
            let level = state.known.filter { living.contains($0.key) && $0.value.term == term }.mapValues(
                \.number)
            // A successor takes changes only from delegates, so other members are the last choice.
            let preferred = level.filter { delegates.contains($0.key) }
            let next = standbys.next(
                among: preferred.isEmpty ? level : preferred, confirmed: state.confirmed,
                mayBeAlone: mayBeAlone)
            if let next, proposing { state.standbys?.proposed.insert(next) }
            return next.map { (term, standbys.epoch, $0) }
        }
    }

    func changeStandbys() async throws {
        guard let (term, epoch, members) = nextStandbys(proposing: true) else { return }
        let own = cluster.ownMember.id
        let wish = Appointment(
            WriterTerm(term, own),
            holders: .init(term: term, writer: own.hex, standbys: members.map(\.hex).sorted()))
        let register = try await agreement.replace(Appointment.register, epoch: epoch, with: wish.octets)
        // An earlier proposal may have won instead.
        guard let decided = Appointment(octets: register.value), decided.claim == wish.claim,
            let holders = decided.holders, holders.term == term, register.epoch > epoch
        else { return end(term) }
        let standbys = Standbys(
            epoch: register.epoch, agreed: Set(holders.standbys.compactMap { NodeID(hex: $0) }))
        state.withLock { state in
            guard state.leading == term else { return }
            state.standbys = standbys
            for (member, head) in state.known where head.term == term && standbys.counts(member) {
                state.confirmed = max(state.confirmed, head.number)
            }
        }
        changed()
    }

    // MARK: Handover

    /// The node is about to leave. If it is the writer, it asks another delegate to take over.
    package func retire() async {
        state.withLock { $0.isLeaving = true }
        if duty == .passOn { await lead() }
        changed()
    }

    func passOn() async throws {
        for member in succession where member != cluster.ownMember.id {
            if (try? await call(.takeOver, on: member, Request()))?.0.isAccepted == true { return }
        }
        throw CallFailure(
            "the writer is leaving or cannot use its store, and no other delegate has taken over")
    }

    /// Returns whether this node has a term afterwards.
    func takeOver(from member: NodeID) async -> Bool {
        guard isDelegate(member), isDelegate(cluster.ownMember.id), isFitToWrite else { return false }
        await inLeadTurn { [self] delegation in
            if succession.first == member { try await claim(under: delegation, isAsked: true) }
        }
        return state.withLock { $0.leading != nil }
    }
}
