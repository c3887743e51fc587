package import MailValues
import QueueEngine

extension LeavingNode {
    /// Starts all work that the current state allows.
    mutating func advance(now: Uptime, _ actions: inout [Action]) {
        // A mark that is being written gets the epoch that is current when the write ends.
        if epochState == .old, marksUnderWay == 0,
            phase != .staying || pass != nil || receivers.values.contains(where: { !$0.marks.isEmpty })
        {
            epoch += 1
            epochState = .writing
            // A new epoch ends all sessions but those of earlier passes, so that a slow receiver delays no other.
            for (receiver, state) in receivers where phase != .staying || state.marks.isEmpty {
                receivers[receiver]?.closeSession()
                receivers[receiver]?.round = 0
            }
            actions.append(.writeEpoch(epoch))
        }
        for receiver in receivers.keys where receivers[receiver]?.deferred.isEmpty == false {
            receivers[receiver]?.wake(now: now)
        }
        // † An eviction can free marks at any time. Leaving with them would lose the messages.
        if phase == .confirming || phase == .transferringReceipts, !isEverythingTaken { phase = .sending }
        keepSessions(now: now, &actions)
        switch phase {
        case .staying:
            advancePass(now: now, &actions)
            settle(&actions)
        case .sending:
            for receiver in receivers.keys.sorted() { offer(to: receiver, now: now, &actions) }
            moveFree(now: now, &actions)
            unmarkStranded(now: now, &actions)
            mark(now: now, &actions)
            if isEverythingTaken {
                phase = .confirming
                keepSessions(now: now, &actions)
            }
        case .confirming:
            if receivers.values.allSatisfy({ $0.marks.isEmpty || $0.isConfirmed }) {
                phase = .transferringReceipts
                receiptTransfer = ReceiptTransfer()
            }
        case .transferringReceipts: transferReceipts(now: now, &actions)
        case .stoppingIntake, .finishing, .left: break
        }
    }

    /// Whether every message is stored by a receiver that has not been evicted.
    package var isEverythingTaken: Bool {
        isQueueRead && queue.isEmpty && marking.isEmpty && unmarking.isEmpty && uncertain.isEmpty
            && receivers.values.allSatisfy(\.isSettled)
    }

    // MARK: Offers

    /// Offers a receiver the messages marked for it, as far as its window allows.
    mutating func offer(to receiver: NodeID, now: Uptime, _ actions: inout [Action]) {
        guard case .open(var open) = receivers[receiver]?.link, accepts(receiver, open, now: now) else {
            return
        }
        while let id = receivers[receiver]?.nextReady(
            windowMessages: limits.windowMessages, windowOctets: limits.windowOctets),
            let mark = receivers[receiver]?.marks[id]
        {
            if receivers[receiver]?.outstanding.isEmpty == true { open.lastReply = now }
            receivers[receiver]?.set(id, .offered(count: open.nextCount))
            actions.append(
                .send(
                    .offer(
                        HandoverFrame.Offer(
                            session: open.session, nonce: open.nonce, count: open.nextCount, id: id,
                            epoch: mark.epoch)), to: receiver))
            open.nextCount += 1
        }
        receivers[receiver]?.link = .open(open)
    }

    func isAccepting(_ receiver: NodeID, now: Uptime) -> Bool {
        guard case .open(let open) = receivers[receiver]?.link else { return false }
        return accepts(receiver, open, now: now)
    }

    private func accepts(_ receiver: NodeID, _ open: ReceiverState.Link.Open, now: Uptime) -> Bool {
        guard let state = receivers[receiver], isEligible(state.status), state.isAccepting else {
            return false
        }
        return open.pausedUntil.map { $0 <= now } ?? true
    }

    /// The receivers with space in their window, least loaded first.
    private func capacity(now: Uptime) -> [(receiver: NodeID, messages: Int, octets: Int)] {
        receivers.compactMap { receiver, state in
            guard case .open(let open) = state.link, accepts(receiver, open, now: now) else { return nil }
            let messages = limits.windowMessages - state.load
            let octets = state.load == 0 ? .max : limits.windowOctets - state.loadOctets
            return messages > 0 && octets > 0 ? (receiver, messages, octets) : nil
        }
        .sorted { $0.messages == $1.messages ? $0.receiver < $1.receiver : $0.messages > $1.messages }
    }

    // MARK: Marks

    /// Marks the earliest due messages for their holder, or else for the least loaded receiver.
    private mutating func mark(now: Uptime, _ actions: inout [Action]) {
        let holders = awaitedHolders(now: now)
        while mayMark, markBatch(keepingFor: holders, now: now, &actions) {}
    }

    /// Each write is a sync, so a small batch waits for the running ones. Returns whether it has marked one.
    private mutating func markBatch(
        keepingFor holders: Set<NodeID?>, now: Uptime, _ actions: inout [Action]
    ) -> Bool {
        for capacity in capacity(now: now) {
            let others = holders.subtracting([capacity.receiver])
            let count = queue.readyCount(exceptHeldBy: others)
            guard count > 0, capacity.messages >= min(limits.markBatch / 2, count) || marksUnderWay == 0
            else { continue }
            let batch = queue.take(
                min(limits.markBatch, capacity.messages), octets: capacity.octets, exceptHeldBy: others)
            mark(batch, for: capacity.receiver, &actions)
            return true
        }
        return false
    }

    /// The members that accept offers, or whose session should open soon.
    private mutating func awaitedHolders(now: Uptime) -> Set<NodeID?> {
        var holders: Set<NodeID?> = []
        for (node, state) in receivers where isEligible(state.status) && !state.isPaused(now: now) {
            let end = isAccepting(node, now: now) ? nil : state.awaitedUntil ?? now + limits.holderPatience
            receivers[node]?.awaitedUntil = end
            if end.map({ now < $0 }) ?? true { holders.insert(node) }
        }
        return holders
    }

    private var mayMark: Bool { marksUnderWay < limits.marksUnderWay && epochState == .written }

    mutating func mark(_ batch: [Message], for receiver: NodeID, _ actions: inout [Action]) {
        for message in batch {
            marking[message.id] = message.octets
            receivers[receiver]?.markingOctets += message.octets
            if message.holder == receiver { receivers[receiver]?.isHolder = true }
        }
        receivers[receiver]?.markingCount += batch.count
        firstMarks.merge(batch.map { ($0.id, $0) }) { $1 }
        marksUnderWay += 1
        actions.append(.mark(batch.map(\.id), Envelope.Handover(receiver, epoch: epoch), isAgain: false))
    }

    /// If a receiver accepts nothing now, marks its free messages for another receiver.
    private mutating func moveFree(now: Uptime, _ actions: inout [Action]) {
        while !uncertain.isEmpty, let capacity = capacityToMark(now: now) {
            let ids = Array(uncertain.prefix(min(limits.markBatch, capacity.messages)))
            uncertain.subtract(ids)
            move(ids, to: capacity.receiver, &actions)
        }
        for receiver in receivers.keys.sorted() where receivers[receiver]?.hasFree == true {
            let isAwaited =
                receivers[receiver]?.isHolder == true && awaitedHolders(now: now).contains(receiver)
            let isStuck = !isAccepting(receiver, now: now) && !isAwaited
            while let capacity = capacityToMark(now: now, but: receiver) {
                let limit = min(limits.markBatch, capacity.messages)
                let ids =
                    (isStuck
                        ? receivers[receiver]?.someFree(limit) : receivers[receiver]?.someDisplaced(limit))
                    ?? []
                guard !ids.isEmpty else { break }
                for id in ids { receivers[receiver]?.set(id, .moving) }
                move(ids, to: capacity.receiver, &actions)
            }
            if !capacity(now: now).contains(where: { $0.receiver != receiver }) {
                receivers[receiver]?.stay()
            }
        }
    }

    private func capacityToMark(
        now: Uptime, but receiver: NodeID? = nil
    ) -> (receiver: NodeID, messages: Int, octets: Int)? {
        guard mayMark else { return nil }
        return capacity(now: now).first { $0.receiver != receiver }
    }

    private mutating func move(_ ids: [QueueID], to receiver: NodeID, _ actions: inout [Action]) {
        for id in ids {
            let octets = former(id).flatMap { receivers[$0]?.marks[id]?.octets } ?? 0
            marking[id] = octets
            receivers[receiver]?.markingOctets += octets
        }
        receivers[receiver]?.markingCount += ids.count
        marksUnderWay += 1
        actions.append(.mark(ids, Envelope.Handover(receiver, epoch: epoch), isAgain: true))
    }

    package mutating func marked(
        _ receiver: NodeID, _ ids: [QueueID], busy: [QueueID], gone: [QueueID], now: Uptime
    ) {
        marksUnderWay -= 1
        for id in ids {
            guard let message = endMarking(id, for: receiver) else { continue }
            receivers[receiver]?.add(message, epoch: epoch, status: .free)
        }
        if !busy.isEmpty { receivers[receiver]?.passAfter = now + limits.delayWhenBusy }
        for id in busy {
            guard let message = endMarking(id, for: receiver) else { continue }
            if phase != .staying { queue.postpone(message, until: now + limits.delayWhenBusy) }
        }
        for id in gone { _ = endMarking(id, for: receiver) }
    }

    /// After a failed write, the disk holds the new mark, the old mark or none.
    ///
    /// † A message is offered only if its mark is certainly on disk. One that had no mark stays with this
    /// node: a mark without an offer does no harm. One that had another mark waits for a successful write.
    package mutating func markFailed(_ receiver: NodeID, _ ids: [QueueID], now: Uptime) {
        marksUnderWay -= 1
        for id in ids {
            guard let octets = marking.removeValue(forKey: id) else { continue }
            receivers[receiver]?.markingCount -= 1
            receivers[receiver]?.markingOctets -= octets
            if let message = firstMarks.removeValue(forKey: id) {
                if phase != .staying { queue.postpone(message, until: now + limits.delayWhenBusy) }
            } else {
                uncertain.insert(id)
            }
        }
    }

    /// The receiver whose mark is being replaced or removed.
    private func former(_ id: QueueID) -> NodeID? {
        receivers.first { $0.value.marks[id]?.status == .moving }?.key
    }

    private mutating func endMarking(_ id: QueueID, for receiver: NodeID) -> Message? {
        guard let octets = marking.removeValue(forKey: id) else { return nil }
        receivers[receiver]?.markingCount -= 1
        receivers[receiver]?.markingOctets -= octets
        if let message = firstMarks.removeValue(forKey: id) { return message }
        return former(id).flatMap { receivers[$0]?.remove(id) }
    }

    // MARK: Removing marks

    /// After a pass or a cancelled leave: unmarks the free messages, and deletes those that a receiver has stored.
    private mutating func settle(_ actions: inout [Action]) {
        unmarkUncertain(&actions)
        for receiver in receivers.keys.sorted() {
            unmarkFree(of: receiver, &actions)
            if receivers[receiver]?.takenCount != 0,
                let taken = receivers[receiver]?.someTaken(limits.markBatch)
            {
                for id in taken { receivers[receiver]?.set(id, .removing) }
                unmarking.formUnion(taken)
                actions.append(.remove(taken))
            }
        }
    }

    /// If no member accepts mail, this node resumes delivery of the free messages of receivers that are gone.
    private mutating func unmarkStranded(now: Uptime, _ actions: inout [Action]) {
        guard !receivers.keys.contains(where: { isAccepting($0, now: now) }) else { return }
        unmarkUncertain(&actions)
        for receiver in receivers.keys.sorted() where receivers[receiver]?.status.isGone == true {
            unmarkFree(of: receiver, &actions)
        }
    }

    private mutating func unmarkUncertain(_ actions: inout [Action]) {
        guard !uncertain.isEmpty else { return }
        unmarking.formUnion(uncertain)
        actions.append(.unmark(uncertain.sorted()))
        uncertain = []
    }

    /// Unmarks one batch. The next event starts the next batch.
    private mutating func unmarkFree(of receiver: NodeID, _ actions: inout [Action]) {
        guard receivers[receiver]?.hasFree == true, let free = receivers[receiver]?.someFree(limits.markBatch)
        else { return }
        for id in free { receivers[receiver]?.set(id, .moving) }
        unmarking.formUnion(free)
        actions.append(.unmark(free))
    }

    package mutating func unmarked(_ ids: [QueueID]) {
        for id in ids where unmarking.remove(id) != nil {
            for receiver in receivers.keys where receivers[receiver]?.marks[id] != nil {
                let wasFreed = receivers[receiver]?.marks[id]?.status == .moving
                // The scan of the queue skipped this message while it was marked.
                if let message = receivers[receiver]?.remove(id), wasFreed, phase == .sending {
                    queue.add(message)
                }
            }
        }
    }

    /// The mark may still be on disk. The message is neither delivered nor offered until a retry succeeds.
    package mutating func unmarkFailed(_ ids: [QueueID]) {
        for id in ids where unmarking.contains(id) {
            let isTaken = receivers.values.contains { $0.marks[id]?.status == .removing }
            if isTaken { failedRemovals.append(id) } else { failedUnmarks.append(id) }
        }
    }

    /// Repeats the writes that failed.
    mutating func retryFailedWrites(_ actions: inout [Action]) {
        if !failedUnmarks.isEmpty { actions.append(.unmark(failedUnmarks)) }
        if !failedRemovals.isEmpty { actions.append(.remove(failedRemovals)) }
        failedUnmarks = []
        failedRemovals = []
    }
}
