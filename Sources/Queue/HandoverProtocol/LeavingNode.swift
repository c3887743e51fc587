package import MailValues
package import QueueEngine

/// The sending side of a handover: moves every queued message to another node.
///
/// Before a message is offered it gets a *mark* on disk that names the receiver, and this node stops
/// delivering it. † In a leave, only three things release a mark: the receiver's reply, a reply from the keeper
/// of its receipts, or its eviction. A timeout never does (`cluster/models/`). A message that was handed over
/// also stays in this store, so it is on two disks until the leave ends.
///
/// The machine also resolves the marks that remain from a cancelled or interrupted leave, and passes single
/// messages to other members.
package struct LeavingNode: Sendable {
    package enum Phase: Sendable, Equatable {
        /// No leave is running. Marks of an earlier leave are resolved.
        case staying
        case stoppingIntake
        case sending
        /// All offers were accepted. The marks are compared with each receiver's receipts once more.
        case confirming
        /// The receipts that this node issued as a receiver go to another member.
        case transferringReceipts
        /// The shell scans the queue a last time and records that the node has left.
        case finishing
        case left
    }

    package let me: NodeID
    package let limits: HandoverLimits
    package internal(set) var phase: Phase = .staying
    /// Stored on disk. It increases with each leave and at its first use after a start, so that old sessions
    /// and marks are never mistaken for current ones.
    package var epoch: UInt64
    var epochState = EpochState.old
    enum EpochState: Sendable { case old, writing, written }

    package var receivers: [NodeID: ReceiverState] = [:]
    package var queue = HandoverQueue()
    var isQueueRead = false
    /// Messages whose mark is being written, with their sizes.
    var marking: [QueueID: Int] = [:]
    /// Of those, the ones that had no mark before.
    var firstMarks: [QueueID: Message] = [:]
    var marksUnderWay = 0
    /// Free messages whose mark on disk is unknown after a failed write.
    var uncertain: Set<QueueID> = []
    /// Messages that are being unmarked or deleted.
    var unmarking: Set<QueueID> = []
    /// Of those, the ones whose write failed.
    var failedUnmarks: [QueueID] = []
    var failedRemovals: [QueueID] = []
    var receiptTransfer = ReceiptTransfer()
    var pass: Pass?
    package internal(set) var counters = HandoverCounters()

    /// - Parameter epoch: The stored epoch, or 0.
    package init(me: NodeID, epoch: UInt64, limits: HandoverLimits = HandoverLimits()) {
        self.me = me
        self.epoch = epoch
        self.limits = limits
    }

    /// A message of this node's queue.
    package struct Message: Sendable, Equatable {
        package var id: QueueID
        /// The time of its next delivery attempt.
        package var due: Timestamp
        package var octets: Int
        /// The member that has its copy. If that one accepts offers, it gets the message.
        package var holder: NodeID?
        package init(_ id: QueueID, due: Timestamp, octets: Int) {
            self.id = id
            self.due = due
            self.octets = octets
        }
    }

    /// A mark found in the store at the start.
    package struct FoundMark: Sendable, Equatable {
        package var message: Message
        package var mark: Envelope.Handover
        package init(_ message: Message, _ mark: Envelope.Handover) {
            self.message = message
            self.mark = mark
        }
    }

    package enum Event: Sendable, Equatable {
        /// The marks in the store. This must be the first event.
        case found([FoundMark])
        case leave
        /// The operator cancels the leave.
        case stay
        /// No transaction is running, and none can begin.
        case intakeStopped
        /// A batch of the queue's unmarked messages.
        case queue([Message])
        case queueRead
        /// No unmarked message remains: this node has delivered, bounced or deleted them all.
        case queueEmptied
        /// A new message is queued: a delivery report, or one that this node was still receiving from
        /// another.
        case arrived(Message)
        /// Move these messages to one of `passReceivers`. Some or all of them may stay.
        case pass([Message], to: NodeID)
        /// The receiver of the pass with this mark will claim its messages. One of version 0.3.0 does not.
        case expectClaims(Envelope.Handover)
        /// The receiver has stored these messages, and wants to deliver them.
        case claimed([QueueID], Envelope.Handover)
        /// The members have taken over these messages of the pass, and have no copy of the others.
        case located(StrandedPass, takenOver: Set<QueueID>)
        case epochWritten
        /// The marks are on disk, except for messages being delivered (`busy`) or no longer queued (`gone`).
        case marked(NodeID, [QueueID], busy: [QueueID], gone: [QueueID])
        /// The marks may or may not be on the disk.
        case markFailed(NodeID, [QueueID])
        /// `unmark` or `remove` has succeeded.
        case unmarked([QueueID])
        case unmarkFailed([QueueID])
        case member(NodeID, MemberAvailability)
        case frame(HandoverFrame, from: NodeID)
        /// This node's receipts as a receiver. Expected while `needsReceipts` is true.
        case receipts([HandoverFrame.Subject: ReceiptTransfer.Group])
        case leftWritten
        /// `writeEpoch` or `writeLeft` has failed.
        case writeFailed
        case tick
    }

    package enum Action: Sendable, Equatable {
        /// Report "not ready" and refuse new transactions. Send `intakeStopped` after the last one.
        case stopIntake
        case resumeIntake
        /// Stop (true) or resume (false) accepting offers from other nodes.
        case closeToOffers(Bool)
        case readQueue
        case writeEpoch(UInt64)
        /// Stop delivering these messages and mark them on disk. `isAgain`: they have another receiver's
        /// mark.
        case mark([QueueID], Envelope.Handover, isAgain: Bool)
        /// Remove the marks, and deliver the messages from this node again.
        case unmark([QueueID])
        /// Delete the messages, because another node has stored them.
        case remove([QueueID])
        case send(HandoverFrame, to: NodeID)
        /// Tell the operator that this many messages were taken back from an evicted receiver.
        case warnOfDuplicates(Int, receiver: NodeID)
        /// Scan the queue a last time. If nothing is unmarked and `isEverythingTaken` still holds, record the leave.
        case writeLeft
        /// The leave is complete: another node has stored every message.
        case left
    }

    package var needsReceipts: Bool { phase == .transferringReceipts && !receiptTransfer.isLoaded }

    /// Handles one event and appends the resulting actions.
    package mutating func handle(_ event: Event, now: Uptime, _ actions: inout [Action]) {
        switch (event, phase) {
        case (_, .left): return
        case (.found(let marks), _): find(marks)
        case (.leave, .staying): begin(&actions)
        case (.leave, _): break
        case (.stay, _): stay(&actions)
        case (.intakeStopped, .stoppingIntake):
            phase = .sending
            actions.append(.readQueue)
        case (.intakeStopped, _): break
        case (.queue(let messages), .sending): for message in messages { add(message) }
        case (.queueRead, .sending): isQueueRead = true
        case (.queueEmptied, .sending): queue = HandoverQueue()
        case (.queue, _), (.queueRead, _), (.queueEmptied, _): break
        case (.arrived(let message), .sending), (.arrived(let message), .confirming),
            (.arrived(let message), .transferringReceipts):
            add(message)
            phase = .sending
        case (.arrived, _): break
        case (.pass(let messages, let receiver), _): beginPass(messages, to: receiver, now: now)
        case (.expectClaims(let mark), _): receivers[mark.node]?.claimingEpoch = mark.epoch
        case (.claimed(let ids, let mark), _): claimed(ids, mark)
        case (.located(let pass, let takenOver), _): located(pass, takenOver: takenOver, &actions)
        case (.epochWritten, _): epochState = .written
        case (.marked(let receiver, let ids, let busy, let gone), _):
            marked(receiver, ids, busy: busy, gone: gone, now: now)
        case (.markFailed(let receiver, let ids), _): markFailed(receiver, ids, now: now)
        case (.unmarked(let ids), _): unmarked(ids)
        case (.unmarkFailed(let ids), _): unmarkFailed(ids)
        case (.member(let node, let status), _): member(node, is: status, &actions)
        case (.frame(let frame, let node), _): receive(frame, from: node, now: now, &actions)
        case (.receipts(let receiptSets), .transferringReceipts):
            receiptTransfer = ReceiptTransfer(receiptSets)
        case (.receipts, _): break
        case (.leftWritten, .finishing):
            phase = .left
            actions.append(.left)
            return
        case (.leftWritten, _): break
        case (.writeFailed, .finishing): phase = .confirming
        case (.writeFailed, _): if epochState == .writing { epochState = .old }
        case (.tick, _):
            queue.wake(now: now)
            retryFailedWrites(&actions)
        }
        advance(now: now, &actions)
    }

    private mutating func begin(_ actions: inout [Action]) {
        phase = .stoppingIntake
        // Each leave has its own epoch. One that is being written has not been used yet.
        if epochState == .written { epochState = .old }
        pass = nil
        isQueueRead = false
        for receiver in receivers.keys { receivers[receiver]?.awaitedUntil = nil }
        queue = HandoverQueue()
        actions += [.closeToOffers(true), .stopIntake]
    }

    private mutating func stay(_ actions: inout [Action]) {
        guard phase != .staying else { return }
        phase = .staying
        queue = HandoverQueue()
        receiptTransfer = ReceiptTransfer()
        actions += [.closeToOffers(false), .resumeIntake]
    }

    private mutating func add(_ message: Message) {
        guard !isKnown(message.id) else { return }
        queue.add(message)
    }

    func isKnown(_ id: QueueID) -> Bool {
        marking[id] != nil || unmarking.contains(id) || receivers.values.contains { $0.marks[id] != nil }
    }

    private mutating func find(_ marks: [FoundMark]) {
        for found in marks where !isKnown(found.message.id) {
            receivers[found.mark.node, default: ReceiverState()].add(
                found.message, epoch: found.mark.epoch, status: .unknown)
            epoch = max(epoch, found.mark.epoch)
        }
    }

    private mutating func member(_ node: NodeID, is status: MemberAvailability, _ actions: inout [Action]) {
        guard node != me else { return }
        receivers[node, default: ReceiverState()].status = status
        switch status {
        case .alive, .drained: break
        case .silent: receivers[node]?.closeSession()
        case .left: receivers[node]?.closeSession()
        case .evicted:
            // This node still has a copy of each message, but the receiver may have delivered some.
            receivers[node]?.closeSession()
            let count = receivers[node]?.reclaimAll() ?? 0
            counters.possibleDuplicates += count
            if count > 0 { actions.append(.warnOfDuplicates(count, receiver: node)) }
        }
        // Also close the sessions in which it answered for a member that has left.
        if !status.isReachable {
            for receiver in receivers.keys where receivers[receiver]?.link.peer == node {
                receivers[receiver]?.closeSession()
            }
        }
    }
}

/// Counters of the sending side since the start.
package struct HandoverCounters: Sendable, Equatable {
    /// Offers that receivers accepted.
    package var taken = 0
    package var refused = 0
    /// Messages taken back from evicted receivers, which may have delivered them.
    package var possibleDuplicates = 0
    package init() {}
}
