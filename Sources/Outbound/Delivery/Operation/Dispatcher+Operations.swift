import MailValues
import QueueEngine
import SMTPProtocol
import Synchronization
import Telemetry

extension Dispatcher {
    /// Messages whose changes go in one commit.
    private static let operationBatch = 256

    /// Does to all messages of a selection that fit what the order says. Reads the store on the caller's
    /// thread.
    package func carryOut(
        _ order: OperationOrder, on selection: QueueSelection, where fits: (QueueItem) -> Bool = { _ in true }
    ) async throws(OperationError) -> OperationReport {
        guard !state.withLock({ $0.scheduler.isRebuilding }) else { throw .notYetRead }
        var report = OperationReport()
        guard case .ids(let ids) = selection else {
            var meant = try select(selection, for: order, &report, where: fits)
            while !meant.isEmpty {
                let batch = Array(meant.suffix(Self.operationBatch))
                meant.removeLast(batch.count)
                try await carryOut(order, on: batch, readAt: nil, &report)
            }
            return report
        }
        // A batch that is changed right after it was read seldom has to be read again.
        let sorted = ids.sorted()
        for start in stride(from: 0, to: sorted.count, by: Self.operationBatch) {
            let version = state.withLock { $0.amendingVersion }
            let part = QueueSelection.ids(Array(sorted[start...].prefix(Self.operationBatch)))
            let batch = try select(part, for: order, &report, where: fits)
            if !batch.isEmpty { try await carryOut(order, on: batch, readAt: version, &report) }
        }
        return report
    }

    private func select(
        _ selection: QueueSelection, for order: OperationOrder, _ report: inout OperationReport,
        where fits: (QueueItem) -> Bool
    ) throws(OperationError) -> [Envelope] {
        var meant: [Envelope] = []
        let endsMessages = order.operation == .bounce || order.operation == .delete
        do throws(StoreError) {
            try look(at: selection) { item in
                guard fits(endsMessages ? item.hidingArchiveCopies : item) else { return true }
                report.matched += 1
                if item.envelope.offered != nil { report.offered += 1 }
                if !order.applies(to: item.envelope) || releasesToNewOwner(order, item.envelope) {
                    if item.envelope.offered == nil { report.inapplicable += 1 }
                } else if order.isDryRun {
                    report.count(item.envelope.id)
                    if order.operation == .release, item.envelope.holds.count > 1 { report.stillHeld += 1 }
                } else {
                    meant.append(item.envelope)
                }
                return true
            }
        } catch {
            throw .store(error)
        }
        return meant
    }

    /// Such a release would report success for mail that delivery withholds.
    private func releasesToNewOwner(_ order: OperationOrder, _ envelope: Envelope) -> Bool {
        guard order.operation == .release, let domain = order.releasedDomain(of: envelope) else {
            return false
        }
        let settings = state.withLock { $0.settings }
        return settings.isWithheld(settings.confirmingOwner(envelope, domain), domain)
    }

    /// - Parameter version: the `amendingVersion` from before the batch was read.
    private func carryOut(
        _ order: OperationOrder, on batch: [Envelope], readAt version: Int?, _ report: inout OperationReport
    ) async throws(OperationError) {
        switch order.operation {
        case .hold: try await hold(batch, readAt: version, order, &report)
        case .release: try await release(batch, readAt: version, order, &report)
        case .retry: try await retry(batch, order, &report)
        case .bounce: try await bounce(batch, order, &report)
        case .delete where order.askingMember != nil: try await drop(batch, order, &report)
        case .delete: try await delete(batch, order, &report)
        }
    }

    private func hold(
        _ batch: [Envelope], readAt version: Int?, _ order: OperationOrder, _ report: inout OperationReport
    ) async throws(OperationError) {
        let now = seams.clock.wallTime
        // First in memory: what is held must not set out while the disk is written, and cannot be removed
        // meanwhile.
        let (isCurrent, held) = state.withLock { state in
            (
                state.amendingVersion == version,
                batch.filter { state.mayAmend($0.id) && state.hold($0.id) }.amended(in: &state)
            )
        }
        defer { state.withLock { state in for envelope in held { state.amending.remove(envelope.id) } } }
        report.busy += batch.count - held.count
        do throws(OperationError) {
            let current =
                isCurrent ? held : try readAgain(held, &report) { _, current in order.applies(to: current) }
            try await record(current, order, .hold, now: now) { envelope in
                var held = envelope
                held.add(Envelope.Hold(by: order.by, reason: order.reason, since: now))
                // It is in the schedule, so it bears no mark now, whatever was read before.
                held.offered = nil
                return .amend(held)
            }
            let hold = Envelope.Hold(by: order.by, reason: order.reason, since: now)
            state.withLock { state in
                for var envelope in current {
                    envelope.add(hold)
                    state.heldForReview.add(envelope.id, firstHold: envelope.hold)
                }
            }
            for envelope in current { report.count(envelope.id) }
        } catch {
            // Otherwise the message would be held in memory only, where no release finds it.
            let ids = held.filter { ((try? seams.store.envelope($0.id)) ?? $0).holds.isEmpty }.map(\.id)
            let moment = seams.clock.now
            change { state, effects in for id in ids { state.release(id, now: moment, &effects) } }
            throw error
        }
    }

    private func release(
        _ batch: [Envelope], readAt version: Int?, _ order: OperationOrder, _ report: inout OperationReport
    ) async throws(OperationError) {
        let now = seams.clock.now
        let wallTime = seams.clock.wallTime
        let (isCurrent, held) = state.withLock { state in
            (
                state.amendingVersion == version,
                batch.filter { state.mayAmend($0.id) && state.isHeld($0.id) }.amended(in: &state)
            )
        }
        defer { state.withLock { state in for envelope in held { state.amending.remove(envelope.id) } } }
        report.busy += batch.count - held.count
        let current =
            isCurrent
            ? held
            : try readAgain(held, &report) {
                order.releasedHold(of: $0) == order.releasedHold(of: $1)
            }
        try await record(current, order, .release, now: wallTime) { envelope in
            var released = envelope
            if !order.hasOwnHold, let domain = order.releasedDomain(of: envelope) {
                released = state.withLock { $0.settings.confirmingOwner }(envelope, domain)
            }
            let overruled = order.overruled(in: envelope)
            released.fingerprints.removeAll { overruled.contains($0) }
            released.holds = order.remainingHolds(of: envelope)
            released.offered = nil
            return .amend(released)
        }
        change { state, effects in
            for envelope in current {
                state.fingerprints.remove(Array(order.overruled(in: envelope)), of: envelope.id)
                let remaining = order.remainingHolds(of: envelope)
                state.heldForReview.remove(envelope.id)
                state.heldForReview.add(envelope.id, firstHold: remaining.first)
                guard remaining.isEmpty else { continue }
                state.release(envelope.id, now: now, &effects)
            }
        }
        for envelope in current { report.count(envelope.id) }
        report.stillHeld += current.count { $0.holds.count > 1 }
    }

    /// The stored envelopes to which the order still applies. Another owner may have changed the holds since the
    /// selection was read; the caller has marked the envelopes as being amended, so that cannot happen again.
    private func readAgain(
        _ selected: [Envelope], _ report: inout OperationReport,
        where applies: (_ selected: Envelope, _ current: Envelope) -> Bool
    ) throws(OperationError) -> [Envelope] {
        var result: [Envelope] = []
        do throws(StoreError) {
            for envelope in selected {
                guard let current = try seams.store.envelope(envelope.id) else { continue }
                if applies(envelope, current) { result.append(current) }
            }
        } catch {
            throw .store(error)
        }
        report.inapplicable += selected.count - result.count
        return result
    }

    private func retry(
        _ batch: [Envelope], _ order: OperationOrder, _ report: inout OperationReport
    ) async throws(OperationError) {
        let now = seams.clock.now
        try await record(batch, order, .amendment, now: seams.clock.wallTime) { _ in nil }
        change { state, effects in
            state.logins.endRests(now: now)
            for envelope in batch {
                var ready: [DomainIndex] = []
                state.scheduler.retry(envelope.id) { ready.append($0) }
                for domain in ready {
                    state.endRest(of: domain, now: now)
                    state.wake(domain, now: now, &effects)
                }
            }
        }
        for envelope in batch { report.count(envelope.id) }
    }

    private func bounce(
        _ batch: [Envelope], _ order: OperationOrder, _ report: inout OperationReport
    ) async throws(OperationError) {
        // The operator's reason is for us; the sender hears that a person decided.
        let reply = Reply(554, EnhancedStatus(5, 7, 0), "Returned by the postmaster")
        for envelope in batch {
            guard seams.hasRight?(envelope.id, nil) != false, let works = seize(envelope.id) else {
                report.busy += 1
                continue
            }
            let now = seams.clock.now
            do throws(OperationError) {
                try await record([envelope], order, .amendment, now: seams.clock.wallTime) { _ in nil }
            } catch {
                change { state, effects in
                    for work in works { state.putBack(work, now: now, &effects) }
                }
                throw error
            }
            // The right to deliver can end during that commit. The entries are then put off, not bounced.
            let loaded = load(jointly: works)
            if case (var envelope, let works)? = loaded {
                // The operator wants the bounce. A bounce itself can get none.
                if !envelope.isOwnBounce { envelope.quarantineOnFailure = nil }
                let keepsCopies = !envelope.waitingWithoutCopies.isEmpty
                let parts = works.map { work in
                    var results = envelope.waitingIndices(of: work).map {
                        RecipientResult(index: $0, kind: .bounced, reply: reply, isLocalReply: true)
                    }
                    if keepsCopies { envelope.deferArchiveCopies(in: &results) }
                    return Record.Part(work: work, results: results, place: AttemptPlace())
                }
                await settle(makeRecord(envelope, parts[0], more: Array(parts.dropFirst()), worker: nil))
            }
            if loaded?.works.count == works.count { report.count(envelope.id) } else { report.busy += 1 }
        }
    }

    private func drop(
        _ batch: [Envelope], _ order: OperationOrder, _ report: inout OperationReport
    ) async throws(OperationError) {
        let free = state.withLock { state in batch.filter { state.mayAmend($0.id) }.amended(in: &state) }
        defer { state.withLock { state in for envelope in free { state.amending.remove(envelope.id) } } }
        report.busy += batch.count - free.count
        let (member, now) = (order.askingMember ?? OperationOrder.unnamedMember, seams.clock.wallTime)
        let current = try readAgain(free, &report) { _, current in !current.isQuarantined }
        try await delete(current, order, droppedAt: now, &report) {
            .amend($0.dropped(member: member, by: order.by, reason: order.reason, at: now))
        }
    }

    private func delete(
        _ batch: [Envelope], _ order: OperationOrder, droppedAt: Timestamp? = nil,
        _ report: inout OperationReport,
        removal: (Envelope) -> QueueChange = {
            .remove($0.id, chunkCount: $0.chunkCount, recipientCount: $0.recipients.count)
        }
    ) async throws(OperationError) {
        let now = seams.clock.now
        var seized: [(envelope: Envelope, works: [Work])] = []
        for envelope in batch {
            if let works = seize(envelope.id) { seized.append((envelope, works)) } else { report.busy += 1 }
        }
        do throws(OperationError) {
            for (envelope, _) in seized where order.keepsArchiveCopies {
                try await splitOffCopies(of: envelope.id)
            }
            try await record(seized.map(\.envelope), order, .deletion, now: seams.clock.wallTime, removal)
        } catch {
            change { state, effects in
                for work in seized.flatMap(\.works) { state.putBack(work, now: now, &effects) }
            }
            throw error
        }
        state.withLock { state in
            for (envelope, _) in seized {
                state.dropped[envelope.id] = droppedAt
                if droppedAt != nil { state.droppedShares.add(envelope) }
            }
            for work in seized.flatMap(\.works) {
                state.scheduler.finish(work.slot)
                state.counters.deleted += 1
            }
        }
        state.withLock { state in
            for (envelope, _) in seized {
                state.fingerprints.remove(envelope.fingerprints, of: envelope.id)
                state.heldForReview.remove(envelope.id)
            }
        }
        for (envelope, _) in seized { report.count(envelope.id) }
    }

    /// The entries of a message, out of everybody's hands; nil: an attempt is in hand.
    private func seize(_ id: QueueID) -> [Work]? {
        state.withLock { state in
            guard let slots = state.scheduler.seize(id) else { return nil }
            return slots.map { state.work($0, takingFresh: true) }
        }
    }

    // MARK: Recording

    /// One commit for all: the change of each, if there is one, and a line in its history.
    private func record(
        _ envelopes: [Envelope], _ order: OperationOrder, _ kind: EventKind, now: Timestamp,
        _ change: (Envelope) -> QueueChange?
    ) async throws(OperationError) {
        guard !envelopes.isEmpty else { return }
        var changes: [QueueChange] = []
        var lines: [[UInt8]] = []
        for envelope in envelopes {
            let line = order.event(kind, envelope, now: now).encoded()
            if let change = change(envelope) { changes.append(change) }
            changes.append(.ledger(LedgerLine(id: envelope.id, at: now, line: line)))
            lines.append(line)
        }
        do { try await seams.store.commit(changes) } catch { throw .store(error) }
        for line in lines { seams.events.write(line) }
    }
}

extension OperationOrder {
    private var isByCampaign: Bool { by.hasPrefix(Envelope.Hold.campaignPrefix) }

    private var isBySender: Bool { by.hasPrefix(Envelope.Hold.senderPrefix) }

    /// Any member can write a decision about a sender, so none of them destroys mail.
    fileprivate var askingMember: String? { member ?? (isBySender ? Self.unnamedMember : nil) }

    fileprivate func releasedHold(of envelope: Envelope) -> Envelope.Hold? {
        if hasOwnHold { return envelope.holds.first { $0.by == by } }
        return isByCampaign ? envelope.campaignHold : envelope.hold
    }

    fileprivate func releasedDomain(of envelope: Envelope) -> Domain? {
        let prefix = Envelope.Hold.removedDomainPrefix
        guard let owner = releasedHold(of: envelope)?.by, owner.hasPrefix(prefix) else { return nil }
        return Domain(owner.dropFirst(prefix.count))
    }

    fileprivate func remainingHolds(of envelope: Envelope) -> [Envelope.Hold] {
        let released = releasedHold(of: envelope)
        return envelope.holds.filter { $0 != released }
    }

    /// Whether there is anything to do.
    fileprivate func applies(to envelope: Envelope) -> Bool {
        switch operation {
        case .hold where isByCampaign || hasOwnHold: releasedHold(of: envelope) == nil
        case .hold where Envelope.Hold.recoveryOwners.contains(by): !envelope.waitsForOperator
        case .hold: envelope.holds.allSatisfy { $0.isByCampaign || $0.isByRecovery }
        case .release: releasedHold(of: envelope) != nil
        case .retry: envelope.holds.isEmpty
        case .bounce, .delete: true
        }
    }

    /// Fingerprints by which no verdict finds the message any more. † An operator who lets a message go that a verdict holds has
    /// looked at it: the same verdict is looked up again a second later and after each start, and would hold it anew.
    fileprivate func overruled(in envelope: Envelope) -> Set<Fingerprint> {
        guard operation == .release, let overruled,
            let hold = releasedHold(of: envelope), hold.isByCampaign
        else { return [] }
        let campaigns = overruled.union(hold.campaign.map { [$0] } ?? [])
        return Set(envelope.fingerprints.filter { campaigns.contains($0) || $0.kind.isApproximate })
    }

    fileprivate func event(_ kind: EventKind, _ envelope: Envelope, now: Timestamp) -> Event {
        var event = Event(kind, at: now, message: envelope.id)
        event.add("by", .text(by.printable(limit: 100)))
        event.add("reason", .text(String(reason.prefix(500))))
        event.add("operation", .text(operation.rawValue))
        event.add("via", (operation == .delete ? askingMember : member)?.printable(limit: 255))
        if operation == .delete, askingMember != nil { event.addRecoveryTime() }
        if operation == .delete, by == "cancellation" { envelope.describeCancelled(in: &event) }
        if operation == .release, envelope.holds.count > 1 {
            event.add("still_held_by", .list(remainingHolds(of: envelope).map(\.by)))
        }
        return event
    }
}

extension [Envelope] {
    /// Notes that these are being rewritten, from what was read before: a change by another hand would be lost.
    fileprivate func amended(in state: inout DispatchState) -> [Envelope] {
        for envelope in self { state.amending.insert(envelope.id) }
        return self
    }
}

extension DispatchState {
    /// Whether no other order is rewriting its envelope.
    fileprivate func mayAmend(_ id: QueueID) -> Bool { !amending.contains(id) }

    /// Holds what is not in flight. False: all of it is, and nothing was done.
    ///
    /// An entry that is held keeps its message in the store, so that the hold may be written there: written
    /// behind the removal, it would leave an envelope without content.
    fileprivate mutating func hold(_ id: QueueID) -> Bool {
        let slots = scheduler.slots(of: id)
        guard slots.contains(where: { scheduler.view($0).place != .inFlight }) else { return false }
        for slot in slots { _ = fresh.take(slot) }
        scheduler.hold(id)
        return true
    }

    fileprivate mutating func release(_ id: QueueID, now: Timestamp, _ effects: inout Effects) {
        var ready: [DomainIndex] = []
        scheduler.release(id) { ready.append($0) }
        for domain in ready { wake(domain, now: now, &effects) }
    }

    fileprivate func isHeld(_ id: QueueID) -> Bool {
        scheduler.slots(of: id).contains { scheduler.view($0).place == .held }
    }

    /// A domain and its site are looked at again, whatever they did before.
    fileprivate mutating func endRest(of domain: DomainIndex, now: Timestamp) {
        switch domains[Int(domain.rawValue)].kind {
        case .site(let site, _):
            sites[site].concurrency.endRest(now: now)
            sites[site].tenantRests.end(for: seatedTenant(of: domain))
        case .pooled(let destination, _): endPoolRest(of: domain, destination, now: now)
        case .never, .resting: domains[Int(domain.rawValue)].kind = .unknown
        case .unknown: break
        }
    }
}

extension Envelope {
    /// Adds what a webhook needs: the owners, and the recipients that do not get the message.
    fileprivate func describeCancelled(in event: inout Event) {
        let waiting = recipients.filter { $0.progress.state == .waiting && !isArchiveCopy($0) }
        event.add("from", reversePath.description)
        event.add("rcpt_to", .list(Self.searched(waiting.map { shownAddress(of: $0) })))
        describeLabels { event.add($0, $1) }
        guard changesOwner else { return }
        let paths: [EventPath] = waiting.map { eventPath(of: $0) }
        event.add(Array(paths.prefix(max(1, Self.searched(paths.map(\.description)).count))))
    }
}
