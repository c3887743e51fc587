import ClusterInterface
import HostSystem
import MailValues
import QueueEngine
import Synchronization

/// Tells a holder which of its void copies it can drop. `CopyHolder+VoidCopies` asks.
extension CopyService {
    func answerSuccessorCalls() {
        context.cluster.answer(CopyCall.successors) { [weak self] octets, caller async throws(CallFailure) in
            guard let self, let request = SuccessorRequest(octets: octets) else {
                throw CallFailure("the request is malformed")
            }
            let answer = await withTaskExecutorPreference(DiskExecutor.shared) {
                try? self.successors(request, for: caller.id)
            }
            return (answer ?? SuccessorAnswer(pending: Set(request.ids), hasHolder: true)).octets
        }
        context.cluster.answer(CopyCall.replaced) {
            [records = context.store] octets, caller async throws(CallFailure) in
            guard let announced = ReplacedTerm(octets: octets), let holder = announced.holder else {
                throw CallFailure("the request is malformed")
            }
            let change = QueueChange.copyRecord(
                key: RecordKind.replaced.key(caller.id.octets, holder.octets),
                value: announced.octets)
            if let failure = await records.failure(committing: [change]) { throw CallFailure("\(failure)") }
            return []
        }
    }

    /// Nil while this node cannot rely on its own store.
    private func successors(_ request: SuccessorRequest, for caller: NodeID) throws -> SuccessorAnswer? {
        guard let host = store.host, host.isConfirmed, holder.state.withLock({ $0.isLoaded }),
            !store.isRestoring, context.store.isCertain
        else { return nil }
        return request.owner == context.cluster.ownMember.id
            ? newCopies(of: request.ids, for: caller, host) : try takeOvers(request, for: caller)
    }

    private func newCopies(of ids: [QueueID], for caller: NodeID, _ host: any CopyHost) -> SuccessorAnswer {
        var answer = SuccessorAnswer(restore: context.restore)
        let now = context.uptime()
        store.state.withLock { state in
            answer.hasHolder = state.links.contains { $0.holder != caller && $0.term.takesCopies(at: now) }
            for id in ids {
                guard let entry = state.entries[id] else { continue }
                // At the caller itself, the new copy has replaced the void one in the same write.
                let link = state.links[entry.link]
                if entry.copy == .synced, link.holder != caller, !link.term.isFailing,
                    link.term.state != .voiding
                {
                    answer.replaced.insert(id)
                } else {
                    answer.pending.insert(id)
                }
            }
        }
        for id in ids where !answer.replaced.contains(id) && !answer.pending.contains(id) {
            do throws(StoreError) {
                guard let envelope = try context.store.envelope(id) else { continue }
                if host.policy(for: envelope) == .local {
                    answer.replaced.insert(id)
                } else {
                    answer.pending.insert(id)
                }
            } catch { answer.pending.insert(id) }
        }
        return answer
    }

    /// † A copy that is not taken over yet replaces nothing, because it may turn out to be void too.
    private func takeOvers(_ request: SuccessorRequest, for caller: NodeID) throws -> SuccessorAnswer {
        let (owner, records) = (request.owner, context.store)
        var answer = SuccessorAnswer()
        if let announced = try records.record(
            ReplacedTerm.self, RecordKind.replaced.key(owner.octets, caller.octets))
        {
            (answer.replacedTerm, answer.restore) = (announced.term, announced.restore)
        }
        // Of two members with a void copy, the one with the lower id acts first.
        let isFirst = context.cluster.ownMember.id < caller
        answer.pending = holder.state.withLock { state in
            Set(
                request.ids.filter { id in
                    state.hasCopy(of: id) || isFirst && state.voids[owner]?.places[id] != nil
                })
        }
        for id in request.ids {
            let hasReceipt = try records.record(HeldCopy.self, HeldCopy.key(owner, id))?.isReceipt ?? false
            let isQueued = try records.intactEnvelope(id).map { $0.offered == nil } ?? false
            if hasReceipt || isQueued { answer.replaced.insert(id) }
        }
        return answer
    }

    /// A holder that returns after this node's death then learns from the others that its void copies are not needed.
    func announceReplacedTerms() async {
        let living = context.cluster.livingOthers
        guard !living.isEmpty else { return }
        for (holder, term) in store.state.withLock({ $0.takeReplacedTerms() })
        where context.member(holder) != nil {
            let request = ReplacedTerm(term: term, holder: holder, restore: context.restore).octets
            // If nobody stores it, the holder only keeps too much.
            _ = await context.cluster.call(
                CopyCall.replaced, onEach: living, request, timeout: CopyCall.timeout)
        }
    }
}
