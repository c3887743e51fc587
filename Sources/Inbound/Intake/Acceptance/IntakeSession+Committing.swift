import Cryptography
import MailValues
import QueueEngine
import RoutingPolicy
import SMTPProtocol
import Telemetry

/// The last step of acceptance: the store syncs the message, and then the client gets its 250.
extension IntakeSession {
    func commit(_ message: IncomingMessage, _ judgement: Judgement, _ end: IncomingMessage.EndOfData) {
        guard let transaction = transaction.take() else { return }
        var envelope = envelope(of: transaction, message, end.facts, judgement)
        envelope.markRepeatedLegs(order: envelope.recipients.indices)
        envelope.addArchiveCopies()
        var event = reception(envelope, transaction, judgement, message)
        var counter = TenantCount.Counter(for: envelope)
        event.add(counter.counts(of: envelope, isStopped: envelope.isQuarantined))
        let line = event.encoded()
        let (patience, slack) = takePatience()
        message.phase = .committing
        flow.store.commit(
            [
                .accept(
                    NewMessage(
                        envelope: envelope, content: message.firstPiece, patience: patience, slack: slack)),
                .ledger(LedgerLine(id: envelope.id, at: envelope.acceptedAt, line: line)),
            ], lane: end.asker.lane
        ) { [self, envelope] result in
            let content = envelope.isKeptInMemory ? message.firstPiece : []
            flow.budget.remove(message.budgeted)
            if incoming === message { incoming = nil }
            end.asker.answer(end.ticket, stored(envelope, content, line, result, end.asker.lane))
        }
    }

    func takePatience() -> (patience: Duration, slack: Duration) {
        syncPatience.take(now: flow.clock(), sessionCount: flow.census.total, coreSlack: flow.coreSlack(()))
    }

    func envelope(
        of transaction: Transaction, _ message: IncomingMessage, _ messageFacts: MessageFacts,
        _ judgement: Judgement
    ) -> Envelope {
        let mail = transaction.mail
        let size = message.firstPiece.reduce(message.chunks?.sizeOctets ?? 0) { $0 + $1.count }
        var envelope = Envelope(
            id: message.id, acceptedAt: message.startedAt, reversePath: reversePath(of: message, transaction),
            recipients: transaction.recipients, sizeOctets: size,
            origin: Envelope.Origin(listener: listener, client: facts.client, account: account))
        envelope.head.sizeOctets = message.firstPiece[0].count
        if let chunks = message.chunks {
            envelope.chunkCount = chunks.count
            envelope.digest = chunks.digest.finish()
        }
        envelope.pool = message.pool
        envelope.labels = labels(of: transaction, message)
        envelope.authorDomain = transaction.authorDomain
        // RFC 8689 §4.1
        envelope.tls = mail.requiresTLS ? .required : message.waivesTLS ? .waived : .standard
        envelope.verp = verp(of: transaction)
        envelope.body = mail.body
        envelope.smtpUTF8 = mail.smtpUTF8 || transaction.needsUTF8
        if policy.relay.plansEnvelopes { applyPlan(to: &envelope, of: message, transaction) }
        envelope.hasEightBit = messageFacts.hasEightBit
        envelope.repairedLineEnds = messageFacts.repairedLineEnds
        envelope.dsnReturn = mail.dsnReturn
        envelope.dsnEnvelopeID = mail.dsnEnvelopeID
        envelope.fingerprints = judgement.fingerprints
        envelope.notBefore = judgement.delay.map { flow.clock() + $0 }
        transaction.terms.apply(to: &envelope, lifetime: policy.lifetime)
        if terms?.holdsMessages == true {
            envelope.add(
                Envelope.Hold(
                    by: "listener:\(listener)", reason: "the listener holds what it takes",
                    since: message.startedAt))
        }
        if let hold = senderHold(for: transaction, id: message.id, since: message.startedAt) {
            envelope.add(hold)
        }
        for hold in judgement.holds + flow.restrictions(envelope) { envelope.add(hold) }
        return envelope
    }

    /// The event of acceptance, for the ledger and for the event file.
    func reception(
        _ envelope: Envelope, _ transaction: Transaction, _ judgement: Judgement, _ message: IncomingMessage,
        hasOtherOwners: Bool = false
    ) -> Event {
        var event = Event(.reception, at: envelope.acceptedAt, message: envelope.id)
        event.add("session", .number(Int64(facts.session)))
        event.add("listener", listener)
        event.add("client", clientText)
        event.add("client_name", clientName?.printable(limit: 255))
        event.add("hello", helloName)
        event.add("account", account)
        event.add("tenant", envelope.tenant)
        event.add("metadata", transaction.mail.metadata)
        envelope.describeMailing { event.add($0, $1) }
        event.add("tls", facts.tls?.version)
        event.add("from", envelope.reversePath.description)
        envelope.describeRecipients(
            in: &event, hasOtherOwners: hasOtherOwners || transaction.stepsCrossOwners)
        event.add("size", .number(Int64(envelope.sizeOctets)))
        event.add("message_id", message.messageID)
        event.add("subject", message.subject)
        event.add("header_from", message.author)
        event.add(
            "right", transaction.right.map(text(of:)) ?? transaction.provisional.map { _ in "shared network" }
        )
        if !transaction.steps.isEmpty || !message.addressSteps.isEmpty {
            event.add("address_steps", .list(transaction.steps + message.addressSteps))
        }
        let aliases = transaction.aliases(leadingTo: envelope.recipients)
        if !aliases.isEmpty, !envelope.hidesTargets {
            event.add("aliases", .list(Envelope.searched(aliases.map(\.description).sorted())))
        }
        event.add("sender_route", envelope.route)
        event.add("pool", envelope.pool)
        if envelope.tls != .standard { event.add("tls_required", .flag(envelope.tls == .required)) }
        event.add("verp", envelope.verp?.description)
        if envelope.repairedLineEnds { event.add("repaired_line_ends", .flag(true)) }
        judgement.describe(in: &event)
        event.add("not_before", envelope.notBefore?.rfc3339)
        event.add("expires", envelope.expiry?.rfc3339)
        if envelope.priority != 0 { event.add("priority", .number(Int64(envelope.priority))) }
        if let hold = envelope.hold {
            event.add("held_by", hold.by)
            event.add("reason", hold.quarantine?.reason ?? hold.reason)
        }
        if envelope.holds.count > 1 {
            event.add("also_held_by", .list(envelope.holds.dropFirst().map(\.by)))
        }
        return event
    }

    /// A session's messages have one right after another.
    private func text(of right: Right) -> String {
        if let rightMemory, rightMemory.right == right { return rightMemory.text }
        let text = right.description
        rightMemory = (right, text)
        return text
    }

    private func stored(
        _ envelope: Envelope, _ content: [[UInt8]], _ line: [UInt8], _ result: Result<Void, StoreError>,
        _ lane: any Lane
    ) -> Answer {
        if case .failure(let error) = result { return notStored(envelope, error) }
        flow.events.write(line)
        countGood()
        let answer = accepted(envelope)
        flow.feed.arrived(envelope, content: content, on: lane)
        return answer
    }

    /// By the right of the last reception, which is that of the message being answered.
    private var isFromOwnClient: Bool {
        switch rightMemory?.right {
        case .destination, .role, .alias, .rewrittenSender, .taggedSender: false
        case .network, .account, .certificate, nil: true
        }
    }

    func accepted(_ envelope: Envelope) -> Answer {
        flow.metrics.messagesAccepted.increment()
        if isFromOwnClient { flow.metrics.messagesOutgoing.increment() }
        flow.metrics.octetsAccepted.increment(by: envelope.sizeOctets)
        flow.metrics.recipientsAccepted.increment(by: envelope.recipients.count)
        if envelope.repairedLineEnds { flow.metrics.lineEndsRepaired.increment() }
        return .reply(
            Reply(
                250, EnhancedStatus(2, 0, 0), String("Ok: queued as", joinedBy: " ", envelope.id.description))
        )
    }

    func notStored(_ envelope: Envelope, _ error: StoreError) -> Answer {
        if envelope.chunkCount > 0 { flow.store.dropChunks(envelope.id, count: envelope.chunkCount) }
        var event = rejection(
            error.reply, id: envelope.id, sender: envelope.reversePath, to: envelope.withoutCopies)
        event.add("reason", Refusal.store(error).reason)
        flow.events.write(event.encoded())
        return refuse(error.reply, stage: .store)
    }
}

extension Envelope {
    /// Whether delivery gets the content with the envelope. A message with a start time would only fill its cache.
    var isKeptInMemory: Bool { chunkCount == 0 && requestedStart == nil }
}
