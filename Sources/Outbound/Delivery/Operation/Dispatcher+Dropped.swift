package import MailValues
package import QueueEngine
import Synchronization
package import Telemetry

/// Dropped messages: see `Envelope.drop`. These methods read the store on the caller's thread.
extension Dispatcher {
    /// The same on all members, so that a command can state it.
    package static let dropKeptDays = 7
    package static let dropKeptFor = Duration.seconds(dropKeptDays * 86_400)

    /// When each message was dropped. Complete once `isRebuilt` is true.
    package var dropped: [QueueID: Timestamp] { state.withLock { $0.dropped } }

    /// Puts dropped messages back into the queue or the quarantine, in one commit. Returns their number.
    package func recover(_ ids: [QueueID], _ author: DropAuthor) async throws -> Int {
        let now = seams.clock.wallTime
        return try await changeDropped(ids, .release, "recover", author) { .amend($0.recovered(at: now)) }
    }

    /// Removes dropped messages from the store, in one commit. Returns their number.
    package func purge(_ ids: [QueueID], _ author: DropAuthor) async throws -> Int {
        try await changeDropped(ids, .deletion, "purge", author) {
            .remove($0.id, chunkCount: $0.chunkCount, recipientCount: $0.recipients.count)
        }
    }

    /// A bounce ends a message too, and its report may lack the content or have nowhere to go. So a member's bounce
    /// leaves a dropped copy. Returns whether the message was bounced.
    package func bounce(
        _ id: QueueID, keepingCopyAs copyID: QueueID, _ author: DropAuthor
    ) async throws -> Bool {
        guard var copy = try item(id)?.envelope, copy.offered == nil else { return false }
        let (member, now) = (author.member ?? OperationOrder.unnamedMember, seams.clock.wallTime)
        copy.renew(as: copyID, at: copy.acceptedAt)
        copy.adopted = nil
        copy.recipients = copy.recipients.filter { $0.progress.state == .waiting }
        for index in copy.recipients.indices { copy.recipients[index].progress = Recipient.Progress() }
        copy = copy.dropped(member: member, by: author.by, reason: author.reason, at: now)
        var event = author.event(.deletion, "bounce", copyID, at: now)
        event.add("copy_of", id.description)
        event.addRecoveryTime()
        let line = event.encoded()
        do {
            try await seams.store.copyChunks(of: id, count: copy.chunkCount, to: copyID)
            let content = try seams.store.requiredPiece(id, number: 0)
            try await seams.store.commit([
                .accept(NewMessage(envelope: copy, content: [content])),
                .ledger(LedgerLine(id: copyID, at: now, line: line)),
            ])
        } catch {
            if copy.chunkCount > 0 { seams.store.dropChunks(copyID, count: copy.chunkCount) }
            throw error
        }
        seams.events.write(line)
        arrived(copy, content: [])
        let order = OperationOrder(.bounce, by: author.by, reason: author.reason, member: member)
        if try await carryOut(order, on: .ids([id])).changed > 0 { return true }
        _ = try await purge([copyID], DropAuthor(by: "node", reason: "the message was not bounced"))
        return false
    }

    private func changeDropped(
        _ ids: [QueueID], _ kind: EventKind, _ operation: String, _ author: DropAuthor,
        _ change: (Envelope) -> QueueChange
    ) async throws -> Int {
        let reserved = state.withLock { state in
            ids.filter { state.isRebuilt && state.dropped[$0] != nil && state.amending.insert($0).inserted }
        }
        defer { state.withLock { $0.amending.subtract(reserved) } }
        let (envelopes, now) = (try reserved.compactMap { try droppedEnvelope($0) }, seams.clock.wallTime)
        guard !envelopes.isEmpty else { return 0 }
        let changes = envelopes.map(change)
        let lines = envelopes.map {
            LedgerLine(id: $0.id, at: now, line: author.event(kind, operation, $0.id, at: now).encoded())
        }
        try await seams.store.commit(changes + lines.map { .ledger($0) })
        for line in lines { seams.events.write(line.line) }
        for case .amend(let envelope) in changes { arrived(envelope, content: []) }
        state.withLock { state in
            for envelope in envelopes {
                state.dropped[envelope.id] = nil
                state.droppedShares.remove(envelope.id)
            }
        }
        return envelopes.count
    }

    /// Nil unless the message is dropped. A damaged one is left out; the store reports it in `chappe status`.
    package func droppedEnvelope(_ id: QueueID) throws -> Envelope? {
        do throws(StoreError) {
            return try seams.store.envelope(id).flatMap { $0.drop == nil ? nil : $0 }
        } catch {
            guard error.isDamage else { throw error }
            return nil
        }
    }
}

/// Who changes dropped mail, and why.
package struct DropAuthor: Sendable {
    let by: String
    let reason: String
    let member: String?

    package init(by: String, reason: String, member: String? = nil) {
        (self.by, self.reason, self.member) = (by, reason, member)
    }

    fileprivate func event(
        _ kind: EventKind, _ operation: String, _ id: QueueID, at now: Timestamp
    ) -> Event {
        var event = Event(kind, at: now, message: id)
        event.add("by", .text(by.printable(limit: 100)))
        event.add("reason", .text(String(reason.prefix(500))))
        event.add("operation", .text(operation))
        event.add("via", member)
        return event
    }
}

extension Event {
    /// Marks a deletion as a drop.
    package mutating func addRecoveryTime() {
        add("recoverable_until", .text((at + Dispatcher.dropKeptFor).rfc3339))
    }
}
