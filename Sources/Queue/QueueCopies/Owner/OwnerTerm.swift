import MailValues

/// The owner's machine for its term with one holder. It decides which call is next, how long the owner may deliver, and
/// when the term ends.
///
/// `CopyingStore` performs the actions in order, and stops at the first one that fails.
struct OwnerTerm: Sendable, Equatable {
    enum State: Sendable, Equatable {
        /// The holder has not confirmed the term to this process.
        case closed
        /// Copies are written, and the holder's list is read from this id on.
        case comparing(cursor: [UInt8])
        case open
        /// † A verdict may be stored, so the term must end.
        case voiding
        /// The holder has taken this term over. Its list is read from this id on.
        case takenOver(term: UInt64, cursor: [UInt8])
    }

    enum Contact: Sendable, Equatable {
        case untried
        case answered(at: Timestamp)
        case failing(since: Timestamp)
    }

    /// What the owner knows when a step has failed.
    struct Failure: Sendable, Equatable {
        enum Holder: Sendable {
            case silent
            /// The call has timed out, although the holder is running.
            case slow
            /// It is no member any more.
            case gone
        }

        var holder = Holder.silent
        /// Whether the owner's present terms have a take-over by time.
        var isTimed = true
        var hasCopies = true
        var hasOtherHolder = true
        /// The owner has no other member, not even a witness.
        var isAlone = false
    }

    enum Event: Sendable {
        /// The shell has time for the next piece of work.
        case step
        /// A call with this patience is about to be made.
        case calling(patience: Duration?)
        case answered(CopyAnswer, sentAt: Timestamp, patience: Duration?, wasCurrent: Bool)
        /// The answer to a call of a `CallWindow`. `isLast`: no other call waits for one.
        case answeredInWindow(CopyAnswer, sentAt: Timestamp, patience: Duration?, isLast: Bool)
        case failed(Failure)
        case stored(LinkRecord)
        case opened(zone: String)
        case compareAgain
        /// A page of the holder's list is done. Nil after the last one.
        case pageDone(next: [UInt8]?)
        case verdict(Verdict, isHolderGone: Bool)
        /// The holder is not reached, and no call would show that before new mail depends on it.
        case silentWhileIdle
        /// A command needs an answer that shows that the holder is reached now.
        case commandWaits
        case wasSlow
        case refusedCopies
        /// The holder may have started again, or the observers may have a `Lapse` about it.
        case holderMayBeBehind
        /// The owner may be cut off, so a parked holder may never learn what it delivers.
        case lostMajority
        /// The owner has handed its queue over, and the holder has not confirmed the end of the term.
        case left
    }

    enum Action: Sendable, Equatable {
        case store(LinkRecord)
        case open
        case write
        case beginComparison
        case voidAtHolder
        case askForVerdict
        case learnOfTakeOver(term: UInt64, cursor: [UInt8])
        /// The holder has taken the messages over, and cannot say any more what became of them.
        case holdMessages
        /// Begins the next term. The messages that are still here get another holder.
        case end(isVoid: Bool)
    }

    /// The time that a final dot may need from the check to the network.
    static let margin = Duration.seconds(1)
    /// Without a take-over by time, a holder may be silent this long before its copies are made again elsewhere.
    static let holderPatience = Duration.seconds(30)
    /// A holder counts as slow for this long after a slow call.
    static let slowTime = Duration.seconds(10)
    /// A holder that has refused copies, such as for lack of space, is avoided this long.
    static let avoidance = Duration.seconds(5)
    /// How much longer than usual a call may take before the owner suspects a cut.
    static let lateness = Duration.milliseconds(250)

    private(set) var state: State
    private(set) var contact = Contact.untried
    private(set) var record: LinkRecord
    /// The term began before the owner's store was restored.
    let isRestored: Bool
    private(set) var zone = ""
    /// The part of the holder's promise that the owner uses, without the margin.
    private var usableUntil = Timestamp.longAgo
    private var lone = LoneRight()
    /// The holder must get a request that says that it lacks no change.
    private(set) var isHolderBehind = false
    /// See `CopyAnswer.isHandingOver`.
    private(set) var isHolderHandingOver = false
    private var isHolderFull = false
    private var isStored: Bool
    private var holderLife: UInt64 = 0
    /// The first call since the last answer.
    private var calledAt = Timestamp.forever
    /// How long the recent calls took.
    private(set) var callTime = Duration.zero
    /// An answer in a window has reported a change, which a single call must confirm.
    private var needsSingleCall = false
    /// When the latest call that has an answer was made.
    private var answeredCallAt = Timestamp.longAgo
    /// When the latest command began that needs an answer.
    private var commandAt = Timestamp.longAgo
    private var parkedUntil = Timestamp.longAgo
    private var slowUntil = Timestamp.longAgo
    private var avoidedUntil = Timestamp.longAgo

    /// - Parameter restore: The present `CopyContext.restore`.
    init(_ record: LinkRecord, isStored: Bool, restore: UInt64) {
        (self.record, self.isStored, isRestored) = (record, isStored, record.restore != restore)
        state = record.isVoiding && !isRestored ? .voiding : .closed
    }

    /// The next term with the same holder, once its record is stored.
    func successor(_ record: LinkRecord) -> OwnerTerm {
        var next = OwnerTerm(record, isStored: true, restore: record.restore)
        (next.contact, next.zone, next.slowUntil) = (contact, zone, slowUntil)
        return next
    }

    mutating func handle(_ event: Event, now: Timestamp) -> [Action] {
        switch event {
        case .step: return [nextCall]
        case .calling(let patience): return prepareCall(patience, now)
        case .answered(let answer, let sentAt, let patience, let wasCurrent):
            (contact, needsSingleCall) = (.answered(at: now), false)
            answeredCallAt = max(answeredCallAt, sentAt)
            (calledAt, callTime) = (.forever, max(now - sentAt, callTime / 2))
            isHolderBehind = answer.isBehind || isHolderBehind && !wasCurrent
            (isHolderHandingOver, isHolderFull) = (answer.isHandingOver, answer.isFull)
            return noticeRestart(answer) + take(answer, sentAt, patience)
        case .answeredInWindow(let answer, let sentAt, let patience, let isLast):
            return takeUnordered(answer, sentAt, patience, isLast: isLast, now)
        case .failed(let failure): return fail(failure, now)
        case .stored(let stored): (record, isStored) = (stored, true)
        case .opened(let zone):
            // The holder has nothing of this node, so the old term says nothing.
            guard !isRestored else { return [.end(isVoid: false)] }
            (self.zone, isHolderBehind) = (zone, true)
            return state == .closed ? beginComparison() : []
        case .compareAgain: return isRunning ? beginComparison() : []
        case .pageDone(let next): turnPage(to: next)
        case .verdict(.takenOver, let isHolderGone):
            (usableUntil, lone) = (.longAgo, LoneRight())
            return isHolderGone ? [.holdMessages, .end(isVoid: true)] : []
        case .verdict(.alone, let isHolderGone): return isHolderGone ? [.end(isVoid: true)] : goOnAlone(now)
        case .verdict(.void, _): return [.end(isVoid: true)]
        case .verdict(.undecided, _): break
        case .silentWhileIdle: if case .answered = contact { contact = .failing(since: now) }
        case .commandWaits: commandAt = now
        case .wasSlow: slowUntil = now + Self.slowTime
        case .refusedCopies: avoidedUntil = now + Self.avoidance
        case .holderMayBeBehind: isHolderBehind = true
        case .lostMajority:
            if record.isTimed, isParked(at: now) { (parkedUntil, usableUntil) = (.longAgo, .longAgo) }
        // † A holder that returns can take over by time before it learns of the leave.
        case .left: return record.isTimed && !isTakenOver ? void() : []
        }
        return []
    }

    /// The term had no messages, and gets one now.
    mutating func gainFirstMessage() { lone.isHolderEmpty = state == .open }

    private var nextCall: Action {
        switch state {
        case .closed: .open
        case .comparing, .open: .write
        case .voiding: .voidAtHolder
        case .takenOver(let term, let cursor): .learnOfTakeOver(term: term, cursor: cursor)
        }
    }

    /// † New terms count from before the call, because its answer may be lost.
    private mutating func prepareCall(_ patience: Duration?, _ now: Timestamp) -> [Action] {
        calledAt = min(calledAt, now)
        lone.calling(patience: patience, now: now)
        var needed = record
        if let patience {
            usableUntil = min(usableUntil, max(parkedUntil, now + patience))
            needed.isTimed = true
        }
        return isStored && needed == record ? [] : [.store(needed)]
    }

    private mutating func take(_ answer: CopyAnswer, _ sentAt: Timestamp, _ patience: Duration?) -> [Action] {
        switch (answer.state, state) {
        case (.holding, _):
            // A holder that is back keeps its long promise until the next call.
            if isParked(at: sentAt), answer.parkedFor == .zero { isHolderBehind = true }
            // † The promise counts from before the call.
            parkedUntil = sentAt + answer.parkedFor
            usableUntil = max(patience.map { sentAt + $0 } ?? .forever, parkedUntil)
            lone.promisedUntil = usableUntil
            if answer.wantsEnd, !isRestored { state = .voiding }
            if patience == nil { return storeUntimed() }
        case (.closed, .voiding), (.takenOver, .takenOver(answer.term, _)): break
        case (.closed, _): state = record.isVoiding && !isRestored ? .voiding : .closed
        case (.takenOver, _):
            (state, usableUntil, lone) = (.takenOver(term: answer.term, cursor: []), .longAgo, LoneRight())
        }
        return []
    }

    /// † The term goes on, because only this node has stored its void. If this node is lost, a second holder would repeat the mail.
    private mutating func goOnAlone(_ now: Timestamp) -> [Action] {
        if let patience = lone.patience {
            lone.votedAlone(patience: patience, now: now)
            return []
        }
        // Without `take-over-after`, one of two takes nothing over by time.
        usableUntil = .forever
        return storeUntimed()
    }

    private func storeUntimed() -> [Action] {
        var untimed = record
        untimed.isTimed = false
        return untimed == record ? [] : [.store(untimed)]
    }

    /// † The answer may be older than one that came before it. So it can only renew the promise, or end the term.
    private mutating func takeUnordered(
        _ answer: CopyAnswer, _ sentAt: Timestamp, _ patience: Duration?, isLast: Bool, _ now: Timestamp
    ) -> [Action] {
        let isUnchanged =
            answer.life == holderLife && answer.parkedFor == .zero && !answer.wantsEnd
            && answer.isHandingOver == isHolderHandingOver && answer.isFull == isHolderFull
        guard state == .open, answer.state != .holding || isUnchanged && !needsSingleCall else {
            needsSingleCall = true
            return []
        }
        defer { if !isLast { calledAt = now } }
        return handle(.answered(answer, sentAt: sentAt, patience: patience, wasCurrent: false), now: now)
    }

    /// † A holder may have started from a snapshot that no member has noticed, and lack the newer copies.
    private mutating func noticeRestart(_ answer: CopyAnswer) -> [Action] {
        guard answer.state == .holding, exchange(&holderLife, with: answer.life) != answer.life else {
            return []
        }
        return isRunning ? beginComparison() : []
    }

    private mutating func beginComparison() -> [Action] {
        state = .comparing(cursor: [])
        return [.beginComparison]
    }

    private mutating func turnPage(to next: [UInt8]?) {
        switch state {
        case .comparing: state = next.map(State.comparing) ?? .open
        case .takenOver(let term, _): state = .takenOver(term: term, cursor: next ?? [])
        case .closed, .open, .voiding: break
        }
    }

    /// † The copies of a silent holder become void before others are made, so that it never delivers them.
    private mutating func fail(_ failure: Failure, _ now: Timestamp) -> [Action] {
        let isTimed = failure.isTimed || record.isTimed
        let since = if case .failing(let since) = contact { since } else { now }
        contact = .failing(since: since)
        if isTimed {
            // What is delivered from now on may be delivered again after a take-over.
            usableUntil = min(usableUntil, max(parkedUntil, now + Self.margin * 4))
        } else if state == .closed || state == .voiding {
            // A take-over needs this node's eviction, of which the other members would have told it.
            usableUntil = .forever
        }
        let isGone = failure.holder == .gone
        lone.endWait(now: now)
        // With another member, a vote may succeed. The mail then gets a new holder.
        if isAlone, !isGone { return failure.hasOtherHolder ? [.askForVerdict] : [] }
        guard failure.hasCopies, isGone || isVoidDue(failure, silence: now - since, now) else { return [] }
        if isTakenOver { return handle(.verdict(.takenOver, isHolderGone: isGone), now: now) }
        return isGone && failure.isAlone ? [.end(isVoid: true)] : void()
    }

    private mutating func void() -> [Action] {
        if !isRestored { state = .voiding }
        var voiding = record
        voiding.isVoiding = true
        return (voiding == record ? [] : [.store(voiding)]) + [.askForVerdict]
    }

    private func isVoidDue(_ failure: Failure, silence: Duration, _ now: Timestamp) -> Bool {
        // † After a restore, the holder may have the only copies of newer messages.
        guard !isRestored else { return false }
        // † A slow holder is not a dead one: its next call gets more time.
        guard failure.holder != .slow || silence >= CopyCall.holderTimeout else { return false }
        // Right after a start, the link to the holder may not be up yet.
        let isRightEnding =
            now + Self.margin * 3 >= usableUntil && (state != .closed || silence >= Self.margin * 3)
        let isLong = silence >= Self.holderPatience && !isParked(at: now) && failure.hasOtherHolder
        return isRightEnding || isLong || state == .voiding
    }
}

extension OwnerTerm {
    /// Whether copies are written in this term.
    var isRunning: Bool { state == .open || comparisonCursor != nil }
    var isTakenOver: Bool { if case .takenOver = state { true } else { false } }
    /// See `LoneRight`.
    var isAlone: Bool { lone.isGranted }
    /// When the owner will deliver alone, if it waits for that.
    var aloneAt: Timestamp? { isAlone ? nil : lone.waitsUntil }
    /// Until when the owner may deliver the messages of this term, without the margin.
    var rightUntil: Timestamp { isAlone ? .forever : usableUntil }
    var isFailing: Bool { if case .failing = contact { true } else { false } }
    var comparisonCursor: [UInt8]? { if case .comparing(let cursor) = state { cursor } else { nil } }
    var hasWork: Bool { isHolderBehind || needsSingleCall || state != .open && state != .closed }

    func isParked(at now: Timestamp) -> Bool { parkedUntil > now }

    /// Whether a holder that may take over by time owes an answer. That ends with the owner's right to deliver.
    func isLate(at now: Timestamp) -> Bool {
        record.isTimed && !isParked(at: now) && !isAlone && calledAt < recently(now)
            && now + Self.margin < rightUntil
    }

    func hasJustAnswered(at now: Timestamp) -> Bool {
        if case .answered(let at) = contact { at >= recently(now) } else { false }
    }

    /// Whether a change that is made now will reach the holder before a take-over.
    ///
    /// † A promise outlasts a broken link by some seconds, so the holder must also have answered a call made since `begun`.
    func isSafeToChange(since begun: Timestamp, now: Timestamp) -> Bool {
        rightUntil == .forever || isParked(at: now) || rightUntil >= now && answeredCallAt >= begun
    }

    private func recently(_ now: Timestamp) -> Timestamp { now - (Self.lateness + callTime * 2) }

    /// Whether only a call can show that the holder is back, has room again, or has cancelled its leave.
    func isAwaitingChange(at now: Timestamp) -> Bool {
        isParked(at: now) || isHolderHandingOver || isHolderFull
    }

    /// A slow holder gets more time for each call, and new copies only if no other one can take them.
    func isSlow(at now: Timestamp) -> Bool { slowUntil > now }

    /// Version 0.3.0 has no `life`. It syncs each call alone, and does not refuse a late one.
    func allowsOverlap(at now: Timestamp) -> Bool {
        state == .open && holderLife != 0 && !needsSingleCall && !isFailing && !isParked(at: now)
            && callTime < CopyCall.clientWait && !needsWholePromise(at: now)
    }

    /// A slow write uses up most of its promise. An empty one needs no sync, so it brings a whole promise.
    func needsWholePromise(at now: Timestamp) -> Bool {
        isSlow(at: now) && rightUntil < now + Self.margin * 4
    }

    func takesCopies(at now: Timestamp) -> Bool {
        isRunning && !isFailing && !isHolderFull && avoidedUntil <= now && !isParked(at: now)
    }

    /// Whether a call is due although there is nothing to send.
    func needsCall(hasCopies: Bool, terms: TakeOverTerms, now: Timestamp) -> Bool {
        guard case .answered(let at) = contact, answeredCallAt >= commandAt, !isHolderBehind, !needsSingleCall
        else {
            return true
        }
        // The holder takes nothing over by time until a call has told it the new terms.
        let hasNewTerms = terms.patience != nil && !record.isTimed
        return hasCopies && (hasNewTerms || at + terms.callInterval <= now)
            || isAwaitingChange(at: now) && at + .seconds(1) <= now
    }
}

extension TakeOverTerms {
    static let callIntervalLongest = Duration.seconds(10)

    /// With a take-over by time, each call renews the promise. Without, it shows the holder that its copies are current.
    var callInterval: Duration { patience.map { min($0 / 4, Self.callIntervalLongest) } ?? .seconds(1) }
}
