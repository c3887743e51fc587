import ClusterInterface
import HandoverProtocol
import HostSystem
import MailValues
import QueueEngine
import Synchronization
import Telemetry

/// Makes the copies of a dead owner this node's own messages.
extension CopyHolder {
    static let takenAtOnce = 256
    private static let octetsAtOnce = 2 << 20

    /// Which copies are taken over.
    enum Source {
        /// All of a term. Each leaves a receipt for the owner.
        case term
        /// Those that the owner does not have.
        case yielded
        case void
    }

    /// A message that this node schedules after the commit of `changes`.
    private struct Taken {
        let envelope: Envelope
        let changes: [QueueChange]
        /// Empty if the delivery must read it from the store.
        var content: [[UInt8]] = []
    }

    /// Returns how many of the ids are done.
    @discardableResult
    func takeOver(
        _ ids: [QueueID], from owner: NodeID, _ source: Source, _ host: any CopyHost
    ) async throws -> Int {
        try await withTaskExecutorPreference(DiskExecutor.shared) {
            var (changes, taken, done, octets) = ([QueueChange](), [Taken](), [QueueID](), 0)
            var moves: [QueueID: Envelope.Handover] = [:]
            for id in ids where octets < Self.octetsAtOnce {
                let key = source == .void ? HeldCopy.voidKey(owner, id) : HeldCopy.key(owner, id)
                done.append(id)
                guard let copy = try context.store.record(HeldCopy.self, key), !copy.isReceipt else {
                    continue
                }
                let isHandedOver = await isHandedOver(id, copy, by: owner)
                guard isHandedOver != true else {
                    // It is not taken over, so it leaves no receipt. An owner that returns asks the receiver.
                    changes += [copy.place.removal, .copyRecord(key: key, value: nil)]
                    continue
                }
                do {
                    if let one = try await take(
                        id, copy, from: owner, mayBeHandedOver: isHandedOver == nil, host)
                    {
                        moves[id] = one.envelope.adopted
                        taken.append(one)
                        octets += one.envelope.sizeOctets
                        changes += one.changes
                    }
                    changes += [copy.place.removal, .copyRecord(key: key, value: source == .term ? [] : nil)]
                } catch let error as StoreError where error.isDamage {
                    // Without a receipt, an owner that returns keeps its message.
                    context.record("copy-damaged", about: owner, count: 1)
                    changes += [copy.place.removal, .copyRecord(key: key, value: nil)]
                }
            }
            try await commit(changes, for: owner, through: own)
            state.withLock { [done, taken, moves] state in
                for (id, move) in moves { state.pairs[owner]?.tookOver(id, after: move) }
                for id in done {
                    if source == .void {
                        state.dropVoidCopy(id, of: owner)
                    } else {
                        state.pairs[owner]?.copies.places[id] = nil
                    }
                }
                state.takenOver += taken.count
            }
            for one in taken {
                context.events.write(line(one.envelope, from: owner))
                host.schedule(one.envelope, content: one.content)
            }
            return done.count
        }
    }

    /// Nil if the receiver does not answer.
    private func isHandedOver(_ id: QueueID, _ copy: HeldCopy, by owner: NodeID) async -> Bool? {
        guard let receiver = copy.receiver else { return false }
        let answer = try? await context.cluster.call(
            CopyCall.received, on: receiver, id.octets + owner.octets, timeout: CopyCall.timeout)
        return answer.map { $0 == [1] }
    }

    /// Nil if the message is finished, or if this node has it already and that one is not doubtful.
    private func take(
        _ id: QueueID, _ copy: HeldCopy, from owner: NodeID, mayBeHandedOver: Bool, _ host: any CopyHost
    ) async throws -> Taken? {
        let own = try context.store.envelope(id)
        let standing = standing(of: id, copy, from: owner)
        let isQueued = own != nil && own?.offered == nil
        guard !isQueued || own?.isDoubtful == true && standing != .finished else { return nil }
        // † A leaving node keeps the record of a message that it has handed over, and never delivers that.
        let newID = own?.offered == nil && standing != .finished ? id : host.newID()
        guard
            let envelope = try envelope(
                of: copy, id: id, as: newID, from: owner, standing, mayBeHandedOver: mayBeHandedOver, host)
        else { return nil }
        if isQueued {
            guard host.relinquish([id]).isEmpty else { throw CallFailure("a message is busy") }
            // An operator may have changed or deleted it until now.
            if let current = try context.store.envelope(id) {
                let (updated, progress) = current.updated(from: envelope)
                let event = LedgerLine(id: id, at: context.clock(), line: line(updated, from: owner))
                return Taken(
                    envelope: updated, changes: [.amend(updated), .progress(id, progress), .ledger(event)])
            }
        }
        return try await adding(envelope, of: copy, from: owner)
    }

    /// With the holds that this node must add. Nil if no recipient waits.
    private func envelope(
        of copy: HeldCopy, id: QueueID, as newID: QueueID, from owner: NodeID,
        _ standing: HolderTerm.Standing, mayBeHandedOver: Bool, _ host: any CopyHost
    ) throws -> Envelope? {
        guard var envelope = context.coding.envelope(copy.envelope, id: newID),
            envelope.chunkCount == copy.place.chunkCount
        else { throw StoreError.damaged(detail: "the copy of \(id)") }
        guard envelope.recipients.contains(where: { $0.progress.state == .waiting }) else { return nil }
        if mayBeHandedOver {
            let reason =
                "it was being handed over to a member that does not answer: it may have been delivered"
            envelope.add(Envelope.Hold(by: "take-over", reason: reason, since: context.clock()))
        }
        if standing == .doubtful {
            let reason =
                "the copy may be out of date: the lost node may have delivered, held or deleted the message"
            envelope.add(Envelope.Hold(by: "take-over", reason: reason, since: context.clock()))
        }
        // The owner's last failures may have had the cause of its death.
        for index in envelope.recipients.indices { envelope.recipients[index].progress.nextAttempt = nil }
        host.restrict(&envelope)
        if standing == .finished {
            // † An observer's word must not destroy mail, so the message stays as a dropped one.
            envelope = envelope.leftover(
                of: id, member: context.name(of: owner), reason: "it has finished the message",
                at: context.clock())
        }
        return envelope
    }

    /// The chunks of a large message are written here.
    private func adding(_ envelope: Envelope, of copy: HeldCopy, from owner: NodeID) async throws -> Taken {
        let store = context.store
        guard let first = try store.contentPiece(copy.place.slot, number: 0) else {
            throw StoreError.damaged(detail: "the copy of \(envelope.id)")
        }
        do {
            try await store.copyChunks(of: copy.place.slot, count: envelope.chunkCount, to: envelope.id)
        } catch {
            store.dropChunks(envelope.id, count: envelope.chunkCount)
            throw error
        }
        let (history, content) = HistoryPrefix.split(first)
        let lines = (history + [line(envelope, from: owner)]).map {
            QueueChange.ledger(LedgerLine(id: envelope.id, at: context.clock(), line: $0))
        }
        return Taken(
            envelope: envelope,
            changes: [.accept(NewMessage(envelope: envelope, content: [content]))] + lines,
            content: envelope.chunkCount == 0 ? [content] : [])
    }

    private func standing(of id: QueueID, _ copy: HeldCopy, from owner: NodeID) -> HolderTerm.Standing {
        guard copy.voidTerm > 0 else { return term(of: owner)?.standing(of: id) ?? .current }
        let now = context.uptime()
        return state.withLock { $0.isReleased(owner, now: now) } ? .current : .doubtful
    }

    private func line(_ envelope: Envelope, from owner: NodeID) -> [UInt8] {
        var event = Event(.handover, at: context.clock(), message: envelope.id)
        event.add("node", owner.description)
        event.add("from", envelope.reversePath.description)
        event.add("reason", "take-over")
        return event.encoded()
    }

    func answerReceiptCalls() {
        context.cluster.answer(CopyCall.received) { [weak self] request, _ async throws(CallFailure) in
            guard let host = self?.own.host, let id = QueueID(octets: request.prefix(16)),
                let owner = NodeID(octets: request.dropFirst(16)),
                let has = try? host.hasReceived(id, from: owner)
            else { throw CallFailure("it cannot tell") }
            return [has ? 1 : 0]
        }
    }
}
