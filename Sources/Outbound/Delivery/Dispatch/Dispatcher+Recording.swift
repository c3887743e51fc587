import Bounces
import MailValues
import MessageFormat
import QueueEngine
import SMTPProtocol
import Telemetry

extension Dispatcher {
    /// Makes an attempt's results durable. Returns at once; the worker may run ahead by a few.
    func record(
        _ work: Work, _ envelope: Envelope, _ results: [RecipientResult], _ session: SiteSession,
        retriesAtOnce: Bool
    ) {
        let place = session.place(isReused: session.messageCount > 1)
        if results.count == 1, results[0].kind == .delivered,
            !envelope.recipients[results[0].index].needsSuccessReport(after: results[0])
        {
            recordDelivery(work, envelope, results[0], place, worker: session.worker, on: session.lane)
            return
        }
        let now = seams.clock.now
        let ahead = seams.clock.ahead
        let worker = session.worker
        let isGrouped = change { state, effects in
            if results.contains(where: \.isAnswer) { state.answered(worker, now: now, &effects) }
            // Only a `settle` job can wait until chunks are copied.
            let mayCopyChunks = envelope.chunkCount > 0 && envelope.keptOnFailure != nil
            if mayCopyChunks && results.contains(where: { $0.kind != .delivered })
                || state.mayEndWithOthers(work.slot)
                    && state.isReportedFailure(
                        results, of: state.redated(envelope, work.slot, ahead: ahead, by: seams.clock.expiry),
                        now: now + ahead)
            {
                state.settle(PendingOutcome(work: work, cause: .answered(results, place)), now: now, &effects)
                return true
            }
            state.recordingBegan(worker)
            return false
        }
        if isGrouped { return }
        commit(
            makeRecord(
                envelope,
                Record.Part(work: work, results: results, place: place, retriesAtOnce: retriesAtOnce),
                worker: session.worker,
                isFinalDelivery: session.destination.language == .lmtp))
    }

    /// Stores the deliveries of one transaction before the entry's next one begins, so that a crash does not repeat them.
    ///
    /// If the store refuses, they are recorded at the end of the attempt.
    func recordInterim(
        _ results: inout [RecipientResult], from start: Int, _ work: Work, _ envelope: Envelope,
        _ session: SiteSession
    ) async {
        let delivered = results[start...].indices.filter { results[$0].kind == .delivered }
        let part = Record.Part(
            work: work, results: delivered.map { results[$0] },
            place: session.place(isReused: session.messageCount > 0),
            isInterim: true)
        let record = makeRecord(
            envelope, part, worker: session.worker, isFinalDelivery: session.destination.language == .lmtp)
        guard (try? await seams.store.commit(record.changes)) != nil else { return }
        for place in delivered { results[place].isRecorded = true }
        state.withLock { $0.counters.count(record) }
        publish(record)
    }

    /// The fast path: one recipient was delivered, and no report is needed.
    private func recordDelivery(
        _ work: Work, _ envelope: Envelope, _ result: RecipientResult, _ place: consuming AttemptPlace,
        worker: Int, on lane: (any Lane)?
    ) {
        let moment = seams.clock.now
        let now = seams.clock.wallTime
        let (isOnly, pool, inFlightCount) = change { state, effects in
            let pool = state.outgoingPool(of: work.slot)
            state.recordingBegan(worker)
            state.answered(worker, now: moment, &effects)
            state.noteArchiveCopy(result, of: envelope)
            return (state.scheduler.isOnly(work.slot), pool, state.scheduler.inFlightCount)
        }
        place.pool = pool
        let attempts = envelope.recipients[result.index].progress.attempts + 1
        let line = place.event(
            .delivery, envelope, [result.index], result.reply, attempts: attempts, now: now
        ).encoded()
        let removal = QueueChange.remove(
            envelope.id, chunkCount: envelope.chunkCount, recipientCount: envelope.recipients.count)
        let ledger = QueueChange.ledger(LedgerLine(id: envelope.id, at: now, line: line))
        var record = Record(
            slot: work.slot, id: work.id, fingerprints: envelope.fingerprints, changes: [removal, ledger],
            lines: [line], nextAttempt: nil,
            failures: 0, removal: nil, worker: worker, isFinal: true, tally: Record.Tally(delivered: 1))
        if !isOnly {
            var progress = envelope.recipients[result.index].progress
            progress.state = .delivered
            progress.attempts = attempts
            progress.lastAttempt = now
            progress.lastReply = result.reply
            progress.lastHost = result.host
            progress.nextAttempt = nil
            record.changes = [.progress(envelope.id, [(result.index, progress)]), ledger]
            record.removal = removal
        }
        // With fewer deliveries, the loop is probably asleep. Waking it costs more than the store's thread saves.
        let inFlightLeast = 4
        commit(record, on: inFlightCount >= inFlightLeast ? lane : nil)
    }

    /// - Parameters:
    ///   - more: what other entries of the message bring; the sender gets one report of all.
    func makeRecord(
        _ stored: Envelope, _ first: Record.Part, more: [Record.Part] = [], worker: Int?,
        mayReport: Bool = true, isFinalDelivery: Bool = false
    ) -> Record {
        let ahead = seams.clock.ahead
        let now = seams.clock.now + ahead
        let work = first.work
        // Only an entry that had no connection is retried as early as its route. A message that breaks every
        // connection would otherwise always go first and block the route.
        let failedWithRoute = worker == nil && more.isEmpty
        let results = more.isEmpty ? first.results : first.results + more.flatMap(\.results)
        let (envelope, settlement, isOnly, settings, reportID) = state.withLock { state in
            let clock = seams.clock.expiry
            let envelope = state.redated(stored, work.slot, ahead: ahead, by: clock)
            if clock.isTrusted {
                state.correctOverdue(work.slot, by: envelope, now: now - ahead, ahead: ahead)
                for part in more {
                    state.correctOverdue(part.work.slot, by: envelope, now: now - ahead, ahead: ahead)
                }
            }
            let routeRestEnd = failedWithRoute ? state.routeRestEnd(of: work.slot, now: now - ahead) : nil
            let settlement = Settlement(
                of: envelope, results: results, now: now, schedule: state.settings.retry,
                failures: more.reduce(work.failures) { max($0, $1.work.failures) },
                notAfter: first.retriesAtOnce ? now : routeRestEnd.map { $0 + ahead },
                mayReport: mayReport, isFinalDelivery: isFinalDelivery, random: &state.random)
            // Without a report, this is the second record of the same results.
            if mayReport { state.noteArchiveCopies(results, of: envelope, after: settlement) }
            let isOnly =
                more.isEmpty
                ? state.scheduler.isOnly(work.slot)
                : state.scheduler.slots(of: work.id).count == more.count + 1
            return (envelope, settlement, isOnly, state.settings, state.newID(now: now))
        }
        let postmaster = mayReport ? settings.doubleBounceRecipient(for: envelope) : nil
        let split: QuarantinedSplit?
        do {
            split =
                postmaster != nil
                ? nil
                : try QuarantinedSplit(
                    of: envelope, after: settlement, id: reportID, now: now, replies: settings.replies,
                    seams.store)
        } catch {
            return makeRecord(stored, first, more: more, worker: worker, mayReport: false)
        }
        var record = Record(
            slot: work.slot, id: work.id, fingerprints: envelope.fingerprints, changes: [], lines: [],
            nextAttempt: settlement.nextAttempt.map { $0 - ahead },
            failures: work.failures + 1, removal: nil, worker: worker,
            isFinal: settlement.deliveredCount + settlement.bouncedCount > 0,
            tellsOfDelay: settlement.tellsOfDelay,
            tally: Record.Tally(
                delivered: settlement.deliveredCount, deferred: settlement.deferredCount,
                bounced: settlement.bouncedCount, expired: settlement.expiredCount))
        let removal = QueueChange.remove(
            envelope.id, chunkCount: envelope.chunkCount, recipientCount: envelope.recipients.count)
        if isOnly && !first.isInterim && settlement.nextAttempt == nil {
            record.changes.append(removal)
        } else {
            record.changes.append(.progress(envelope.id, settlement.progress))
            record.removal = removal
        }
        // If the wall clock was set since acceptance, store the corrected times for the next start.
        let isRedated = envelope.acceptedAt != stored.acceptedAt && settlement.nextAttempt != nil
        // While a hold or a release is being written, the stored envelope is stale. The next attempt catches up.
        if settlement.tellsOfDelay || isRedated, state.withLock({ $0.amending.insert(work.id).inserted }) {
            record.isAmending = true
            // It is read again, because an operator may have held another part of the message meanwhile.
            if var told = try? seams.store.envelope(envelope.id) {
                told.acceptedAt = envelope.acceptedAt
                told.deadline = envelope.deadline
                if settlement.tellsOfDelay { told.delayNotifiedAt = now }
                record.changes.append(.amend(told))
            }
        }
        if more.isEmpty {
            record.lines = placeWithPool(of: first).lines(
                envelope, results, settlement.progress, replies: settings.replies, now: now)
        } else {
            divide(
                settlement, of: envelope, among: [first] + more, replies: settings.replies, now: now,
                ahead: ahead, into: &record)
        }
        for (result, (_, progress)) in zip(results, settlement.progress) where progress.state == .bounced {
            record.bounceClasses.append(
                result.kind == .bounced ? settings.replies.bounceClass(of: result.reply) : .expired)
        }
        if !settlement.reported.isEmpty, let sender = envelope.reversePath.mailbox,
            envelope.quarantineOnFailure == nil, seams.bounces?.owns(sender) != true
        {
            // With VERP, the report about each recipient goes to the address that names it.
            for lines in envelope.verp == nil ? [settlement.reported] : settlement.reported.map({ [$0] }) {
                let id = record.reports.isEmpty ? reportID : state.withLock { $0.newID(now: now) }
                let report = report(
                    to: envelope.reversePath(for: lines[0].mailbox).mailbox ?? sender, about: envelope, lines,
                    fresh: work.fresh, id: id, now: now, settings)
                record.changes.append(.accept(report))
                record.lines.append(
                    first.place.reportEvent(report, about: envelope, lines, now: now).encoded())
                record.reports.append(report)
            }
        } else if envelope.reversePath == .null && settlement.bouncedCount > 0 {
            record.tally.doubleBounces = 1
            var event = Event(.doubleBounce, at: now, message: envelope.id)
            event.add("reason", .text(results.first { $0.kind != .delivered }?.reply.description ?? ""))
            record.lines.append(event.encoded())
            if let postmaster {
                let over = zip(results, settlement.progress).filter { $0.1.progress.state == .bounced }
                let lines = over.map { result, _ in
                    DeliveryReport.Recipient(
                        mailbox: envelope.recipients[result.index].mailbox, action: .failed,
                        status: result.reply.enhanced ?? EnhancedStatus(5, 0, 0), remoteHost: result.host,
                        reply: result.reply, isLocalReply: result.isLocalReply, lastAttempt: now)
                }
                let report = report(
                    to: postmaster, about: envelope, lines, fresh: work.fresh, id: reportID, now: now,
                    settings)
                record.changes.append(.accept(report))
                record.reports = [report]
            }
        }
        for line in record.lines {
            record.changes.append(.ledger(LedgerLine(id: envelope.id, at: now, line: line)))
        }
        split?.add(to: &record)
        if !record.reports.isEmpty || split != nil {
            // If the store is full, the same results are recorded without a report.
            record.withoutReport = mayReport ? RecordInput(envelope: stored, first: first, more: more) : nil
        }
        return record
    }

    /// Splits a settlement into the event lines and the retry time of each entry.
    private func divide(
        _ settlement: Settlement, of envelope: Envelope, among parts: [Record.Part], replies: ReplyCatalogue,
        now: Timestamp,
        ahead: Duration, into record: inout Record
    ) {
        var rest = settlement.progress[...]
        for (number, part) in parts.enumerated() {
            let progress = Array(rest.prefix(part.results.count))
            rest = rest.dropFirst(part.results.count)
            record.lines += placeWithPool(of: part).lines(
                envelope, part.results, progress, replies: replies, now: now)
            let waits = progress.contains { $0.progress.state == .waiting }
            let next = waits ? settlement.nextAttempt.map { $0 - ahead } : nil
            if number == 0 {
                record.nextAttempt = next
            } else {
                record.siblings.append(
                    Record.Sibling(
                        slot: part.work.slot, nextAttempt: next, failures: part.work.failures + 1))
            }
        }
    }

    // MARK: The store

    func commit(_ record: Record, on lane: (any Lane)? = nil) {
        seams.store.commit(record.changes, lane: lane ?? self.lane) { [self] result in
            switch result {
            case .success: recorded(record)
            case .failure(.full) where record.withoutReport != nil:
                dropCopiedChunks(of: record)
                commitWithoutReport(record)
            // The copied chunks are not synced, so a later commit cannot rely on them.
            case .failure where record.copiedChunkCount > 0: commitWithoutReport(record)
            case .failure:
                if record.isFinal { keepForLater(record) } else { recorded(record, isDurable: false) }
            }
        }
    }

    func commitWithoutReport(_ record: Record) {
        guard let plain = record.withoutReport else { return }
        if record.isAmending { state.withLock { _ = $0.amending.remove(record.id) } }
        var again = makeRecord(
            plain.envelope, plain.first, more: plain.more, worker: record.worker, mayReport: false)
        again.done = record.done
        commit(again)
    }

    /// Updates the schedule and writes the events after a commit.
    func recorded(_ record: Record, isDurable: Bool = true) {
        let now = seams.clock.now
        let isLast = change { state, effects in state.recorded(record, now: now, &effects) }
        if isLast, let removal = record.removal {
            // Other entries were in flight when this one's outcome was written; now none is left.
            seams.store.commit([removal], lane: lane) { _ in }
        }
        if isDurable { publish(record) }
        for bounceClass in record.bounceClasses { seams.bounces?.bounced(bounceClass) }
        record.done?()
    }

    /// Writes the events of a stored record, and schedules its new messages.
    private func publish(_ record: Record) {
        for line in record.lines { seams.events.write(line) }
        for report in record.reports { arrived(report.envelope, content: report.content) }
        if let split = record.quarantined { arrived(split, content: []) }
    }

    // MARK: Refused commits

    /// Keeps a final outcome that the store refused, because the entry must not be sent again.
    private func keepForLater(_ record: Record) {
        state.withLock { state in
            var kept = record
            kept.done = nil
            state.unrecorded.append(kept)
        }
        record.done?()
    }

    /// Commits refused records again.
    func retryRecords(now: Timestamp) {
        let records = change { state, effects in state.takeUnrecorded(now: now, &effects) }
        for record in records { commit(record) }
    }
}
