import Delivery
import HandoverProtocol
import MailValues
import QueueEngine

extension LeavingShell {
    func perform(_ action: LeavingNode.Action) {
        switch action {
        case .stopIntake: begin(.stopIntake)
        case .resumeIntake:
            obstacle = nil
            begin(.resumeIntake)
        case .readQueue: begin(.readQueue)
        case .writeEpoch(let epoch): commit([LeavingNotes.epoch(epoch)], .epoch)
        case .mark(let ids, let mark, let isAgain): self.mark(ids, mark, isAgain: isAgain)
        case .unmark(let ids): unmark(ids)
        case .remove(let ids): remove(ids)
        case .writeLeft: begin(.finalScan)
        case .warnOfDuplicates(let count, let receiver): seams.warnOfDuplicates(count, receiver)
        case .left: seams.hasLeft()
        case .send, .closeToOffers: preconditionFailure("HandoverMachine handles these actions")
        }
    }

    // MARK: The queue

    private static let portion = 1_024

    /// Reports the unmarked messages in batches, then `queueRead`.
    nonisolated func readQueue() async {
        // Until the schedule is rebuilt, a message that is missing from it would be mistaken for delivered.
        while !Task.isCancelled, !dispatcher.isRebuilt { try? await Task.sleep(for: .milliseconds(50)) }
        while !Task.isCancelled {
            do throws(StoreError) {
                try readUnmarked { self.inbox.put(.event(.leavingNode(.queue($0)))) }
                guard !Task.isCancelled else { return }
                return inbox.put(.event(.leavingNode(.queueRead)))
            } catch {
                // The leave waits until the queue is readable. The store raises its own alert.
                try? await Task.sleep(for: .seconds(1))
            }
        }
    }

    /// † Checks on disk that no unmarked message remains before the node leaves.
    nonisolated func finalScan() async {
        // First, because a take-over adds messages to the queue.
        if let obstacle = await seams.passCopiesOn() {
            return inbox.put(.finalScanDone(nil, obstacle: obstacle))
        }
        var messages: [LeavingNode.Message] = []
        do throws(StoreError) {
            try readUnmarked { messages += $0 }
            // A cancelled scan is incomplete.
            guard !Task.isCancelled else { return }
            inbox.put(.finalScanDone(messages, obstacle: nil))
        } catch {
            try? await Task.sleep(for: .seconds(1))
            inbox.put(.finalScanDone(nil, obstacle: "the queue cannot be read: \(error)"))
        }
    }

    private nonisolated func readUnmarked(_ body: ([LeavingNode.Message]) -> Void) throws(StoreError) {
        var portion: [LeavingNode.Message] = []
        try store.scan { envelope in
            guard envelope.offered == nil, envelope.isWaiting else { return true }
            var message = LeavingNode.Message(envelope)
            message.holder = seams.copies?.holder(of: envelope.id)?.node
            portion.append(message)
            if portion.count == Self.portion {
                body(portion)
                portion.removeAll(keepingCapacity: true)
            }
            return !Task.isCancelled
        }
        body(portion)
    }

    func finalScanDone(_ messages: [LeavingNode.Message]?, _ obstacle: String?) {
        guard phase == .finishing, !isWritingLeft else { return }
        self.obstacle = obstacle
        // † A receiver may have been evicted during the scan.
        if messages?.isEmpty == true, isEverythingTaken {
            isWritingLeft = true
            return commit([LeavingNotes.left()], .left)
        }
        // The handover continues with what the scan found, such as new delivery reports.
        handle(.leavingNode(.writeFailed))
        for message in messages ?? [] { handle(.leavingNode(.arrived(message))) }
    }

    // MARK: Marks

    private func mark(_ ids: [QueueID], _ mark: Envelope.Handover, isAgain: Bool) {
        var marking = LeavingWrite.Marking(receiver: mark.node, ids: ids)
        var candidates = ids
        if phase == .staying, seams.copies != nil, takesCopies(mark.node) {
            handle(.leavingNode(.expectClaims(mark)))
        }
        if !isAgain {
            // A pass has no final scan, so a message that cannot be read must stay in the schedule.
            let kept = Set(ids.filter { !seams.hasRight($0) || phase == .staying && read([$0]) == nil })
            let relinquished = dispatcher.relinquish(ids.filter { !kept.contains($0) })
            candidates = relinquished.fit
            marking.busy = relinquished.busy + ids.filter(kept.contains)
            marking.gone = relinquished.gone
        }
        var envelopes: [Envelope] = []
        envelopes.reserveCapacity(candidates.count)
        for id in candidates {
            do throws(StoreError) {
                guard var envelope = try store.envelope(id), envelope.isWaiting else {
                    marking.gone.append(id)
                    continue
                }
                if !isAgain { marking.former.append(envelope) }
                marking.fit.append(id)
                envelope.offered = mark
                envelopes.append(envelope)
            } catch {
                // A damaged message is neither delivered nor handed over. The final scan finds it again.
                obstacle = "\(id) cannot be read: \(error)"
                marking.busy.append(id)
            }
        }
        guard !envelopes.isEmpty else { return marked(marking, isDone: true) }
        commitMarks(envelopes, marking, isAgain: isAgain)
    }

    func marked(_ marking: LeavingWrite.Marking, isDone: Bool) {
        if isDone {
            handle(
                .leavingNode(.marked(marking.receiver, marking.fit, busy: marking.busy, gone: marking.gone)))
        } else {
            // These were never offered, so this node may deliver them whatever mark is on disk.
            for envelope in marking.former { passToDelivery(envelope) }
            handle(.leavingNode(.markFailed(marking.receiver, marking.ids)))
        }
    }

    private func unmark(_ ids: [QueueID]) {
        for id in ids { shortOffers[id] = nil }
        guard var envelopes = read(ids) else { return handle(.leavingNode(.unmarkFailed(ids))) }
        let notes = takeBackNotes(for: envelopes)
        for index in envelopes.indices {
            envelopes[index].offered = nil
            for hold in seams.holds(envelopes[index]) { envelopes[index].add(hold) }
        }
        commit(envelopes.map { .amend($0) } + notes, .unmark(ids, envelopes))
    }

    func unmarked(_ ids: [QueueID], _ envelopes: [Envelope], isDone: Bool) {
        guard isDone else { return handle(.leavingNode(.unmarkFailed(ids))) }
        for envelope in envelopes { passToDelivery(envelope) }
        handle(.leavingNode(.unmarked(ids)))
    }

    private func remove(_ ids: [QueueID]) {
        guard let envelopes = read(ids) else { return handle(.leavingNode(.unmarkFailed(ids))) }
        commit(
            envelopes.map {
                .remove($0.id, chunkCount: $0.chunkCount, recipientCount: $0.recipients.count)
            }, .remove(ids))
    }

    /// The envelopes that exist, or nil if one cannot be read.
    private func read(_ ids: [QueueID]) -> [Envelope]? {
        var envelopes: [Envelope] = []
        for id in ids {
            do throws(StoreError) {
                if let envelope = try store.envelope(id) { envelopes.append(envelope) }
            } catch {
                obstacle = "\(id) cannot be read: \(error)"
                return nil
            }
        }
        return envelopes
    }

    // MARK: Frame content

    /// Adds envelope and content, which the machine does not handle.
    func filled(_ frame: HandoverFrame, for receiver: NodeID) -> HandoverFrame {
        switch frame {
        case .offer(var offer):
            unrecorded[receiver, default: []].insert(offer.id)
            do throws(StoreError) { try fill(&offer, for: receiver) } catch {
                // The receiver answers `damaged`, and the message stays here.
                obstacle = "\(offer.id) cannot be read: \(error)"
                offer.envelope = nil
            }
            return .offer(offer)
        case .piece(var piece):
            // The receiver refuses an empty piece, and the message stays here.
            piece.octets = ((try? store.contentPiece(piece.id, number: piece.number)) ?? nil) ?? []
            return .piece(piece)
        case .open, .probe, .receiptBatch, .opened, .found, .answers, .fetch, .ended, .receiptBatchStored:
            return frame
        }
    }

    private func fill(_ offer: inout HandoverFrame.Offer, for receiver: NodeID) throws(StoreError) {
        guard let envelope = try store.envelope(offer.id) else { return }
        // † A message is sent only if its mark on disk names this receiver.
        guard envelope.offered == Envelope.Handover(receiver, epoch: offer.epoch) else { return }
        if let short = shortOffers.removeValue(forKey: offer.id), short != .sent(offer.session) {
            shortOffers[offer.id] = .sent(offer.session)
            offer.copyDigest = seams.copies?.digest(of: envelope)
            return
        }
        // † Its holder may have taken it over since it was marked.
        guard seams.hasRight(offer.id) else { return }
        if envelope.chunkCount == 0 {
            guard let octets = try store.contentPiece(offer.id, number: 0) else {
                throw .damaged(detail: "its content is missing")
            }
            offer.content = [octets]
        }
        offer.envelope = envelope
        // An unreadable history must not hold the message back.
        offer.history = (try? store.ledger(offer.id))?.map { seams.addOwnName($0.line) } ?? []
    }
}

extension Envelope {
    fileprivate var isWaiting: Bool { recipients.contains { $0.progress.state == .waiting } }
}
