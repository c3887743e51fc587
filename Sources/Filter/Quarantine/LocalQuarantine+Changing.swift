import AdminProtocol
import CustomerObjects
import Delivery
import FilterValues
import MailValues
import MessageAnalysis
import NodeConfiguration
import QueueEngine
import Services
import Synchronization
import Telemetry

extension LocalQuarantine {
    /// A change and its author, as every member gets it.
    struct Order: Codable, Sendable {
        static let textLongest = AdminAPI.reasonOctets

        var action: QuarantineAction
        var change: QuarantineChange
        var by: String
        /// The member on which it was requested.
        var via: String?
        var reply: DigestReply?
        /// As in `QuarantineFilter`.
        var tenant: String?
        var owner: String?
        var tenantSince: Moment?

        var filter: QuarantineFilter {
            QuarantineFilter(
                recipient: change.recipient, reply: reply, tenant: tenant, owner: owner,
                tenantSince: tenantSince)
        }
    }

    private static let recipientsInEvent = 20

    /// Changes those of the messages that this node has, in one commit.
    ///
    /// - Parameter isFromOtherMember: deleted messages are only dropped.
    /// - Parameter ownership: Nil if nobody waits for the result, so that the holders learn of it later.
    func perform(
        _ order: Order, isFromOtherMember: Bool = false, ownership: (any MailOwnership)? = nil
    ) async throws(StoreError) -> [QuarantineChangeAnswer.Item] {
        let ids = Set(order.change.ids.prefix(order.action.idsMost).compactMap { QueueID($0) }).sorted()
        let scans = try await scan(ids, for: order)
        await ownership?.awaitPromises(for: ids)
        var results: [QuarantineChangeAnswer.Item] = []
        var released: [(record: QuarantineRecord, content: [UInt8]?, teacher: String, tenant: String?)] = []
        let reserved = try await changing(ids) { envelope, changes throws(StoreError) in
            guard
                let result = try plan(
                    order, envelope, scan: scans[envelope.id], mayDestroy: !isFromOtherMember,
                    newOwner: ownership?.possibleNewOwner(of: envelope.id), &changes)
            else {
                return
            }
            results.append(result)
            guard result.queuedAs != nil, let record = envelope.quarantine, !record.isAdministratorOnly else {
                return
            }
            released.append(
                (
                    record, content(of: envelope), teacher(of: order, envelope, record),
                    order.tenant ?? envelope.keeper.tenant
                ))
        }
        for (record, content, teacher, tenant) in released {
            // One tenant must not change what the filter does for the others.
            if tenant == nil { falsePositive(record.score) }
            teach(record, content, teacher, tenant)
        }
        let changed = results.indices.filter { results[$0].problem == nil }
        if !changed.isEmpty, let behind = await ownership?.flush(), !behind.isEmpty {
            for index in changed { results[index].holdersBehind = behind }
        }
        let present = dispatcher.quarantined
        return results
            + Set(ids).subtracting(reserved).filter { present[$0] != nil }.map {
                .init(id: $0.description, problem: "another command is changing it; try again")
            }
    }

    /// A release through a digest is the lesson of the recipient who got that digest.
    private func teacher(of order: Order, _ envelope: Envelope, _ record: QuarantineRecord) -> String {
        guard let reply = order.reply,
            let index = QuarantineFilter(reply: reply).recipients(of: envelope, record, now: clock()).first
        else { return order.owner ?? order.by }
        return envelope.recipients[index].mailbox.description
    }

    private func content(of envelope: Envelope) -> [UInt8]? {
        guard envelope.chunkCount <= Self.piecesTaughtMost else { return nil }
        return try? (0..<max(1, envelope.chunkCount)).flatMap {
            try store.requiredPiece(envelope.id, number: $0)
        }
    }

    /// Stores which digests list the messages.
    func mark(_ lines: [DigestLine]) async throws(StoreError) {
        let byID = Dictionary(grouping: lines, by: \.id)
        try await changing(byID.keys.compactMap { QueueID($0) }) { envelope, changes throws(StoreError) in
            let marks = Dictionary(grouping: byID[envelope.id.description] ?? [], by: \.recipient)
            for (index, recipient) in envelope.recipients.enumerated() {
                guard let mark = marks[recipient.mailbox.description]?.first?.mark else { continue }
                var progress = recipient.progress
                progress.digestMark = mark
                changes.append(.progress(envelope.id, [(index, progress)]))
                tokens.withLock { $0[envelope.id]?.append(mark.token) }
            }
        }
    }

    /// Deletes what has expired, and then more until the limits hold. Returns the tenants of the latter.
    func sweep() async throws(StoreError) -> Set<String?> {
        let (settings, sizes) = (settings, dispatcher.quarantined)
        tokens.withLock { for id in $0.keys.filter({ sizes[$0] == nil }) { $0[id] = nil } }
        let expiry = expiry()
        let expired = sizes.keys.filter { expiry.hasExpired($0.time, after: settings.retention) }
        var kept = sizes
        for id in expired { kept[id] = nil }
        var surplus: [QueueID] = []
        func evict(to limit: Int, cost: (QueueID) -> Int) {
            var used = kept.keys.reduce(0) { $0 + cost($1) }
            guard used > limit else { return }
            for id in dispatcher.inOrderOfEviction(kept.keys, cost: cost) where used > limit {
                surplus.append(id)
                used -= cost(id)
                kept[id] = nil
            }
        }
        evict(to: settings.sizeOctets) { sizes[$0] ?? 0 }
        evict(to: settings.messageCount) { _ in 1 }
        let payers = Set(surplus.map { [tenants = dispatcher.quarantineTenants] in tenants[$0] })
        try await delete(expired, reason: "the retention time has ended")
        try await delete(surplus, reason: "the quarantine is full")
        return payers
    }

    private func delete(_ ids: [QueueID], reason: String) async throws(StoreError) {
        for batch in ids.batches(of: QuarantineAction.delete.idsMost) where !Task.isCancelled {
            let change = QuarantineChange(ids: batch.map(\.description), reason: reason)
            _ = try await perform(Order(action: .delete, change: change, by: "quarantine"))
        }
    }

    /// Commits what `plan` adds for each message that could be reserved, and returns the ids of those.
    ///
    /// If `plan` adds a new message, that gets the chunks of the old one.
    @discardableResult
    private func changing(
        _ ids: [QueueID], _ plan: (Envelope, inout [QueueChange]) throws(StoreError) -> Void
    ) async throws(StoreError) -> [QueueID] {
        let reserved = dispatcher.reserveQuarantined(ids)
        var changes: [QueueChange] = []
        var removed: [QueueID] = []
        defer { dispatcher.endReservation(of: reserved, removed: removed) }
        do {
            for id in reserved {
                guard let envelope = try envelope(id) else { continue }
                let start = changes.count
                try plan(envelope, &changes)
                for case .accept(let copy) in changes[start...] {
                    try await store.copyChunks(of: id, count: envelope.chunkCount, to: copy.envelope.id)
                }
            }
            if !changes.isEmpty { try await store.commit(changes) }
        } catch {
            for case .accept(let copy) in changes where copy.envelope.chunkCount > 0 {
                store.dropChunks(copy.envelope.id, count: copy.envelope.chunkCount)
            }
            throw error
        }
        for case .remove(let id, _, _) in changes { removed.append(id) }
        announce(changes)
        return reserved
    }

    /// Writes the events of committed changes, and schedules their new messages.
    func announce(_ changes: [QueueChange]) {
        for case .ledger(let line) in changes { context.events.write(line.line) }
        for case .accept(let new) in changes { dispatcher.arrived(new.envelope, content: []) }
        for case .amend(let changed) in changes { dispatcher.arrived(changed, content: []) }
    }

    private func plan(
        _ order: Order, _ envelope: Envelope, scan: CheckResult?, mayDestroy: Bool, newOwner: String?,
        _ changes: inout [QueueChange]
    ) throws(StoreError) -> QuarantineChangeAnswer.Item? {
        guard let record = envelope.quarantine, let seen = view(of: envelope, for: order.filter) else {
            return nil
        }
        let now = clock()
        let chosen = order.filter.recipients(of: seen, record, now: now)
        guard !chosen.isEmpty else { return nil }
        var result = QuarantineChangeAnswer.Item(id: envelope.id.description)
        let remaining = envelope.recipients.count { $0.progress.state == .waiting } - chosen.count
        var event = event(of: order, envelope, chosen, remaining: remaining)
        if let newOwner {
            return .init(
                id: result.id,
                problem: "\(newOwner) may have taken it over; try again, or \(order.action.rawValue) it there"
            )
        }
        if order.action == .release {
            if let refusal = refusal(of: order, envelope, record, scan: scan, &changes) { return refusal }
            var copy = released(envelope, to: chosen, now: now)
            if let problem = try refusal(toForward: copy, record, for: order, &changes) {
                return .init(id: result.id, problem: problem)
            }
            copy.addArchiveCopies()
            changes += acceptance(
                of: copy, try store.requiredPiece(envelope.id, number: 0), copyOf: envelope.id)
            event.add("copies", .list([copy.id.description]))
            (result.queuedAs, result.heldBy) = (copy.id.description, holder(of: copy, for: order))
        }
        var done = Recipient.Progress()
        done.state = .deleted
        var end: QueueChange =
            remaining > 0
            ? .progress(envelope.id, chosen.map { ($0, done) })
            : .remove(envelope.id, chunkCount: envelope.chunkCount, recipientCount: envelope.recipients.count)
        if order.action == .delete, !mayDestroy {
            let member = order.via ?? OperationOrder.unnamedMember
            var dropped = envelope.dropped(member: member, by: order.by, reason: order.change.reason, at: now)
            event.addRecoveryTime()
            if remaining > 0 {
                let holds = dropped.holds
                dropped = released(envelope, to: chosen, now: now)
                dropped.holds = holds
                changes += acceptance(
                    of: dropped, try store.requiredPiece(envelope.id, number: 0), copyOf: envelope.id)
                event.add("copies", .list([dropped.id.description]))
            } else {
                end = .amend(dropped)
            }
        }
        changes.append(end)
        changes.append(.ledger(LedgerLine(id: envelope.id, at: now, line: event.encoded())))
        result.recipients =
            Set(chosen.map { order.filter.addresses(of: seen.recipients[$0], in: seen) }).count
        return result
    }

    /// A new message, so that its age, its delivery time and its delay notice start now.
    private func released(_ envelope: Envelope, to recipients: [Int], now: Timestamp) -> Envelope {
        var copy = customers.recordingFormerOwners(in: envelope)
        copy.renew(as: nextID(now), at: now)
        copy.recipients = recipients.map { envelope.recipients[$0] }
        for index in copy.recipients.indices { copy.recipients[index].progress = Recipient.Progress() }
        copy.holds.removeAll { $0.isQuarantine }
        (copy.deadline, copy.offered, copy.adopted) = (nil, nil, nil)
        return copy
    }

    /// The changes that queue a message which this node created.
    func acceptance(
        of envelope: Envelope, _ firstPiece: [UInt8], copyOf original: QueueID? = nil
    ) -> [QueueChange] {
        let event = envelope.receptionByQuarantine(copyOf: original)
        return [
            .accept(NewMessage(envelope: envelope, content: [firstPiece])),
            .ledger(LedgerLine(id: envelope.id, at: event.at, line: event.encoded())),
        ]
    }

    private func event(of order: Order, _ envelope: Envelope, _ chosen: [Int], remaining: Int) -> Event {
        var event = Event(order.action == .release ? .release : .deletion, at: clock(), message: envelope.id)
        event.add("by", order.by.printable(limit: Order.textLongest))
        event.add("via", order.via)
        event.add("reason", String(order.change.reason.unicodeScalars.prefix(Order.textLongest)))
        event.add("operation", "quarantine-\(order.action.rawValue)")
        event.add(
            "to",
            .list(chosen.prefix(Self.recipientsInEvent).map { envelope.recipients[$0].mailbox.description }))
        event.add("remaining", .number(Int64(remaining)))
        event.add("tenant", envelope.tenant)
        return event
    }
}
