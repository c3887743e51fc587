import DequeModule
import MailValues
import QueueEngine

extension DispatchState {
    /// How long the failure of a message's one destination waits for that of its others, so that the sender
    /// gets one report of all. A crash meanwhile costs no more than asking again who refused before.
    static let groupWaitLongest: Duration = .seconds(5)
    /// `settle` jobs that run at the same time.
    static let settlerLimit = 8

    /// Has something settled without a connection: at once, or together with what else ends of its message.
    mutating func settle(_ outcome: PendingOutcome, now: Timestamp, _ effects: inout Effects) {
        let id = outcome.work.id
        if failureGroups[id] == nil {
            guard mayEndWithOthers(outcome.work.slot), isEnd(outcome, now: now) else {
                pendingOutcomes.append([outcome])
                startSettlers(&effects)
                return
            }
            groupDeadlines.append((now + Self.groupWaitLongest, id))
        }
        failureGroups[id, default: []].append(outcome)
        if !isMoreUnderWay(of: id) { closeGroup(of: id, &effects) }
    }

    /// An entry of the message is no longer under way: perhaps it was the last that was waited for.
    mutating func siblingEnded(of id: QueueID, _ effects: inout Effects) {
        guard failureGroups[id] != nil, !isMoreUnderWay(of: id) else { return }
        closeGroup(of: id, &effects)
    }

    /// Nothing is waited for any more: what hosts have said is settled, the rest is found again at the next
    /// start.
    mutating func closeAllGroups(_ effects: inout Effects) {
        groupDeadlines.removeAll()
        for id in failureGroups.keys.sorted() { closeGroup(of: id, &effects) }
        pendingOutcomes.removeAll { !$0.contains(where: \.isAnswer) }
    }

    /// What has been waited for long enough is settled.
    mutating func closeDueGroups(now: Timestamp, _ effects: inout Effects) {
        while let first = groupDeadlines.first, first.until <= now {
            groupDeadlines.removeFirst()
            closeGroup(of: first.id, &effects)
        }
    }

    private mutating func closeGroup(of id: QueueID, _ effects: inout Effects) {
        guard let all = failureGroups.removeValue(forKey: id) else { return }
        pendingOutcomes.append(all)
        startSettlers(&effects)
    }

    /// Whether its message has other entries: their failures go into one report.
    func mayEndWithOthers(_ slot: Slot) -> Bool { !isStopping && !scheduler.isOnly(slot) }

    /// Whether the sender is to hear of it now.
    private func isEnd(_ outcome: PendingOutcome, now: Timestamp) -> Bool {
        switch outcome.cause {
        case .never, .returned, .answered, .overdue: true
        case .failed: scheduler.isOverdue(outcome.work.slot, now: now)
        }
    }

    /// Whether an entry of the message beside those gathered is being tried, or about to be.
    private func isMoreUnderWay(of id: QueueID) -> Bool {
        let slots = scheduler.slots(of: id)
        let active = slots.filter { slot in
            switch scheduler.view(slot).place {
            case .inFlight, .ready: true
            case .waiting, .held: false
            }
        }
        return active.count > failureGroups[id]?.count ?? 0
    }

    mutating func startSettlers(_ effects: inout Effects) {
        while settlerCount < Self.settlerLimit, settlerCount < pendingOutcomes.count {
            settlerCount += 1
            effects.append(.start(.settle))
        }
    }

    /// The next outcomes for a `settle` job, all of one message. After nil the job must end.
    mutating func nextPendingOutcomes() -> [PendingOutcome]? {
        if let next = pendingOutcomes.popFirst() { return next }
        settlerCount -= 1
        return nil
    }
}
