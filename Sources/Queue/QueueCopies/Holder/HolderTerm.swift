import MailValues

/// The holder's machine for its term with one owner. It decides when the copies are taken over, and whether as held mail.
///
/// `CopyHolder` performs the actions in order. If a write fails, it makes the machine again from the disk.
struct HolderTerm: Sendable, Equatable {
    enum State: Sendable, Equatable {
        case holding(Freshness)
        /// † The holder has asked for a verdict, which may be stored. So the term must end, also if the owner returns.
        case asking(Freshness, MissedChanges)
        /// † From here on, the holder refuses the owner's writes.
        case takenOver(wasBehind: Bool, MissedChanges)
    }

    /// What tells this node from its earlier selves.
    struct Identity: Sendable, Equatable {
        var node: NodeID
        /// `CopyContext.restore`.
        var restore: UInt64
    }

    /// What the holder knows besides the term.
    struct Situation: Sendable {
        enum Owner: Sendable, CaseIterable {
            case alive, silent, left, evicted
            /// This node is not in the owner's cluster, or is about to learn why the owner is not.
            case unknown
        }

        var identity: Identity
        var owner = Owner.silent
        var hasCopies = true
        var isParked = false
        /// The operator wants an evicted owner's copies delivered, even if they may be out of date.
        var isReleased = false
        /// Whether this node's own terms have a take-over by time.
        var isTimed = true
        var sighting = Sighting()
    }

    enum Event: Sendable {
        /// A request about this term has arrived. `parkedFor` is the promise of a holder that is about to stop.
        case called(CopyRequest, hasCopies: Bool, parkedFor: Duration)
        /// Its changes are stored.
        case answering(CopyRequest)
        /// The owner's machine has refused a connection, or the owner was evicted.
        case ownerStopped
        case tick(Situation)
        /// An operator is about to evict the owner, and must know of doubtful copies.
        case questioned(Situation)
        /// One lapse for each observer that has answered, of so many.
        case observed([Lapse], of: Int, Situation)
        case verdict(Verdict, Situation)
        /// The owner's store is an old copy.
        case surrendered
    }

    enum Action: Sendable, Equatable {
        case store(PairRecord)
        case askObservers
        case askForVerdict
        /// Stores the take-over for a later vote of the owner. The result comes as a verdict.
        case decideAlone
        case announceTakeOver
        /// Makes some of the copies this node's own messages.
        case takeOverCopies
        /// Ends the term, and makes its copies void.
        case end(byVerdict: Bool)
    }

    /// What an owner's `open` means.
    enum Opening: Sendable, Equatable {
        case resume
        /// This term is over, and the owner's new one begins.
        case replace
        case surrender
        /// The take-over of this term must finish first.
        case wait
    }

    /// What a take-over makes of one copy: a queued message, a held one, or a dropped one.
    enum Standing: Sendable { case current, doubtful, finished }

    /// An owner that still answers the probes of some member gets this much more time.
    static let slowOwnerGrace = Duration.seconds(30)
    /// After an eviction, the holder waits this long for the other members. Then it takes the copies over as held mail.
    static let verdictPatience = Duration.seconds(30)
    /// A wait for the other members is reported only after this time.
    static let verdictTimeUsual = Duration.seconds(5)
    /// One of two repeats its vote for this time before it takes over alone.
    static let reconnectTime = Duration.seconds(5)
    /// At most this much of the time between two votes counts, because the holder may have been frozen.
    static let voteTimeLongest = Duration.milliseconds(1500)
    /// An evicted owner that is running learns of its eviction within this time.
    static let evictionTime = Duration.seconds(5)

    private(set) var state: State
    /// As the last `store` had it.
    private(set) var record: PairRecord
    /// The owner's patience counts from here. † A start is such a time, because the process before may have given a promise.
    private var promisedAt: Timestamp
    /// The last answer or start. `promisedAt` is later while the promise of a planned stop counts.
    private var answeredAt: Timestamp
    /// Whether enough observers have answered since the start.
    private var hasObserved = false
    /// A new observer may have a report of the owner, and did not answer the last call. Each tick asks again.
    private var lacksNewObserver = false
    /// Is set at the first question after an eviction. The members often cannot answer that one, because they reconnect.
    private var givesUpAt = Timestamp.forever
    /// The last vote that the owner did not answer. A call of the owner resets it.
    private var aloneAt: Timestamp?
    /// How long the holder has repeated such votes.
    private var aloneFor = Duration.zero

    /// - Parameter parkedFor: A promise that the record may lack; see `ParkNote`.
    init(_ record: PairRecord, parkedFor: Duration = .zero, now: Timestamp) {
        (self.record, promisedAt) = (record, now + max(record.parkedFor, parkedFor))
        answeredAt = now
        let freshness = Freshness(record, now: now)
        let running: State = record.hasAsked ? .asking(freshness, MissedChanges()) : .holding(freshness)
        state = record.isTakenOver ? .takenOver(wasBehind: record.wasBehind, record.missed) : running
    }

    /// Call it when the term is read again after a failed write. Refused connections may have moved the deadline since it was stored.
    mutating func keepDeadline(of old: HolderTerm) {
        guard old.record.term == record.term, freshness?.isOwnerStopped == true,
            case .ownerStopped(_, let idleUntil) = old.freshness
        else { return }
        freshness = .ownerStopped(currentUntil: .longAgo, idleUntil: idleUntil)
    }

    mutating func handle(_ event: Event, now: Timestamp) -> [Action] {
        switch (state, event) {
        case (_, .tick(let situation)) where isObsolete(for: situation.identity):
            return [.end(byVerdict: false)]
        case (.takenOver, .tick(let situation)): return situation.hasCopies ? [.takeOverCopies] : []
        case (.takenOver, _), (.holding, .verdict): return []
        case (_, .called(let request, let hasCopies, let parkedFor)):
            let isTimed = isTimed
            freshness?.called(with: request, hasCopies: hasCopies, isTimed: isTimed, now: now)
            return storing(record.renewed(by: request, parkedFor: parkedFor))
        case (_, .answering(let request)):
            promisedAt = request.reliesOnPark ? max(promisedAt, now) : now
            (answeredAt, aloneAt) = (now, nil)
            // The owner cannot call again while it waits for a slow write.
            if case .current(let until) = freshness {
                let next = Freshness.deadline(after: request, at: now)
                freshness = .current(until: min(next, until + CopyCall.holderTimeout))
            }
            return []
        case (_, .ownerStopped):
            // The next tick stores it.
            freshness?.sawOwnerStop(now: now)
            // The promise of a planned stop ends with the process that got it.
            promisedAt = answeredAt
            return []
        case (_, .tick(let situation)): return tick(situation, now)
        case (_, .questioned(let situation)):
            // An owner does not call a member without copies. Doubt here would keep this node from confirming those of others.
            guard situation.hasCopies else { return [] }
            if !isTimed { freshness?.expire(now: now) }
            // The owner may have run again and delivered, unseen by this node.
            let isAway = situation.owner == .silent || freshness?.isOwnerStopped == true
            return storing(record) + (isAway && (!isDoubtful || lacksNewObserver) ? [.askObservers] : [])
        case (_, .observed(let lapses, let count, let situation)):
            return judge(lapses, of: count, situation, now)
        case (.asking(_, let missed), .verdict(let verdict, let situation)):
            return follow(verdict, missed, situation, now)
        case (_, .surrendered):
            if !isTimed { freshness?.expire(now: now) }
            return takeOver(isBehind: freshness?.needsCatchUp == true, MissedChanges())
        }
    }

    private mutating func tick(_ situation: Situation, _ now: Timestamp) -> [Action] {
        guard situation.hasCopies else { return [] }
        // An owner that has left has given its mail away.
        guard situation.owner != .left else { return [.end(byVerdict: false)] }
        if !isTimed { freshness?.expire(now: now) }
        guard isDue(situation, now) || needsEarlyJudgement(situation, now) || lacksNewObserver else {
            return storing(record)
        }
        if situation.owner == .evicted { givesUpAt = min(givesUpAt, now + Self.verdictPatience) }
        return storing(record) + [.askObservers]
    }

    /// `status` and `force-leave` must know of doubtful copies before the take-over is due.
    private func needsEarlyJudgement(_ situation: Situation, _ now: Timestamp) -> Bool {
        freshness == .interrupted && !isDoubtful && !hasObserved && situation.owner == .silent
            && now >= answeredAt + Freshness.tolerance
    }

    private func isDue(_ situation: Situation, _ now: Timestamp) -> Bool {
        switch (situation.owner, record.terms.patience) {
        case (.evicted, let patience):
            // † An evicted owner may be running, so it gets time to learn of that, unless the mail will be held.
            return isDoubtful && !situation.isReleased
                || patience.map { now >= answeredAt + min($0, Self.evictionTime) } ?? true
        case (.alive, let patience?), (.silent, let patience?):
            let grace = situation.owner == .alive ? Self.slowOwnerGrace : .zero
            return !isDoubtful && !situation.isParked && now >= promisedAt + patience + grace
        case (.alive, nil), (.silent, nil), (.left, _), (.unknown, _): return false
        }
    }

    private mutating func judge(
        _ lapses: [Lapse], of count: Int, _ situation: Situation, _ now: Timestamp
    ) -> [Action] {
        // † The third member is gone, so the owner may have gone on alone. Only the owner has a record of that.
        if count == 0, !isAsking, !situation.isTimed, situation.owner != .evicted {
            freshness?.expire(now: now)
        }
        // After an eviction, silence causes no new doubt, because the silent observer may be the owner's replacement.
        lacksNewObserver =
            needsNewObserver && lapses.count * 2 < count && (situation.owner != .evicted || lacksNewObserver)
        if freshness == .interrupted, !isDoubtful, lapses.isEmpty || lapses.count * 2 < count {
            guard count == 0 || isOverdue(situation, now) else { return [] }
            freshness = .behind
        }
        hasObserved = true
        let sightings = lapses.map(\.sighting) + [situation.sighting]
        if freshness == .interrupted,
            Sighting.showUnwatchedWork(sightings, deliversAlone: !isTimed || record.parkedFor > .zero)
        {
            freshness = .behind
        }
        var missed = MissedChanges()
        for lapse in lapses where lapse.term == record.term && lapse.at > record.currentAt {
            missed.finished.formUnion(lapse.missed.finished)
            missed.altered.formUnion(lapse.missed.altered)
            if lapse.isPartial { freshness = .behind }
        }
        // Doubtful copies wait for their owner, which knows better, until it is evicted.
        guard let freshness, isDue(situation, now) else { return storing(record) }
        state = .asking(freshness, missed)
        return storing(record) + [.askForVerdict]
    }

    private mutating func follow(
        _ verdict: Verdict, _ missed: MissedChanges, _ situation: Situation, _ now: Timestamp
    ) -> [Action] {
        switch verdict {
        case .void: return [.end(byVerdict: true)]
        case .undecided:
            return isOverdue(situation, now) ? takeOver(isBehind: !situation.isReleased, missed) : []
        case .alone where !situation.isTimed && situation.owner != .evicted:
            // The take-over by time was agreed while there was a third member. Now the owner may go on alone.
            freshness?.expire(now: now)
            return storing(record)
        case .alone where situation.owner != .evicted:
            // † After a freeze, a running owner can be unreachable or seem dead. It may have voided the term meanwhile.
            aloneFor = aloneAt.map { aloneFor + min(now - $0, Self.voteTimeLongest) } ?? .zero
            aloneAt = now
            return aloneFor < Self.reconnectTime ? [] : [.decideAlone]
        case .takenOver, .alone: return takeOver(isBehind: isDoubtful && !situation.isReleased, missed)
        }
    }

    private func isOverdue(_ situation: Situation, _ now: Timestamp) -> Bool {
        situation.owner == .evicted && now >= givesUpAt
    }

    private mutating func takeOver(isBehind: Bool, _ missed: MissedChanges) -> [Action] {
        state = .takenOver(wasBehind: isBehind, missed)
        return storing(record) + [.announceTakeOver]
    }

    /// Adds the state to a record, and has it stored if it is new.
    private mutating func storing(_ changed: PairRecord) -> [Action] {
        var new = changed
        switch state {
        case .holding(let freshness): freshness.store(in: &new)
        case .asking(let freshness, _):
            freshness.store(in: &new)
            new.hasAsked = true
        case .takenOver(let wasBehind, let missed):
            (new.isTakenOver, new.wasBehind, new.missed) = (true, wasBehind, missed)
        }
        return exchange(&record, with: new) == new ? [] : [.store(new)]
    }

    /// Makes the term obsolete, so that a crash during its end leaves no part that looks like the whole.
    mutating func beginEnd(for identity: Identity) -> PairRecord {
        record.restore = ~identity.restore
        return record
    }
}

extension HolderTerm {
    /// Nil after a take-over.
    private(set) var freshness: Freshness? {
        get {
            switch state {
            case .holding(let freshness), .asking(let freshness, _): freshness
            case .takenOver: nil
            }
        }
        set {
            switch (state, newValue) {
            case (.holding, let new?): state = .holding(new)
            case (.asking(_, let missed), let new?): state = .asking(new, missed)
            case (.takenOver, _), (_, nil): break
            }
        }
    }

    var isTimed: Bool { record.terms.patience != nil }
    var isTakenOver: Bool { freshness == nil }
    var isAsking: Bool { if case .asking = state { true } else { false } }

    /// Whether the owner has lately renewed this term. An owner that has started from an old store does not renew it.
    func isRenewed(now: Timestamp) -> Bool {
        if case .holding(.current(let until)) = state { now <= until } else { false }
    }

    /// Whether a take-over would now make the copies held mail.
    var isDoubtful: Bool {
        freshness == .behind || freshness == .interrupted && !record.hasObserver
            || needsNewObserver && lacksNewObserver
    }

    /// † An owner that starts again and reaches an observer delivers at once. An observer that has joined since the owner's stop
    /// has no vote, so the verdict does not wait for its report.
    private var needsNewObserver: Bool {
        freshness?.isOwnerStopped == true && !isTimed && !record.hasObserver
    }

    /// Whether the owner's time is over, and the holder waits for the other members.
    func waitsForMembers(_ situation: Situation, now: Timestamp) -> Bool {
        !isTakenOver && isDue(situation, now - Self.verdictTimeUsual)
    }

    /// † A restored holder has copies whose end it has forgotten. The owners have voided those of a node that has left.
    func isObsolete(for identity: Identity) -> Bool {
        record.restore != identity.restore || !isTakenOver && record.holder != identity.node
    }

    func standing(of id: QueueID) -> Standing {
        guard case .takenOver(let wasBehind, let missed) = state else { return .current }
        if missed.finished.contains(id) { return .finished }
        return wasBehind || missed.altered.contains(id) ? .doubtful : .current
    }

    func opening(_ request: CopyRequest, _ identity: Identity, hasCopies: Bool) -> Opening {
        if isObsolete(for: identity) { return .replace }
        if record.term <= request.endedTerm || record.holder != identity.node {
            return isTakenOver && hasCopies ? .wait : .replace
        }
        // An owner that does not know its last term has lost its store.
        return isTakenOver || request.surrenders || record.term != request.term ? .surrender : .resume
    }

    /// Nil if the request is about this term, and the term is running.
    func refusal(of request: CopyRequest, _ identity: Identity) -> CopyAnswer? {
        guard record.term == request.term, !isObsolete(for: identity) else {
            return CopyAnswer(state: .closed)
        }
        return isTakenOver ? CopyAnswer(state: .takenOver, term: record.term) : nil
    }
}

extension PairRecord {
    func renewed(by request: CopyRequest, parkedFor promise: Duration) -> PairRecord {
        var new = self
        (new.terms, new.ownerRestore, new.hasObserver) = (request.terms, request.restore, request.hasObserver)
        if request.isCurrent { new.currentAt = request.currentAt }
        new.parkedFor = promise > .zero || request.reliesOnPark ? max(parkedFor, promise) : .zero
        return new
    }
}
