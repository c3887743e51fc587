import DequeModule
import MailValues

/// What an owner has for one holder: the term, the work that waits, and the counts of the messages.
struct HolderLink {
    /// The holder must get the message's present state.
    struct Job {
        var id: QueueID
        /// The operation, if it needs no read.
        var ready: CopyOperation?
        var waiter: Countdown?
        /// Until then it may wait for other jobs, so that they share a call.
        var dueAt = Timestamp.longAgo

        var octets: Int { ready?.octetsExpected ?? 0 }
        /// It needs no read, and fits into one call.
        var isSmallAndNew: Bool { (1...CopyCall.batchOctets).contains(octets) }
    }

    struct Tally: Equatable {
        var all = 0
        /// Those that the holder is not known to have.
        var missing = 0
        /// Of `missing`, those that were accepted without a copy.
        var unsure = 0
        var finished = 0

        mutating func count(_ entry: CopyEntry, _ step: Int) {
            all += step
            switch entry.copy {
            case .unsent(let isSure), .sent(let isSure):
                missing += step
                if !isSure { unsure += step }
            case .synced: break
            case .finished: finished += step
            }
        }
    }

    /// What the observers have stored since the holder's last answer.
    enum Reported: Equatable {
        case nothing
        case lists(finished: Int, altered: Int, waiting: Int)
        case partial
    }

    /// A link with more changes than this in its outbox is catching up.
    private static let backlogUsual = 64

    let holder: NodeID
    var term: OwnerTerm
    var tally = Tally()
    /// A client or an operator waits for these.
    var urgent: [Job] = []
    /// Until then, the jobs of `later` wait for the next message.
    var laterDueAt = Timestamp.longAgo
    /// The waiters of the urgent jobs that are being sent.
    var sending: [Countdown] = []
    /// Set during a step whose calls may overlap.
    var window: CallWindow?
    var later: Deque<QueueID> = []
    /// A running write has taken jobs from `later`. They return if it fails.
    var isSendingLater = false
    /// Copies that the owner has no entry for.
    var strays: [CopyOperation] = []
    /// See `MissedChanges.altered`.
    var altered: Set<QueueID> = []
    /// Until the first comparison, the holder may lack changes of an earlier process.
    var wasCompared = false
    /// Until when the owner looks for the messages of a holder that took them over and is gone.
    var searchEnd = Timestamp.forever
    var reported = Reported.nothing
    /// The last request that the holder has answered had `stops`.
    var knowsOfStop = false
    var stopRepeatedAt = Timestamp.longAgo
    /// From the holder's last answer. False after a failure, because the holder may run an older version now.
    var takesPacked = false
    /// The members were told that the copies up to this term are replaced.
    var announcedTerm: UInt64 = 0

    var hasCopies: Bool { tally.all > 0 }
    var hasWork: Bool { !urgent.isEmpty || !later.isEmpty || !strays.isEmpty || term.hasWork }
    var hasUnconfirmedChanges: Bool { !later.isEmpty || isSendingLater }
    var missesChanges: Bool { hasUnconfirmedChanges && (term.isFailing || !term.isRunning) }
    var lacksNoChange: Bool { term.state == .open && later.isEmpty && window == nil }

    var waiters: [Countdown] {
        sending + ((window?.batches.flatMap(\.jobs) ?? []) + urgent).compactMap(\.waiter)
    }

    /// Without a promise, a message that is sent would lose its right for the time of the call.
    func hasPromise(at now: Timestamp) -> Bool { now + OwnerTerm.margin * 2 < term.rightUntil }

    /// Whether all that the holder lacks is new mail on its way.
    var isSettled: Bool { term.state == .open && !term.isFailing && later.count < Self.backlogUsual }

    /// Whether many messages are getting their first copy from a holder that keeps up.
    func isCopyingBacklog(at now: Timestamp) -> Bool {
        tally.unsure > Self.backlogUsual && term.takesCopies(at: now) && !term.isSlow(at: now)
    }

    func name(isSure: Bool) -> HolderName {
        HolderName(holder: holder, term: term.record.term, isSure: isSure)
    }

    func request(_ terms: TakeOverTerms, now: Timestamp) -> CopyRequest {
        let (record, isCurrent) = (term.record, term.isHolderBehind && lacksNoChange)
        return CopyRequest(
            term: record.term, terms: terms, endedTerm: record.endedTerm, restore: record.restore,
            surrenders: term.isRestored, reliesOnPark: term.isParked(at: now), isCurrent: isCurrent,
            currentAt: isCurrent ? UInt64(clamping: now.milliseconds) : 0, callInterval: terms.callInterval)
    }

    /// A call behind another one may wait for two syncs.
    func timeout(at now: Timestamp) -> Duration {
        term.isSlow(at: now)
            ? CopyCall.slowHolderTimeout : CopyCall.holderTimeout * min(window?.unanswered ?? 1, 2)
    }

    mutating func take(
        _ answer: CopyAnswer, to request: CopyRequest, sentAt: Timestamp, patience: Duration?, now: Timestamp
    ) -> [OwnerTerm.Action] {
        (reported, knowsOfStop, takesPacked) = (.nothing, request.stops, answer.takesPacked)
        window?.unanswered -= 1
        let event: OwnerTerm.Event =
            if let window {
                .answeredInWindow(answer, sentAt: sentAt, patience: patience, isLast: window.unanswered == 0)
            } else {
                .answered(answer, sentAt: sentAt, patience: patience, wasCurrent: request.isCurrent)
            }
        return term.handle(event, now: now)
    }

    /// The jobs of the next write, the urgent ones first.
    mutating func takeJobs(atMost limit: Int, now: Timestamp) -> [Job] {
        let count = hasPromise(at: now) ? min(later.count, limit) : 0
        defer { later.removeFirst(count) }
        isSendingLater = count > 0
        sending = urgent.compactMap(\.waiter)
        return exchange(&urgent, with: []) + later.prefix(count).map { Job(id: $0) }
    }

    /// The urgent jobs that need no read, unless other batches carry them.
    mutating func takeReadyJobs() -> [Job] {
        guard window.map({ !$0.isOpen && $0.failure == nil && $0.batches.count == 1 }) ?? true else {
            return []
        }
        let ready = urgent.filter { $0.ready != nil }
        urgent.removeAll { $0.ready != nil }
        sending += ready.compactMap(\.waiter)
        return ready
    }
}
