import ClusterInterface
import HandoverProtocol
package import MailValues
package import QueueEngine
package import Synchronization
import Telemetry
import Timers

/// A queue store whose messages, and all later changes of them, also reach a second node.
///
/// It is the shell of `OwnerState`. This file is the path of a commit; the extensions talk to the holders.
package final class CopyingStore: QueueStore {
    private static let noHolder = StoreError.sick(detail: "no other member has stored a copy")
    /// Each call needs the terms, and asking the node for them is slow.
    private static let termsLifetime = Duration.milliseconds(250)

    let context: CopyContext
    let state = Mutex(OwnerState())
    /// Is called with a link that must send at once, or with nil if the work can wait for `CopyService.linger`.
    let wake = Hook<Int?, Void> { _ in }
    /// Is requested when a client begins to wait for a holder.
    let waitingClients = Wakeup()
    /// Changes with each tick of `CopyService`.
    let ticks = Condition()
    /// See `CopyRequest.life`.
    let life: UInt64
    /// Whether this node has never had another member. Each commit reads it, so it is outside of the lock.
    let isAlone = Atomic(false)
    private let round = Atomic<UInt64>(0)
    /// Set while the disk hangs. The node then acts as if its store could not write.
    package let isStalled = Atomic(false)
    private let cached = Mutex((terms: TakeOverTerms(), hasObserver: false, until: Timestamp.longAgo))
    private let attached = Mutex(Attached())

    private struct Attached {
        weak var host: (any CopyHost)?
        weak var counts: (any DeliveryCounts)?
    }

    init(_ context: CopyContext, life: UInt64) { (self.context, self.life) = (context, life) }

    func newRound() -> UInt64 { round.add(1, ordering: .relaxed).newValue }

    var host: (any CopyHost)? {
        get { attached.withLock { $0.host } }
        set { attached.withLock { $0.host = newValue } }
    }

    package var deliveryCounts: (any DeliveryCounts)? {
        get { attached.withLock { $0.counts } }
        set { attached.withLock { $0.counts = newValue } }
    }

    var terms: TakeOverTerms { conditions.terms }

    /// What this node's requests say about its cluster.
    var conditions: (terms: TakeOverTerms, hasObserver: Bool) {
        let (old, now) = (cached.withLock { $0 }, context.uptime())
        guard old.until <= now, let host else { return (old.terms, old.hasObserver) }
        let (terms, hasObserver) = (host.takeOverTerms, context.cluster.voters.count > 2)
        cached.withLock { $0 = (terms, hasObserver, now + Self.termsLifetime) }
        return (terms, hasObserver)
    }

    /// Whether this node may deliver the message now.
    package func hasRight(to id: QueueID) -> Bool {
        state.withLock { $0.rightUntil(id) }.map { context.uptime() + OwnerTerm.margin < $0 } ?? true
    }

    /// Whether this node may have to drop the message, because its holder has taken it over.
    func mayBeTakenOver(_ id: QueueID) -> Bool {
        let end = context.uptime() + OwnerTerm.margin
        return state.withLock { state in
            state.rightUntil(id).map { $0 <= end || state.isAlone(with: id) } ?? false
        }
    }

    /// Whether a delivery of the message should wait for a holder's answer. That takes some seconds at most.
    package func risksRepeat(of id: QueueID) -> Bool {
        let now = context.uptime()
        return state.withLock { $0.risksRepeat(of: id, now: now) }
    }

    /// The holder that a message names. `isCurrent`: it has confirmed the copy, and no change waits.
    func holder(of id: QueueID) -> (node: NodeID, isCurrent: Bool)? {
        state.withLock { state in
            state.entries[id].map {
                let isCurrent = $0.copy == .synced && $0.work == .idle && state.links[$0.link].term.isRunning
                return (state.links[$0.link].holder, isCurrent)
            }
        }
    }

    package func commit(_ changes: [QueueChange], lane: any Lane, completion: @escaping StoreCompletion) {
        guard let host else { return context.store.commit(changes, lane: lane, completion: completion) }
        var (effect, isFromClient) = (CommitEffect(), true)
        var (isRequired, sender) = (false, NodeID?.none)
        let isUsed =
            !isAlone.load(ordering: .sequentiallyConsistent)
            && state.withLock { $0.isActive || !$0.entries.isEmpty }
        for change in changes {
            switch change {
            case .accept(let message):
                let policy = host.policy(for: message.envelope)
                if policy != .local, isUsed || policy == .require {
                    effect.accepted.append(message.envelope.id)
                    if isFromClient { sender = sender ?? host.likelyMember(for: message.envelope) }
                }
                isRequired = isRequired || policy == .require
                continue
            case .ledger: continue
            case _ where !isUsed: break
            case .progress(let id, let recipients):
                effect.changed.append(id)
                if recipients.contains(where: { $0.1.state != .waiting }) { effect.advanced.append(id) }
            case .amend(let envelope):
                effect.changed.append(envelope.id)
                if !envelope.holds.isEmpty || envelope.offered != nil { effect.awaited.append(envelope.id) }
            case .remove(let id, _, _): effect.removed.append(id)
            case .note, .copyRecord, .copyContent, .removeCopyContent: break
            }
            isFromClient = false
        }
        if isFromClient, !effect.accepted.isEmpty {
            accept(changes, effect.accepted, isRequired: isRequired, sender: sender, lane, completion)
        } else if effect.accepted.isEmpty, effect.changed.isEmpty, effect.removed.isEmpty {
            context.store.commit(changes, lane: lane, completion: completion)
        } else {
            follow(changes, effect, lane, completion)
        }
    }

    // MARK: New mail

    /// The local write and the copy run at the same time. A large message is copied from the store, afterwards.
    ///
    /// - Parameter sender: The member that will probably send the mail. As its holder, it need not receive it twice.
    private func accept(
        _ changes: [QueueChange], _ ids: [QueueID], isRequired: Bool, sender: NodeID?, _ lane: any Lane,
        _ completion: @escaping StoreCompletion
    ) {
        let provisional = isRequired ? ProvisionalCommit() : nil
        let changes = context.store.packer?.packing(changes) ?? changes
        let ready = readyOperations(changes, ids)
        let now = context.uptime()
        // The deadline says nothing about a large message, which needs many calls.
        let deadline = isRequired || ready.count < ids.count ? nil : now + CopyCall.clientWait
        let waiter = Countdown(copies: ids.count, deadline: deadline) { [self] outcome in
            if let failure = outcome.failure { return lane.run { completion(.failure(failure)) } }
            if outcome.isCopied {
                provisional?.confirm()
                lane.run { completion(.success(())) }
            } else if let provisional {
                undo(changes, provisional, lane, completion)
            } else {
                markUnsure(ids, lane, completion)
            }
        }
        // The service looks at a gathering link once in each `linger`.
        let dueAt = now + (changes.first?.slack ?? .zero) - CopyService.linger
        let jobs = ready.map { HolderLink.Job(id: $0.id, ready: $0, waiter: waiter, dueAt: dueAt) }
        let choice = state.withLock { state -> (Int, HolderName, Bool)? in
            guard state.isActive,
                let link = state.goodLink(to: sender, zone: context.zone ?? "", now: now)
                    ?? state.chooseLink(zone: context.zone ?? "", isStrict: isRequired, now: now)
            else {
                if isRequired { state.refusedAt = now }
                return nil
            }
            for id in ids { state.set(id, to: CopyEntry(link: link, .unsent(isSure: true))) }
            state.links[link].urgent += jobs
            state.links[link].laterDueAt = dueAt + CopyService.linger
            return (link, state.links[link].name(isSure: true), state.links[link].isBatchDue(at: now))
        }
        guard let (link, name, isDue) = choice else {
            guard !isRequired else { return lane.run { completion(.failure(Self.noHolder)) } }
            return follow(changes, CommitEffect(accepted: ids), lane, completion)
        }
        let isPatient = ready.count == ids.count && changes.first?.canLinger == true
        if !ready.isEmpty, isDue || now < dueAt { wake(isPatient ? nil : link) }
        waitingClients.request()
        let names = ids.map { HolderName.change($0, to: name) }
        let large = ids.count == ready.count ? [] : ids.filter { id in !ready.contains { $0.id == id } }
        let marked = provisional?.marking(changes) ?? changes
        let local = (isPatient ? marked : marked.map(\.impatient)) + names
        context.store.commit(local, lane: StoreThreadLane()) { [self] result in
            let failure = result.failure
            state.withLock { state in
                for id in ids {
                    if failure != nil {
                        state.handle(.finished, for: id)
                        state.handle(.changed, for: id)
                    }
                    state.handle(.named, for: id)
                }
                state.links[link].urgent += large.map { .init(id: $0, waiter: waiter) }
            }
            if !large.isEmpty || failure != nil { wake(link) }
            waiter.written(failure: failure)
        }
    }

    /// Answers the clients that have waited long enough for a slow holder. Their copies are still made.
    ///
    /// Returns whether other clients wait.
    func answerOverdueClients() -> Bool {
        let now = context.uptime()
        let (overdue, isWaiting) = state.withLock { $0.overdueClients(now: now) }
        for waiter in overdue { waiter.stopWaitingForCopies() }
        return isWaiting
    }

    private func readyOperations(_ changes: [QueueChange], _ ids: [QueueID]) -> [CopyOperation] {
        changes.compactMap { change in
            guard case .accept(let message) = change, message.envelope.chunkCount == 0,
                case let id = message.envelope.id, ids.contains(id)
            else { return nil }
            var lines: [[UInt8]] = []
            for case .ledger(let line) in changes where line.id == id {
                lines.append(context.named(line.line))
            }
            let packed = message.packed ?? []
            let pieces = packed.isEmpty ? message.content : [packed]
            return CopyOperation(
                kind: .put, id: id, envelope: context.coding.octets(of: message.envelope),
                content: pieces.reduce(into: HistoryPrefix.octets(lines)) { $0 += $1 },
                isPacked: !packed.isEmpty)
        }
    }

    /// † A restored owner drops what is sure, so the disk must know before the client does.
    private func markUnsure(_ ids: [QueueID], _ lane: any Lane, _ completion: @escaping StoreCompletion) {
        let names = state.withLock { state in
            for id in ids { state.handle(.clientReleased, for: id) }
            state.bareRevision += 1
            return ids.map { state.name(of: $0) }
        }
        // The message is stored, so it must be delivered whatever becomes of this write.
        context.store.commit(names, lane: lane) { _ in completion(.success(())) }
    }

    private func undo(
        _ changes: [QueueChange], _ provisional: ProvisionalCommit, _ lane: any Lane,
        _ completion: @escaping StoreCompletion
    ) {
        var removals = provisional.retraction()
        for case .accept(let message) in changes {
            var event = Event(.deletion, at: context.clock(), message: message.envelope.id)
            event.add("by", "copies")
            event.add("reason", "no other member has stored a copy, so the client must send it again")
            removals += [
                message.envelope.removal,
                .ledger(LedgerLine(id: message.envelope.id, at: event.at, line: event.encoded())),
            ]
        }
        commit(removals, lane: lane) { _ in completion(.failure(Self.noHolder)) }
    }

    // MARK: Later changes

    /// The holder gets the state after the local write.
    private func follow(
        _ changes: [QueueChange], _ effect: CommitEffect, _ lane: any Lane,
        _ completion: @escaping StoreCompletion
    ) {
        let now = context.uptime()
        let names = state.withLock { state -> [QueueChange] in
            state.name(effect.accepted, zone: context.zone ?? "", now: now)
            return state.takeUnwritten()
        }
        // On the store's thread, so that the copies learn of the changes in the order of their commits.
        context.store.commit(changes + names, lane: StoreThreadLane()) { [self] result in
            let isStored = result.failure == nil
            let waiter = Countdown(copies: effect.awaited.count) { _ in lane.run { completion(result) } }
            let (unsent, links) = state.withLock { $0.committed(effect, isStored: isStored, waiter) }
            for link in links { wake(link) }
            wake(nil)
            guard !effect.awaited.isEmpty else { return lane.run { completion(result) } }
            for _ in 0..<unsent { waiter.done(isCopied: false) }
            waiter.written(failure: result.failure)
        }
    }

    func awaitCopies(of ids: [QueueID], completion: @escaping @Sendable () -> Void) {
        let waiter = Countdown(copies: ids.count) { _ in completion() }
        let (unsent, links) = state.withLock { state in
            let unsynced = ids.filter { state.entries[$0]?.copy != .synced }
            let jobs = state.hurry(unsynced, waiter)
            return (jobs.unsent + ids.count - unsynced.count, jobs.links)
        }
        for link in links { wake(link) }
        for _ in 0..<unsent { waiter.done(isCopied: false) }
        waiter.written(failure: nil)
    }

    // MARK: What needs no copy

    private var stall: StoreError? {
        isStalled.load(ordering: .relaxed) ? .sick(detail: "the disk does not answer") : nil
    }

    package var intakeRefusal: StoreError? { context.store.intakeRefusal ?? stall }
    package var deliveryRefusal: StoreError? { context.store.deliveryRefusal ?? stall }
    package var isCertain: Bool { context.store.isCertain }

    package func withdraw(_ id: QueueID) { context.store.withdraw(id) }

    package func writeChunk(
        _ id: QueueID, number: UInt32, octets: [[UInt8]], lane: any Lane,
        completion: @escaping StoreCompletion
    ) { context.store.writeChunk(id, number: number, octets: octets, lane: lane, completion: completion) }

    package func dropChunks(_ id: QueueID, count: UInt32) { context.store.dropChunks(id, count: count) }

    package func envelope(_ id: QueueID) throws(StoreError) -> Envelope? { try context.store.envelope(id) }

    package func contentPiece(_ id: QueueID, number: UInt32) throws(StoreError) -> [UInt8]? {
        try context.store.contentPiece(id, number: number)
    }

    package func scan(_ body: (Envelope) -> Bool) throws(StoreError) { try context.store.scan(body) }

    package func ledger(_ id: QueueID) throws(StoreError) -> [LedgerLine] { try context.store.ledger(id) }

    package func notes(under prefix: [UInt8], _ body: ([UInt8], [UInt8]) -> Bool) throws(StoreError) {
        try context.store.notes(under: prefix, body)
    }
}

extension CopyingStore: IndexedLedger {
    package func ledger(
        before id: QueueID, matching terms: [Term], _ body: (QueueID, UnsafeRawBufferPointer) -> Bool
    ) throws(StoreError) -> Bool {
        try (context.store as? any IndexedLedger)?.ledger(before: id, matching: terms, body) ?? false
    }
}

extension Envelope {
    var removal: QueueChange { .remove(id, chunkCount: chunkCount, recipientCount: recipients.count) }
}

extension QueueChange {
    fileprivate var canLinger: Bool {
        if case .accept(let message) = self { message.patience >= CopyService.linger } else { false }
    }

    fileprivate var slack: Duration { if case .accept(let message) = self { message.slack } else { .zero } }

    /// For a message with little patience, which the wait for the holder uses up.
    fileprivate var impatient: QueueChange {
        guard case .accept(var message) = self, message.patience > .zero else { return self }
        message.patience = .zero
        return .accept(message)
    }
}

extension Result {
    fileprivate var failure: Failure? { if case .failure(let error) = self { error } else { nil } }
}
