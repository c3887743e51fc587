import CustomerService
import Delivery
import MailValues
import Quarantine
import QueueCopies
import QueueEngine
import QueueStorage
import Services
import Telemetry

/// Erases queued, quarantined and dropped mail. The copies on other members follow their messages.
///
/// † A member's word never destroys mail (decision 34). So the erased part of a message is dropped, and expires.
extension ErasureService {
    static let (author, reason) = (DroppedMail.erasure, "an address or a tenant was erased")
    private static let formerHolder = "before-erasure"
    private static let messagesPerCommit = 64

    /// Reads on the caller's thread.
    func messages(under erasures: Erasures) throws -> Set<QueueID> {
        var ids: Set<QueueID> = []
        try context.store.scan { envelope in
            if erasures.concerns(envelope) { ids.insert(envelope.id) }
            return !Task.isCancelled
        }
        try Task.checkCancellation()
        return ids
    }

    func holdBack(_ ids: Set<QueueID>) async throws {
        try await carryOut(.hold, on: ids)
        // A pass may have erased a recipient meanwhile. Nothing else would release the message for the others.
        let erased = try ids.filter { try context.store.envelope($0).map(erasures.concerns) == false }
        try await carryOut(.release, on: erased)
    }

    private func carryOut(_ operation: QueueOperation, on ids: Set<QueueID>) async throws {
        let order = OperationOrder(operation, by: Self.author, reason: Self.reason, hasOwnHold: true)
        if !ids.isEmpty { _ = try await node.dispatcher.carryOut(order, on: .ids(Array(ids))) }
    }

    /// Returns the messages that are in an attempt, or that may belong to another member by now. They are held.
    func eraseMessages(_ ids: Set<QueueID>, _ erasures: Erasures) async throws -> Set<QueueID> {
        var busy: Set<QueueID> = []
        for batch in ids.sorted().batches(of: Self.messagesPerCommit) {
            try Task.checkCancellation()
            let meant = try batch.filter { try context.store.envelope($0).map(erasures.concerns) == true }
            let own = meant.filter {
                !node.dispatcher.isOnHold && node.copies.possibleNewOwner(of: $0) == nil
            }
            let taken = node.dispatcher.relinquish(own).fit
            busy.formUnion(Set(meant).subtracting(taken))
            if !taken.isEmpty { try await replace(taken, erasures) }
        }
        try await holdBack(busy)
        return busy
    }

    /// † A message that others still get keeps its id. With a new one, a take-over or a restore would deliver it twice.
    private func replace(_ ids: [QueueID], _ erasures: Erasures) async throws {
        let store = context.store
        var (old, new, changes) = ([QueueID: Envelope](), [Envelope](), [QueueChange]())
        do {
            for id in ids { old[id] = try store.envelope(id) }
            for (id, envelope) in old {
                let rest = erasures.rest(of: envelope) ?? envelope
                let remaining = rest.waitingWithoutCopies.count
                let forArchive = remaining == 0 ? Self.successor(rest) : nil
                for case let part? in [forArchive, droppedPart(of: envelope, beside: rest, erasures)] {
                    new.append(part)
                    try await store.copyChunks(of: id, count: part.chunkCount, to: part.id)
                    let content = [try store.requiredPiece(id, number: 0)]
                    changes.append(.accept(NewMessage(envelope: part, content: content)))
                }
                changes +=
                    remaining > 0
                    ? Self.erasingRecipients(of: envelope, erasures)
                    : [
                        .remove(
                            id, chunkCount: envelope.chunkCount, recipientCount: envelope.recipients.count)
                    ]
                changes.append(ledgerLine(of: id, isWhole: remaining == 0))
            }
            try await store.commit(changes)
        } catch {
            for rest in new where rest.chunkCount > 0 { store.dropChunks(rest.id, count: rest.chunkCount) }
            for envelope in ids.compactMap({ old[$0] ?? (try? store.envelope($0)) }) {
                node.dispatcher.arrived(envelope, content: [])
            }
            throw error
        }
        for case .ledger(let line) in changes { context.events.write(line.line) }
        for rest in new { node.schedule(rest, content: []) }
        for case .amend(let rest) in changes { node.dispatcher.arrived(rest, content: []) }
    }

    private static func erasingRecipients(of envelope: Envelope, _ erasures: Erasures) -> [QueueChange] {
        var rest = envelope
        let erased = envelope.recipients.indices.filter {
            erasures.covers(envelope.recipients[$0], of: envelope)
        }
        for index in erased { rest.recipients[index].erase() }
        rest.holds.removeAll { $0.by == author }
        return [.progress(rest.id, erased.map { ($0, rest.recipients[$0].progress) }), .amend(rest)]
    }

    /// Its id is newer than the erasures, so that they do not cover it again if the operator recovers it.
    private func droppedPart(of envelope: Envelope, beside rest: Envelope, _ erasures: Erasures) -> Envelope?
    {
        var part = envelope
        part.recipients.removeAll { $0.progress.state != .waiting || rest.recipients.contains($0) }
        // A drop ends these holds, but nobody has reviewed this mail.
        if var hold = part.holds.first(where: { $0.isBySender || $0.isByCampaign }) {
            hold.by = Self.formerHolder
            part.add(hold)
        }
        let time = (erasures.latest ?? envelope.id.time) + .milliseconds(1)
        return Self.successor(part, at: time)?.dropped(
            member: Self.author, by: Self.author, reason: erasures.reason(for: envelope),
            at: envelope.drop?.since ?? context.clock())
    }

    /// By default the new id has the old time, which decides about the owner and the end of a quarantine.
    private static func successor(_ rest: Envelope, at time: Timestamp? = nil) -> Envelope? {
        guard !rest.recipients.isEmpty else { return nil }
        var new = rest
        let id = QueueID(
            at: time ?? rest.id.time, entropyHigh: .random(in: 0 ... .max),
            entropyLow: .random(in: 0 ... .max))
        new.renew(as: id, at: rest.acceptedAt)
        new.holds.removeAll { $0.by == author }
        (new.offered, new.adopted) = (nil, nil)
        return new
    }

    private func ledgerLine(of id: QueueID, isWhole: Bool) -> QueueChange {
        var event = Event(isWhole ? .deletion : .amendment, at: context.clock(), message: id)
        event.add("by", Self.author)
        event.add("reason", Self.reason)
        event.add("operation", isWhole ? "delete" : "erase-recipient")
        return .ledger(LedgerLine(id: id, at: event.at, line: event.encoded()))
    }
}

extension Erasures {
    func concerns(_ envelope: Envelope) -> Bool {
        rest(of: envelope) != nil && envelope.droppingMember != ErasureService.author
    }
}
