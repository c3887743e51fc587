import ClusterInterface
import HostSystem
import MailValues
import QueueEngine
import Synchronization
import Timers

/// Answers the calls of the owners.
extension CopyHolder {
    func answerOwners() {
        answer(CopyCall.open) { holder, request, owner in
            try await holder.inTurn(of: owner) { try await holder.open(request, from: owner) }
        }
        answer(CopyCall.write) { try await $0.write($1, from: $2) }
        answer(CopyCall.list) { holder, request, owner in
            try await holder.inTurn(of: owner) { try await holder.list(request, from: owner) }
        }
    }

    private func answer(
        _ name: String,
        _ handle: @escaping @Sendable (CopyHolder, CopyRequest, NodeID) async throws -> CopyAnswer
    ) {
        context.cluster.answer(name) { [weak self] octets, caller async throws(CallFailure) in
            guard let self, let request = CopyRequest(octets: octets), own.host?.isConfirmed == true,
                state.withLock({ $0.isLoaded })
            else { throw CallFailure("it is starting, or cannot read the request") }
            if !request.counts.isEmpty { own.deliveryCounts?.adopt(counts: request.counts) }
            do {
                return try await handle(self, request, caller.id).octets
            } catch { throw CallFailure("\(error)") }
        }
    }

    private func open(_ request: CopyRequest, from owner: NodeID) async throws -> CopyAnswer {
        let (term, hasCopies) = try state.withLock { state in
            guard state.admit(request, from: owner) else {
                throw CallFailure("a later request has overtaken it")
            }
            (state.gone[owner], state.releasedUntil[owner]) = (nil, nil)
            return (state.pairs[owner]?.term, state.count(of: owner) > 0)
        }
        switch term?.opening(request, identity, hasCopies: hasCopies) ?? .replace {
        case .wait: throw CallFailure("it is still taking over the last term")
        case .surrender:
            try await handle(.surrendered, owner)
            return CopyAnswer(state: .takenOver, term: term?.record.term ?? 0)
        case .replace: try await beginTerm(request, of: owner)
        case .resume: break
        }
        return try await renew(request, of: owner)
    }

    private func beginTerm(_ request: CopyRequest, of owner: NodeID) async throws {
        try await endTerm(of: owner)
        guard !state.withLock({ $0.isLeaving }) else { throw CallFailure("it is leaving the cluster") }
        let record = PairRecord(
            term: request.term, terms: request.terms, restore: context.restore, holder: identity.node,
            origin: context.origin
        )
        .renewed(by: request, parkedFor: .zero)
        try await commit([record.change(for: owner)], for: owner)
        let term = HolderTerm(record, now: context.uptime())
        state.withLock { $0.pairs[owner] = .init(term: term) }
    }

    /// Nil if the request is about the running term.
    private func refusal(of request: CopyRequest, from owner: NodeID) -> CopyAnswer? {
        guard let term = term(of: owner) else { return CopyAnswer(state: .closed) }
        return term.refusal(of: request, identity)
    }

    /// Stores the request's terms and the changes that `apply` adds in one write, and gives the promise.
    private func renew(
        _ request: CopyRequest, of owner: NodeID, _ apply: (inout [QueueChange]) async -> Void = { _ in }
    ) async throws -> CopyAnswer {
        let now = context.uptime()
        let (hasCopies, parkedFor) = state.withLock {
            ($0.count(of: owner) > 0, max(now, $0.parkedUntil) - now)
        }
        var changes: [QueueChange] = []
        for case .store(let record) in feed(
            .called(request, hasCopies: hasCopies, parkedFor: parkedFor), owner)
        {
            changes.append(record.change(for: owner))
        }
        await apply(&changes)
        if !changes.isEmpty { try await commit(changes, for: owner) }
        feed(.answering(request), owner)
        wakeup.request()
        let (term, isLeaving, isHandingOver, life) = state.withLock {
            ($0.pairs[owner]?.term, $0.isLeaving, $0.isHandingOver, $0.life)
        }
        return CopyAnswer(
            state: .holding, term: request.term, zone: context.zone ?? "", parkedFor: parkedFor,
            isBehind: term?.freshness?.needsCatchUp == true, wantsEnd: isLeaving || term?.isAsking == true,
            isHandingOver: isHandingOver, takesPacked: context.store.packer != nil, life: life,
            isFull: context.store.intakeRefusal != nil)
    }

    private func write(_ request: CopyRequest, from owner: NodeID) async throws -> CopyAnswer {
        let own = try WaitingWrite(request)
        writes.withLock { $0[owner, default: []].append(own) }
        defer { writes.withLock { $0[owner]?.removeAll { $0 === own } } }
        return try await inTurn(of: owner) {
            while true {  // ends: each round answers the oldest write
                if let result = own.result.withLock({ $0 }) { return try result.get() }
                await answerOldestWrites(of: owner)
            }
        }
    }

    /// Each answer lists the refused copies of the whole group. The owner looks only for those of its call.
    private func answerOldestWrites(of owner: NodeID) async {
        let group = writes.withLock { writes in
            let all = writes[owner] ?? []
            let group = all.prefix { $0 === all[0] || $0.canShareCommit(with: all[0]) }
            writes[owner] = Array(all[group.endIndex...])
            return group
        }
        guard let request = group.first?.request else { return }
        let result: Result<CopyAnswer, any Error>
        do { result = .success(try await write(group.flatMap(\.operations), request, from: owner)) } catch {
            result = .failure(error)
        }
        for write in group { write.result.withLock { $0 = result } }
    }

    private func write(
        _ decoded: [CopyOperation], _ request: CopyRequest, from owner: NodeID
    ) async throws -> CopyAnswer {
        guard state.withLock({ $0.admit(request, from: owner) }) else {
            throw CallFailure("a later request has arrived first")
        }
        if let refusal = refusal(of: request, from: owner) { return refusal }
        guard !request.voids else {
            if request.withdraws { try await forget(owner) } else { try await endTerm(of: owner) }
            return CopyAnswer(state: .closed)
        }
        let encoded = try state.withLock { try $0.pairs[owner]?.copies.operations(in: request) } ?? []
        let operations = try decoded + WaitingWrite.decode(Array(encoded.dropFirst(request.operations.count)))
        var (refused, yielded) = ([QueueID](), [QueueID]())
        var answer = try await renew(request, of: owner) { changes in
            for operation in operations {
                switch operation.kind {
                case .piece: await writePiece(operation, from: owner)
                case .yield: yielded.append(operation.id)
                case .put, .update, .drop:
                    if !apply(operation, from: owner, &changes) { refused.append(operation.id) }
                }
            }
        }
        answer.ids = refused
        while !yielded.isEmpty {
            guard let host = own.host, host.isScheduled, !own.isRestoring else {
                throw CallFailure("it is reading its queue")
            }
            yielded.removeFirst(try await takeOver(yielded, from: owner, .yielded, host))
        }
        return answer
    }

    /// If a piece is missing or fails, the `put` is refused.
    private func writePiece(_ piece: CopyOperation, from owner: NodeID) async {
        var large = state.withLock { $0.pairs[owner]?.copies.large.take() }
        if let old = large, old.id != piece.id || old.place.chunkCount != piece.number {
            context.store.dropChunks(old.place.slot, count: old.place.chunkCount)
            large = nil
        }
        if piece.number == 0 {
            large = (piece.id, HeldCopy.Place(slot: state.withLock { $0.newSlot() }, chunkCount: 0))
        }
        guard var large else { return }
        large.place.chunkCount += 1
        guard !piece.content.isEmpty,
            (try? await context.store.writeChunk(
                large.place.slot, number: piece.number, octets: [piece.content])) != nil
        else { return context.store.dropChunks(large.place.slot, count: piece.number) }
        state.withLock { [large] in $0.pairs[owner]?.copies.large = large }
    }

    /// Returns false if the owner wants a copy here that does not exist.
    private func apply(_ operation: CopyOperation, from owner: NodeID, _ changes: inout [QueueChange]) -> Bool
    {
        // The owner may have taken it over from this node, which would drop it after taking it back.
        let mayAdd =
            operation.kind == .put && context.store.intakeRefusal == nil && !own.mayBeTakenOver(operation.id)
            && (!operation.isPacked || context.store.packer != nil)
        return state.withLock { $0.apply(operation, from: owner, mayAdd: mayAdd, &changes) }
    }

    /// One page of the copies. After a take-over, it has those that are taken over too.
    private func list(_ request: CopyRequest, from owner: NodeID) async throws -> CopyAnswer {
        var answer =
            if let refusal = refusal(of: request, from: owner) { refusal } else {
                try await renew(request, of: owner)
            }
        guard answer.state != .closed else { return answer }
        (answer.ids, answer.digests) = try await withTaskExecutorPreference(DiskExecutor.shared) {
            var (ids, digests) = ([QueueID](), [UInt64]())
            try context.store.records(
                HeldCopy.self, under: RecordKind.copy.key(owner.octets), from: request.cursor
            ) {
                key, copy in
                guard let id = QueueID(octets: key) else { return true }
                ids.append(id)
                digests.append(copy.isReceipt ? 0 : HeldCopy.digest(copy.envelope, copy.receiver))
                return ids.count < CopyCall.idsPerPage
            }
            return (ids, digests)
        }
        return answer
    }
}
