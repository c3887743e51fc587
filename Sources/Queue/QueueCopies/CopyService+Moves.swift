import ClusterInterface
import ClusterSharing
package import HandoverProtocol
import HostSystem
package import MailValues
import QueueEngine
import Synchronization
import Timers

/// Keeps one owner for mail whose receiver dies during a move (decision 52).
extension CopyService {
    /// A receiver waits this long for a giver that is down. After a start or a cut, it sees the members return one by one.
    static let giverPatience = Duration.seconds(5)

    // MARK: The receiver

    package func claim(_ receipts: [Receipt], from giver: NodeID) async {
        for (epoch, receipts) in Dictionary(grouping: receipts, by: \.epoch) {
            let takenBack = await takenBack(of: receipts.map(\.id), .init(giver, epoch: epoch))
            claimLater(receipts.filter { takenBack?.contains($0.id) != false }, from: giver)
        }
    }

    package func claimLater(_ receipts: [Receipt], from giver: NodeID) {
        guard !receipts.isEmpty else { return }
        store.state.withLock { state in
            for each in receipts {
                state.unclaimed[.init(giver, epoch: each.epoch), default: []].insert(each.id)
            }
        }
        claims.request()
    }

    /// Repeats the claims that have had no answer.
    func stepClaims() async {
        for (move, ids) in store.state.withLock({ $0.unclaimed }) {
            guard let host = store.host, host.isConfirmed, host.isScheduled else { break }
            guard (try? await settle(Array(ids), move, host)) == true else { continue }
            store.state.withLock { state in
                state.unclaimed[move]?.subtract(ids)
                if state.unclaimed[move]?.isEmpty == true { state.unclaimed[move] = nil }
                state.giverDownSince[move] = nil
            }
        }
        if store.state.withLock({ !$0.unclaimed.isEmpty }) { claims.request() }
    }

    /// Drops what the giver has taken back. Returns whether the rest may be delivered.
    private func settle(
        _ ids: [QueueID], _ move: Envelope.Handover, _ host: any CopyHost
    ) async throws -> Bool {
        let queued = try await queued(ids, after: move)
        guard let takenBack = await takenBack(of: queued, move) else { return mayGoOn(without: move) }
        try await store.drop(
            await self.queued(queued.filter(takenBack.contains), after: move), for: move.node,
            isHolder: false,
            because: "it has taken the message back", host)
        return true
    }

    /// † The same id may have arrived again, in a later move.
    private func queued(_ ids: [QueueID], after move: Envelope.Handover) async throws -> [QueueID] {
        try await withTaskExecutorPreference(DiskExecutor.shared) {
            try ids.filter { try context.store.intactEnvelope($0)?.adopted == move }
        }
    }

    /// Nil if the giver does not answer.
    private func takenBack(of ids: [QueueID], _ move: Envelope.Handover) async -> Set<QueueID>? {
        var all: Set<QueueID> = []
        for page in ids.batches(of: CopyCall.idsPerPage) {
            let request = MoveRequest(
                receiver: context.cluster.ownMember.id, epoch: move.epoch, ids: Array(page))
            guard let answer = await ask(CopyCall.claim, request, on: move.node) else { return nil }
            all.formUnion(answer.replaced)
        }
        return all
    }

    /// A giver takes mail back only while it reaches a majority.
    private func mayGoOn(without move: Envelope.Handover) -> Bool {
        let (voters, now) = (context.cluster.voters, context.uptime())
        guard let giver = context.member(move.node), voters.count > 2 else { return true }
        let isDown = !giver.isAlive && voters.count { !$0.isAlive } * 2 <= voters.count
        return store.state.withLock { state in
            let since = state.giverDownSince[move] ?? now
            state.giverDownSince[move] = isDown ? since : nil
            return isDown && now - since >= Self.giverPatience
        }
    }

    // MARK: The giver

    package func answerClaims(_ answer: @escaping ClaimAnswer) {
        context.cluster.answer(CopyCall.claim) { octets, caller async throws(CallFailure) in
            guard let request = MoveRequest(octets: octets),
                let takenBack = await answer(request.ids, .init(caller.id, epoch: request.epoch))
            else { throw CallFailure("it cannot tell yet") }
            return SuccessorAnswer(replaced: takenBack).octets
        }
    }

    package func takenOver(of pass: LeavingNode.StrandedPass) async -> Set<QueueID>? {
        let (voters, receiver) = (context.cluster.voters, pass.mark.node)
        let majority = voters.count { $0.isAlive && $0.id != receiver } * 2 > voters.count
        guard majority || context.member(receiver) == nil else { return nil }
        let request = MoveRequest(receiver: receiver, epoch: pass.mark.epoch, ids: pass.ids)
        var all: Set<QueueID> = []
        for member in context.cluster.members where member.isAlive && member.id != receiver {
            guard let answer = await ask(CopyCall.moved, request, on: member.id), answer.pending.isEmpty
            else { return nil }
            all.formUnion(answer.replaced)
        }
        return all
    }

    /// A member of version 0.3.0 takes nothing back, and cannot tell what it has taken over.
    private func ask(_ call: String, _ request: MoveRequest, on member: NodeID) async -> SuccessorAnswer? {
        do {
            return SuccessorAnswer(
                octets: try await context.cluster.call(
                    call, on: member, request.octets, timeout: CopyCall.holderTimeout))
        } catch { return error.isUnknownCall ? SuccessorAnswer() : nil }
    }

    // MARK: The receiver's holders

    func answerMoveCalls() {
        answerClaims { _, _ in nil }
        context.cluster.answer(CopyCall.moved) { [weak self] octets, caller async throws(CallFailure) in
            guard let self, let request = MoveRequest(octets: octets), holder.state.withLock({ $0.isLoaded }),
                let answer = try? await holder.inTurn(
                    of: request.receiver, { try await self.takeOvers(request, from: caller.id) })
            else { throw CallFailure("it cannot tell yet") }
            return answer.octets
        }
    }

    private func takeOvers(_ request: MoveRequest, from giver: NodeID) async throws -> SuccessorAnswer {
        let (move, owner) = (Envelope.Handover(giver, epoch: request.epoch), request.receiver)
        // After a restart, only the queue shows what was taken over.
        let queued = Set(try await queued(request.ids, after: move))
        return holder.state.withLock { state in
            let pending = request.ids.filter {
                state.pairs[owner]?.copies.places[$0] != nil || state.voids[owner]?.places[$0] != nil
            }
            let last = state.pairs[owner]?.lastMoves[giver]
            let finished = last?.epoch == move.epoch ? last?.ids.intersection(request.ids) : nil
            return SuccessorAnswer(replaced: queued.union(finished ?? []), pending: Set(pending))
        }
    }
}
