import Delivery
import HandoverProtocol
import MailValues
import QueueEngine
import Telemetry

extension LeavingShell {
    /// Total size of the messages in one commit.
    private static let commitOctets = 2 << 20
    /// Notes that are removed in one commit.
    private static let forgottenAtOnce = 4_096

    func perform(_ action: HandoverReceiver.Action) {
        switch action {
        case .adopt(let adoption): gather(adoption)
        case .writeChunk(let id, let number, let octets): writeChunk(id, number, octets)
        case .forget(let subject, let ids):
            for start in stride(from: 0, to: ids.count, by: Self.forgottenAtOnce) {
                let part = ids[start..<min(start + Self.forgottenAtOnce, ids.count)]
                // A failure is harmless: the receipts are loaded and deleted again after a restart.
                commit(part.map { LeavingNotes.forget($0, subject) }, .forgotten)
            }
        case .storeTransfer(let subject, let number, let receipts): keep(subject, number, receipts)
        case .send: preconditionFailure("HandoverMachine handles this action")
        }
    }

    // MARK: Taking over

    private func gather(_ adoption: HandoverReceiver.Adoption) {
        let id = adoption.receipt.id
        // † Never overwrite a local record. It may be marked for another node.
        guard !adopting.contains(id), hasNoRecord(id) else { return answer(adoption, .busy) }
        guard store.intakeRefusal == nil else { return answer(adoption, .full) }
        var adoption = adoption
        for hold in seams.holds(adoption.envelope) { adoption.envelope.add(hold) }
        if dispatcher.isStaying(adoption.leavingNode), adoption.envelope.moveCount < .max {
            adoption.envelope.moveCount += 1
        }
        adopting.insert(id)
        adoptionOctets += adoption.envelope.sizeOctets
        adoptions.append(adoption)
        if adoptionOctets >= Self.commitOctets { adoptGathered() }
    }

    /// Writes the gathered messages, with one commit for each leaving node.
    func adoptGathered() {
        for (owner, adoptions) in Dictionary(grouping: exchange(&adoptions, with: []), by: \.leavingNode) {
            let changes = changes(for: adoptions)
            if seams.copies == nil {
                commit(changes, .adoptions(adoptions))
            } else {
                adoptionCommits.continuation.yield(
                    AdoptionCommit(owner: owner, adoptions: adoptions, changes: changes))
            }
        }
        adoptionOctets = 0
    }

    /// The messages, their receipts and their ledger lines.
    private func changes(for adoptions: [HandoverReceiver.Adoption]) -> [QueueChange] {
        let now = seams.wallTime()
        var changes: [QueueChange] = []
        changes.reserveCapacity(adoptions.count * 3)
        for adoption in adoptions {
            let subject = HandoverFrame.Subject(leavingNode: adoption.leavingNode, receiver: me)
            changes.append(.accept(NewMessage(envelope: adoption.envelope, content: adoption.content)))
            changes.append(LeavingNotes.receipt(adoption.receipt, subject))
            for line in adoption.history + [line(adoption, now: now)] {
                changes.append(.ledger(LedgerLine(id: adoption.receipt.id, at: now, line: line)))
            }
        }
        return changes
    }

    private func line(_ adoption: HandoverReceiver.Adoption, now: Timestamp) -> [UInt8] {
        var event = Event(.handover, at: now, message: adoption.receipt.id)
        event.add("node", .text(adoption.leavingNode.description))
        event.add("from", .text(adoption.envelope.reversePath.description))
        return event.encoded()
    }

    func adopted(_ adoptions: [HandoverReceiver.Adoption], isDone: Bool) {
        guard isDone else {
            uncertain += adoptions.map {
                var rest = $0
                rest.content = []
                return rest
            }
            return
        }
        for adoption in adoptions {
            seams.writeEvent(line(adoption, now: seams.wallTime()))
            schedule(adoption.envelope, content: adoption.content)
        }
        var answers: [SessionKey: [OfferAnswer]] = [:]
        for adoption in adoptions {
            adopting.remove(adoption.receipt.id)
            answers[SessionKey(leavingNode: adoption.leavingNode, session: adoption.session), default: []]
                .append(
                    OfferAnswer(adoption.count, .taken))
        }
        for (handover, answers) in answers {
            handle(.receiver(.adopted(handover.leavingNode, handover.session, answers)))
        }
    }

    private struct SessionKey: Hashable {
        var leavingNode: NodeID
        var session: HandoverSession
    }

    /// For an adopted message, and for an own one that is no longer offered.
    func passToDelivery(_ envelope: Envelope, content: [[UInt8]] = []) {
        dispatcher.arrived(envelope, content: content)
        seams.scheduled(envelope)
    }

    /// Schedules an adopted message, before the leaving node gets the answer.
    private func schedule(_ envelope: Envelope, content: [[UInt8]]) {
        passToDelivery(envelope, content: content)
        guard phase != .staying else { return }
        handle(.leavingNode(.arrived(LeavingNode.Message(envelope))))
    }

    /// † A failed write may still have reached the disk. The answer waits until the store can tell.
    func resolveUncertainWrites() {
        guard !uncertain.isEmpty, store.isCertain else { return }
        let asked = uncertain
        uncertain = []
        for adoption in asked {
            let id = adoption.receipt.id
            let subject = HandoverFrame.Subject(leavingNode: adoption.leavingNode, receiver: me)
            do throws(StoreError) {
                let isTaken = try LeavingNotes.receipt(id, subject, in: store) == adoption.receipt.epoch
                if isTaken, let envelope = try store.envelope(id) {
                    seams.writeEvent(line(adoption, now: seams.wallTime()))
                    seams.copies?.claimLater([adoption.receipt], from: adoption.leavingNode)
                    schedule(envelope, content: [])
                }
                adopting.remove(id)
                answer(adoption, isTaken ? .taken : .full)
            } catch {
                uncertain.append(adoption)
            }
        }
    }

    private func answer(_ adoption: HandoverReceiver.Adoption, _ outcome: OfferAnswer.Outcome) {
        handle(
            .receiver(
                .adopted(adoption.leavingNode, adoption.session, [OfferAnswer(adoption.count, outcome)])))
    }

    /// Also false if the store cannot be read.
    private func hasNoRecord(_ id: QueueID) -> Bool {
        do throws(StoreError) { return try store.envelope(id) == nil } catch { return false }
    }

    // MARK: Large messages

    private func writeChunk(_ id: QueueID, _ number: UInt32, _ octets: [UInt8]) {
        guard !octets.isEmpty, store.intakeRefusal == nil, !adopting.contains(id), hasNoRecord(id) else {
            return handle(.receiver(.chunkWritten(id, number: number, isDone: false)))
        }
        // A chunk is written once. A second copy under the same key would reappear when the first is deleted.
        if uncertainChunks.contains(id), (try? store.contentPiece(id, number: number)) == octets {
            return handle(.receiver(.chunkWritten(id, number: number, isDone: true)))
        }
        store.writeChunk(id, number: number, octets: [octets], lane: inbox) { [inbox] in
            inbox.put(.written(.chunk(id, number: number), $0))
        }
    }

    func chunkWritten(_ id: QueueID, _ number: UInt32, isDone: Bool) {
        if !isDone { uncertainChunks.insert(id) }
        handle(.receiver(.chunkWritten(id, number: number, isDone: isDone)))
    }

    // MARK: Transferred receipts

    /// Replaces all receipts of a subject in one write.
    private func keep(_ subject: HandoverFrame.Subject, _ number: UInt64, _ receipts: [Receipt]) {
        var changes = [LeavingNotes.transfer(subject, number: number)]
        do throws(StoreError) {
            let new = Set(receipts.map(\.id))
            for id in try LeavingNotes.receipts(subject, in: store) where !new.contains(id) {
                changes.append(LeavingNotes.forget(id, subject))
            }
        } catch {
            return handle(.receiver(.transferStored(subject, number: number, isDone: false)))
        }
        changes += receipts.map { LeavingNotes.receipt($0, subject) }
        commit(changes, .receiptBatch(subject, number: number))
    }
}
