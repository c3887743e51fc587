import MailValues
import QueueEngine

extension DispatchState {
    enum Next {
        case work(Work)
        /// No entry is ready, or the worker has too many unrecorded outcomes.
        case wait
        case end
    }

    /// Decides what a worker does next.
    ///
    /// - Parameter willWait: If true and the result is `wait`, a later `deliver` or `close` action resumes
    ///   the worker. If false, the worker must ask again.
    mutating func next(for worker: Int, mayDeliver: Bool, willWait: Bool, now: Timestamp) -> Next {
        if isStopping || workers[worker].isRetired { return .end }
        if workers[worker].unrecordedCount >= settings.unrecordedPerConnection {
            if willWait { workers[worker].phase = .awaitingRecord }
            return .wait
        }
        if mayDeliver, let work = takeToSend(for: worker, now: now) { return .work(work) }
        if willWait { makeIdle(worker, now: now) }
        return .wait
    }

    /// The worker has passed an outcome to the store.
    mutating func recordingBegan(_ worker: Int) { workers[worker].unrecordedCount += 1 }

    /// An outcome of this worker is stored, or will never be.
    mutating func recordingEnded(_ worker: Int, now: Timestamp, _ effects: inout Effects) {
        workers[worker].unrecordedCount -= 1
        switch workers[worker].phase {
        case .ended:
            if workers[worker].unrecordedCount == 0 { workers.remove(worker, leaving: .gone) }
        case .awaitingRecord:
            if isStopping {
                close(worker, &effects)
            } else if mayDeliver, let work = takeToSend(for: worker, now: now) {
                workers[worker].phase = .busy
                effects.append(.deliver(work, worker: worker))
            } else {
                makeIdle(worker, now: now)
            }
        case .opening, .busy, .idle: break
        }
    }

    /// Returns an entry that was not attempted to the front of its domain's list.
    mutating func putBack(_ work: Work, now: Timestamp, _ effects: inout Effects) {
        scheduler.putBack(work.slot)
        if let message = work.fresh { fresh.insert(message, for: work.slot, entryCount: 1) }
        wake(scheduler.domainIndex(work.slot), now: now, &effects)
    }

    func isOpeningCancelled(_ worker: Int) -> Bool { isStopping || workers[worker].isCancelled }

    /// Tells a waiting worker to close its connection.
    mutating func close(_ worker: Int, _ effects: inout Effects) {
        sites[workers[worker].site].idle.removeAll { $0.worker == worker }
        workers[worker].phase = .busy
        effects.append(.close(worker: worker))
    }

    /// The worker's kept connection has failed. A firewall may have dropped the site's other idle connections too, and
    /// each of them would delay the message again.
    mutating func closeLongIdle(beside worker: Int, now: Timestamp, _ effects: inout Effects) {
        for other in sites[workers[worker].site].idle.map(\.worker) {
            guard case .idle(let since) = workers[other].phase else { continue }
            if now - since >= SiteSession.freshLongest { close(other, &effects) }
        }
    }

    private mutating func makeIdle(_ worker: Int, now: Timestamp) {
        workers[worker].phase = .idle(since: now)
        let idle = Site.Idle(worker: worker, executorIndex: workers[worker].executorIndex)
        sites[workers[worker].site].idle.append(idle)
    }
}
