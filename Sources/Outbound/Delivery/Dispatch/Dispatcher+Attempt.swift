import MailValues
import Pacing
import QueueEngine
import RoutingPolicy
import SMTPProtocol
import Telemetry

extension Dispatcher {
    /// Delivers one entry. If the host fails temporarily, tries the next hosts of the site.
    func deliver(_ work: Work, _ session: inout SiteSession) async {
        guard var envelope = load(work, worker: session.worker), isInTime(work, envelope) else { return }
        if envelope.labels != nil || envelope.mailing.label != nil,
            let pool = state.withLock({ $0.orderedPool(of: work.slot) })
        {
            envelope.pool = pool == PoolChoice.defaultName ? nil : pool
        }
        if envelope.labels != nil || work.fresh == nil,
            state.withLock({ $0.settings.isWithheld })(envelope, work.domain)
        {
            return putOffBriefly(work)
        }
        guard !awaitsErasure(envelope) else { return putOffBriefly(work) }
        var pending = envelope.waitingIndices(of: work)
        let suppressed = takeSuppressed(from: &pending, of: envelope)
        if session.paceKey != nil, pending.count > 1 {
            // A limit may end the attempt early, so those that failed before must not always come first.
            pending =
                pending.filter { !envelope.recipients[$0].wasAsked }
                + pending.filter { envelope.recipients[$0].wasAsked }.shuffled()
        }
        var results: [RecipientResult] = []
        var hostCount = 0
        var isPaced = false
        let content: any ContentSource =
            work.fresh.map { FreshContent($0.content) } ?? StoredContent(envelope, in: seams.store)
        while !pending.isEmpty, let connection = session.connection {
            let reading = await transact(envelope, &pending, &results, connection, content, work, &session)
            guard let reading else { break }
            switch reading.next {
            case .settled where !pending.isEmpty && (envelope.verp != nil || session.paceKey != nil):
                guard let limit = await prepareTransaction(of: work, &session, for: &pending, &results) else {
                    break
                }
                isPaced =
                    results.contains { $0.kind != .deferred }
                    || pending.contains { !envelope.recipients[$0].wasAsked }
                results += exchange(&pending, with: []).map {
                    envelope.recipients[$0].result($0, waitingFor: limit)
                }
            case .settled: break
            case .newConnection where results.isEmpty && !needsOwnConnection(work, after: reading, session):
                session.leave()
                let now = seams.clock.now
                let worker = session.worker
                change { state, effects in
                    state.closeLongIdle(beside: worker, now: now, &effects)
                    state.putBack(work, now: now, &effects)
                }
                return
            case .newConnection:
                session.position = 0
                if await !reopen(&session, for: &pending, &results, nil) { break }
            case .nextHost(let failure) where !mayRepeat(work, session),
                .otherHost(let failure) where !mayRepeat(work, session):
                results += exchange(&pending, with: []).map {
                    RecipientResult(index: $0, kind: .deferred, failure)
                }
            case .nextHost(let failure):
                if await !reopen(&session, for: &pending, &results, failure, during: work) { break }
            case .otherHost(let failure):
                hostCount += 1
                await tryOtherHost(&session, for: &pending, &results, failure, hostCount: hostCount)
            }
        }
        session.messageCount += 1
        if !session.handshakes.isEmpty { countHandshakes(of: &session, for: work.domain) }
        envelope.deferArchiveCopies(in: &results)
        let isMoved = session.poolAddress.map { review(&results, of: work, from: $0, worker: session.worker) }
        // No host has given these replies, so they must not count against the source address.
        results += suppressed
        var work = work
        if results.contains(where: \.isRecorded) {
            results.removeAll(where: \.isRecorded)
            // The envelope in memory does not show these deliveries.
            work.fresh = nil
        }
        record(work, envelope, results, session, retriesAtOnce: isMoved == true || isPaced)
    }

    /// Applies the limits to a further transaction of one entry. Returns the limit that forbids it.
    private func prepareTransaction(
        of work: Work, _ session: inout SiteSession, for pending: inout [Int],
        _ results: inout [RecipientResult]
    ) async -> String? {
        guard let used = session.connection else { return nil }
        let isSpent = (1...session.messageCount + 1).contains(messageLimit(of: used, session.paceKey))
        let (worker, now) = (session.worker, seams.clock.now)
        // A counted connection is replaced only by the dispatcher, which knows the limits for connections.
        let limit =
            isSpent && session.paceKey != nil
            ? "the limit of messages per connection"
            : state.withLock { $0.takeTransaction(of: work, worker: worker, now: now) }
        if let limit { return limit }
        session.messageCount += 1
        guard isSpent else { return nil }
        await used.quit()
        session.position = 0
        _ = await reopen(&session, for: &pending, &results, nil)
        return nil
    }

    private func hasConnectionLimit(_ session: SiteSession) -> Bool {
        guard let key = session.paceKey else { return false }
        let now = seams.clock.now
        return state.withLock { $0.pacer.limits(for: key, now: now).connections != nil }
    }

    private func needsOwnConnection(
        _ work: Work, after reading: OutcomeReading, _ session: SiteSession
    ) -> Bool {
        reading.isClosedByHost && state.withLock { $0.needsOwnConnection(work, worker: session.worker) }
    }

    private func mayRepeat(_ work: Work, _ session: SiteSession) -> Bool {
        guard seams.hasRight?(work.id, session.poolAddress) != false else { return false }
        guard session.paceKey != nil else { return true }
        let (worker, now) = (session.worker, seams.clock.now)
        return state.withLock { $0.takeRepetition(of: work, worker: worker, now: now) }
    }

    /// One transaction for as many of `pending` as fit. Nil: nothing was left that can be sent.
    private func transact(
        _ envelope: Envelope, _ pending: inout [Int], _ results: inout [RecipientResult],
        _ connection: any ClientConnection, _ content: any ContentSource, _ work: Work,
        _ session: inout SiteSession
    ) async -> OutcomeReading? {
        let peer = connection.capabilities
        let (eightBit, most, rewriting, hasSoleSender) = state.withLock {
            (
                $0.settings.eightBitRule(for: work.domain), $0.settings.limits.recipientsPerTransaction,
                $0.settings.rewriting(of: envelope, to: work.domain),
                $0.settings.addressRewriting.soleSender != nil
            )
        }
        let preflight = Preflight(envelope, indices: pending, peer: peer, eightBit: eightBit)
        results += preflight.refused
        pending = preflight.indices
        guard !pending.isEmpty else { return nil }
        let limit = envelope.verp == nil ? min(most, envelope.gatherSameHeader(in: &pending)) : 1
        var batch = Array(pending.prefix(max(1, min(limit, peer.recipientMaximum ?? limit))))
        // Only the archive may get the header that names all recipients.
        let isCopy = envelope.isArchiveCopy(batch[0])
        if !envelope.archive.isEmpty { batch = Array(batch.prefix { envelope.isArchiveCopy($0) == isCopy }) }
        // RFC 3461 §5.2.2 (d): without DSN, only the null sender keeps the next hop from reporting on a copy.
        let isSilent = isCopy && !peer.dsn && session.destination.language == .smtp
        pending.removeFirst(batch.count)
        var transaction = envelope.transaction(for: batch, preflight, peer: peer)
        if isSilent { transaction.reversePath = .null }
        let isKept = session.isKept(now: seams.clock.now)
        // † If the network is cut, the host misses the reset, and counts the old connection beside the new one.
        transaction.isOnKeptConnection = isKept && !hasConnectionLimit(session)
        transaction.requiresTLS = envelope.tls == .required && connection.target.tls.authenticatesHost
        let stored = transaction.reversePath
        var edited = content
        if hasSoleSender || envelope.reversePath == .null
            || batch.contains(where: { envelope.recipients[$0].isAliasTarget })
        {
            let copy = OutgoingCopy(
                of: envelope, to: batch, isSMTP: session.destination.language == .smtp,
                state.withLock { $0.settings })
            edited = await copy.content(content, for: &transaction, now: seams.clock.wallTime)
        }
        if let rewriting, let sender = stored.mailbox, transaction.reversePath == stored,
            session.destination.language == .smtp,
            let rules = rewriting.applying(
                to: envelope.path(of: envelope.recipients[batch[0]]), from: sender,
                hasAccount: envelope.origin.account != nil)
        {
            transaction.reversePath = .mailbox(rules.rewritten(sender, now: seams.clock.wallTime))
        }
        content.rewind()
        let sent = self.content(
            edited, of: envelope, for: &transaction, to: batch[0], from: session.poolAddress)
        let guarded = seams.hasRight.map {
            GuardedContent(sent, of: envelope.id, from: session.poolAddress, hasRight: $0)
        }
        let outcome = await connection.send(transaction, content: guarded ?? sent)
        if let failure = (content as? StoredContent)?.failure {
            results += unreadable(envelope, "content", failure, indices: batch + pending)
            pending.removeAll()
            if !outcome.connectionUsable { session.leave() }
            return nil
        }
        let refusals = outcome.recipients.compactMap {
            if case .refused(let reply, _) = $0 { reply } else { nil }
        }
        learn(from: refusals, in: session)
        let blaming = blame(
            for: refusals, MailStream(for: envelope.recipients[batch[0]], of: envelope), work,
            at: session.destination)
        if session.paceKey != nil { noteRecipients(outcome.recipients, of: work, at: session.destination) }
        if let code = peer.startTLSRefusal {
            session.encryption = .failed(detail: "the host answers STARTTLS with \(code)")
        }
        let destination = session.destination
        let reading = OutcomeReading(
            outcome, indices: batch, host: session.hostText, isReused: isKept,
            hasCredentials: session.destination.credentials != nil, encryption: session.encryption,
            peerReports: peer.dsn, blamingSender: blaming,
            loginEntry: { loginEntry(for: $0, to: $1, of: work, at: destination) })
        results += reading.results
        reportRefusals(in: outcome, reading, of: envelope, batch: batch)
        pending = reading.unsettled + reading.again + pending
        let hasRefusals = state.withLock {
            $0.counters.transactions += 1
            if reading.hasDelivery { $0.sites[$0.workers[session.worker].site].tenantRests.noteDelivery() }
            $0.counters.possibleDuplicates += reading.possibleDuplicates
            return $0.logins.hasRefusals
        }
        if hasRefusals || reading.loginRefusal != nil,
            noteLogin(after: reading, of: envelope, at: connection.target, session),
            let refusal = reading.loginRefusal
        {
            results += exchange(&pending, with: []).map {
                RecipientResult(index: $0, kind: .deferred, reply: refusal.reply, host: session.hostText)
            }
            return nil
        }
        if !pending.isEmpty, reading.hasDelivery {
            await recordInterim(
                &results, from: results.count - reading.results.count, work, envelope, session)
        }
        if !outcome.connectionUsable {
            session.leave()
            if reading.next == .settled && !pending.isEmpty {
                // What was not asked yet goes on over a new connection.
                session.position = 0
                _ = await reopen(&session, for: &pending, &results, nil)
            }
        }
        return reading
    }

    /// As `reopen`, if the host deferred only this message. If no other host may be tried, the connection
    /// stays open.
    private func tryOtherHost(
        _ session: inout SiteSession, for pending: inout [Int], _ results: inout [RecipientResult],
        _ cause: HostFailure, hostCount: Int
    ) async {
        let limit = state.withLock { $0.settings.hostsPerAttempt }
        if hostCount < limit, session.position < session.plan.targets.count {
            if let connection = session.connection, connection.isUsable { await connection.quit() }
            session.leave()
            if await open(&session) == nil {
                keepConnection(of: session)
                return
            }
        }
        for index in pending { results.append(RecipientResult(index: index, kind: .deferred, cause)) }
        pending = []
    }

    private func keepConnection(of session: SiteSession) {
        guard let connection = session.connection else { return }
        let worker = session.worker
        state.withHandles { _, handles in handles[worker].connection = connection }
    }

    /// A connection to the next host of the plan. False: there is none, and `pending` is deferred.
    private func reopen(
        _ session: inout SiteSession, for pending: inout [Int], _ results: inout [RecipientResult],
        _ cause: HostFailure?, during work: Work? = nil
    ) async -> Bool {
        session.leave()
        guard let failure = await open(&session) else {
            keepConnection(of: session)
            return true
        }
        let last = cause ?? failure.failure
        for index in pending { results.append(RecipientResult(index: index, kind: .deferred, last)) }
        pending = []
        if results.allSatisfy({ $0.kind == .deferred }) {
            let now = seams.clock.now
            state.withLock { $0.refusedByAllHosts(session.worker, last, during: work, now: now) }
        }
        return false
    }

    // MARK: The message

    /// The envelope: from memory, else from the store; nil: there is nothing to do, and that is recorded.
    func load(_ work: Work, worker: Int?) -> Envelope? {
        guard seams.hasRight?(work.id, nil) != false else {
            putOffBriefly(work)
            return nil
        }
        if let fresh = work.fresh { return fresh.envelope }
        do throws(StoreError) {
            if let envelope = try seams.store.envelope(work.id),
                !envelope.waitingIndices(of: work).isEmpty
            {
                return envelope
            }
            change { state, _ in _ = state.scheduler.finish(work.slot) }
        } catch {
            // It stays; damaged, it is not tried again before somebody has looked after the store.
            let now = seams.clock.now
            logUnreadable(of: work.id, "envelope", error)
            change { state, _ in
                if error.isDamage { state.scheduler.hold(work.id) }
                state.scheduler.putOff(
                    work.slot, until: now + state.settings.retry.retryDelayLongest, failures: work.failures)
            }
        }
        return nil
    }

    /// For an entry that may not be sent at this moment. This does not count as an attempt.
    private func putOffBriefly(_ work: Work) {
        let due = seams.clock.now + .seconds(2)
        change { state, _ in state.scheduler.putOff(work.slot, until: due, failures: work.failures) }
    }

    /// As `load`, for entries of one message; those that have nothing left to do are out.
    func load(jointly works: [Work]) -> (envelope: Envelope, works: [Work])? {
        if works.count == 1 { return load(works[0], worker: nil).map { ($0, works) } }
        var envelope: Envelope?
        var loaded: [Work] = []
        for var work in works {
            // In memory the message is as it was accepted; the store knows what came of its other entries.
            work.fresh = nil
            guard let found = load(work, worker: nil) else { continue }
            envelope = found
            loaded.append(work)
        }
        return envelope.map { ($0, loaded) }
    }

    /// Handles a local read error. The message stays queued, and the host's health does not change.
    private func unreadable(
        _ envelope: Envelope, _ part: String, _ error: StoreError, indices: [Int]
    ) -> [RecipientResult] {
        logUnreadable(of: envelope.id, part, error)
        if case .damaged(let detail) = error { withhold(envelope, "its \(part) cannot be read: \(detail)") }
        let reply = Reply(451, EnhancedStatus(4, 3, 0), "The \(part) of the message cannot be read here")
        return indices.map { RecipientResult(index: $0, kind: .withheld, reply: reply) }
    }

    /// Holds a message that is damaged on our disk: no attempt mends it, and a person must hear of it.
    private func withhold(_ envelope: Envelope, _ reason: String) {
        let now = seams.clock.wallTime
        // In memory first. The entry that met the damage is in flight and will be put off, so the message
        // cannot be removed before the hold is written.
        state.withLock { $0.scheduler.hold(envelope.id) }
        guard var held = (try? seams.store.envelope(envelope.id)) ?? nil, held.hold == nil else { return }
        held.hold = Envelope.Hold(
            by: Envelope.Hold.damageOwner, reason: String(reason.printable(limit: 500)), since: now)
        var event = Event(.hold, at: now, message: envelope.id)
        event.add("by", Envelope.Hold.damageOwner)
        event.add("reason", .text(held.hold!.reason))
        let line = event.encoded()
        let changes: [QueueChange] = [
            .amend(held), .ledger(LedgerLine(id: envelope.id, at: now, line: line)),
        ]
        // Refused, it is held until the next start, and again at the first attempt after that.
        seams.store.commit(changes, lane: lane) { [events = seams.events] result in
            if case .success = result { events.write(line) }
        }
    }

    private func logUnreadable(of id: QueueID, _ part: String, _ error: StoreError) {
        var event = Event(.store, at: seams.clock.wallTime, message: id)
        event.add("problem", .text("\(part) cannot be read: \(error)"))
        seams.events.write(event.encoded())
        state.withLock { $0.counters.unreadable += 1 }
    }
}

extension Envelope {
    /// The recipients of an entry that still wait, by place.
    func waitingIndices(of work: Work) -> [Int] {
        let recipients = recipients
        if let part = work.recipients { return part.filter { recipients[$0].progress.state == .waiting } }
        let domain = work.domain
        if recipients.count == 1 {
            return recipients[0].progress.state == .waiting && recipients[0].mailbox.domain == domain
                ? [0] : []
        }
        return recipients.indices.filter {
            recipients[$0].progress.state == .waiting && recipients[$0].mailbox.domain == domain
        }
    }

    func reversePath(for recipient: Mailbox) -> ReversePath {
        guard let verp, let sender = reversePath.mailbox else { return reversePath }
        return .mailbox(sender.verp(for: recipient, verp))
    }

    fileprivate func transaction(
        for indices: [Int], _ preflight: Preflight, peer: PeerCapabilities
    ) -> OutboundTransaction {
        // RFC 6531 §3.2: without SMTPUTF8, VERP cannot name every alias. It must not name the target instead.
        let tagged = verp == nil ? reversePath : reversePath(for: recipients[indices[0]].written)
        let fits = verp == nil || preflight.smtpUTF8 || tagged.mailbox?.hasASCIIForm == true
        return OutboundTransaction(
            reversePath: fits ? tagged : reversePath,
            recipients: indices.map { index in
                let recipient = recipients[index]
                return OutboundTransaction.Recipient(
                    mailbox: recipient.mailbox, notify: peer.dsn ? recipient.notifyForNextHop : nil,
                    originalRecipient: peer.dsn ? recipient.originalRecipient : nil)
            },
            sizeOctets: sizeOctets, body: preflight.body, smtpUTF8: preflight.smtpUTF8,
            dsnReturn: peer.dsn ? dsnReturn : nil, dsnEnvelopeID: peer.dsn ? dsnEnvelopeID : nil)
    }
}
