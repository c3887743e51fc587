import ClusterInterface
import DequeModule
import MailValues

/// The batches that are in flight to one holder at the same time.
///
/// † The holder may handle them in any order. So no two are about the same message, and all state the same terms.
struct CallWindow {
    struct Batch {
        let number: Int
        let jobs: [HolderLink.Job]
        /// It has more than small new messages. Only one such batch is in flight, because pieces must not mix.
        let isSerial: Bool
    }

    /// Each finished batch allows one more, so that a narrow link is not flooded.
    static let batchesFirst = 4
    /// A batch that is not full follows the last one no sooner, because a call costs more than a small copy.
    static let spacingLeast = Duration.milliseconds(5)
    /// This many jobs end the gathering. The ends of messages count too, because a crash would repeat them.
    static let gatheredJobsMost = 32

    /// See `CopyRequest.round`.
    let round: UInt64
    let conditions: (terms: TakeOverTerms, hasObserver: Bool)
    /// Whether further batches may begin.
    var isOpen = true
    var failure: (any Error)?
    var unanswered = 0
    fileprivate(set) var batches: [Batch] = []
    fileprivate var ids: Set<QueueID> = []
    fileprivate(set) var begun = 0
    fileprivate var nextAt = Timestamp.longAgo

    fileprivate var hasRoom: Bool {
        isOpen && batches.count < min(Self.batchesFirst + begun - batches.count, CallLimits.urgentMost)
    }

    init(round: UInt64, conditions: (terms: TakeOverTerms, hasObserver: Bool)) {
        (self.round, self.conditions) = (round, conditions)
    }
}

extension HolderLink {
    /// Whether new jobs would be sent now, and not only after an answer.
    func isBatchDue(at now: Timestamp) -> Bool {
        window.map { $0.hasRoom && ($0.batches.isEmpty || $0.nextAt <= now || hasFullBatch) } ?? true
    }

    /// Whether the link waits for more jobs, because all its clients can wait, or another message is expected soon.
    func isGathering(at now: Timestamp) -> Bool {
        (urgent.isEmpty ? !later.isEmpty && now < laterDueAt : urgent.allSatisfy { now < $0.dueAt })
            && urgent.count + later.count < CallWindow.gatheredJobsMost && !hasFullBatch && !term.hasWork
    }

    /// The next batch of the window, if one may begin now.
    mutating func takeBatch(laterAtMost limit: Int, now: Timestamp) -> CallWindow.Batch? {
        let isFull = hasFullBatch
        // Only a single call can tell the holder that it lacks no change.
        if !term.allowsOverlap(at: now) || !strays.isEmpty || term.isHolderBehind && !isFull {
            window?.isOpen = false
        }
        // Content that must be unpacked may need parts, which must not mix.
        if !takesPacked, urgent.contains(where: { $0.ready?.isPacked == true }) { window?.isOpen = false }
        guard isBatchDue(at: now), !isGathering(at: now), var window = window.take() else { return nil }
        defer { self.window = window }
        var jobs: [Job] = []
        if !window.batches.contains(where: \.isSerial) {
            jobs = takeUrgent(besides: window.ids) { !isFull || !$0.isSmallAndNew }
            if hasPromise(at: now) { jobs += takeLater(atMost: limit, besides: window.ids) }
        }
        if jobs.isEmpty { jobs = takeUrgent(besides: window.ids) { $0.isSmallAndNew } }
        guard !jobs.isEmpty else { return nil }
        let batch = CallWindow.Batch(
            number: window.begun, jobs: jobs, isSerial: !jobs.allSatisfy { $0.isSmallAndNew })
        window.begun += 1
        window.batches.append(batch)
        for job in jobs { window.ids.insert(job.id) }
        window.nextAt = now + max(CallWindow.spacingLeast, term.callTime / 2)
        return batch
    }

    /// † A failed request may still arrive, so its messages must wait for the next round.
    mutating func finish(_ batch: CallWindow.Batch, failure: (any Error)?) {
        window?.batches.removeAll { $0.number == batch.number }
        for job in batch.jobs { window?.ids.remove(job.id) }
        if batch.isSerial { (sending, isSendingLater) = ([], false) }
        guard let failure, window?.failure == nil else { return }
        window?.failure = failure
        window?.isOpen = false
    }

    private var hasFullBatch: Bool {
        var octets = 0
        return urgent.contains {
            if $0.isSmallAndNew { octets += $0.octets }
            return octets >= CopyCall.batchOctets
        }
    }

    /// No job passes an earlier one about the same message.
    private mutating func takeUrgent(besides busy: Set<QueueID>, where fits: (Job) -> Bool) -> [Job] {
        var (taken, passed, passedIDs, octets) = ([Job](), [Job](), Set<QueueID>(), 0)
        guard urgent.contains(where: fits) else { return [] }
        for job in urgent {
            guard octets < CopyCall.batchOctets else { break }
            if fits(job), !busy.contains(job.id), !passedIDs.contains(job.id) {
                taken.append(job)
                octets += job.octets
            } else {
                passed.append(job)
                passedIDs.insert(job.id)
            }
        }
        urgent.replaceSubrange(..<(taken.count + passed.count), with: passed)
        return taken
    }

    private mutating func takeLater(atMost limit: Int, besides busy: Set<QueueID>) -> [Job] {
        guard !later.isEmpty else { return [] }
        var (taken, waiting) = ([Job](), Set(urgent.map { $0.id }))
        for _ in 0..<min(later.count, limit) {
            let id = later.removeFirst()
            if busy.contains(id) || waiting.contains(id) {
                later.append(id)
            } else {
                taken.append(Job(id: id))
            }
        }
        isSendingLater = !taken.isEmpty
        return taken
    }
}
