package import MailValues

/// Both sides of the handover in one node, which can leave and can receive mail from others.
package struct HandoverMachine: Sendable {
    private let me: NodeID
    package private(set) var leavingNode: LeavingNode
    package private(set) var receiver: HandoverReceiver

    /// - Parameter epoch: The stored epoch of the last leave.
    /// - Parameter nonce: A random number, new at each start.
    package init(me: NodeID, epoch: UInt64, nonce: UInt64, limits: HandoverLimits = HandoverLimits()) {
        self.me = me
        leavingNode = LeavingNode(me: me, epoch: epoch, limits: limits)
        receiver = HandoverReceiver(me: me, nonce: nonce, limits: limits)
    }

    package enum Event: Sendable, Equatable {
        case leavingNode(LeavingNode.Event)
        case receiver(HandoverReceiver.Event)
        case frame(HandoverFrame, from: NodeID)
        case member(NodeID, MemberAvailability)
        case tick
    }

    package enum Action: Sendable, Equatable {
        case leavingNode(LeavingNode.Action)
        case receiver(HandoverReceiver.Action)
        case send(HandoverFrame, to: NodeID)
    }

    package mutating func handle(_ event: Event, now: Uptime, _ actions: inout [Action]) {
        var leavingActions: [LeavingNode.Action] = []
        var receiverActions: [HandoverReceiver.Action] = []
        switch event {
        case .leavingNode(let event): leavingNode.handle(event, now: now, &leavingActions)
        case .receiver(let event): receiver.handle(event, now: now, &receiverActions)
        case .frame(let frame, let node):
            if frame.isForReceiver {
                receiver.handle(.frame(frame, from: node), now: now, &receiverActions)
            } else {
                leavingNode.handle(.frame(frame, from: node), now: now, &leavingActions)
            }
        case .member(let node, let status):
            leavingNode.handle(.member(node, status), now: now, &leavingActions)
            if status == .left { receiver.handle(.left(node), now: now, &receiverActions) }
        case .tick:
            leavingNode.handle(.tick, now: now, &leavingActions)
            receiver.handle(.tick, now: now, &receiverActions)
        }
        for case .closeToOffers(let isClosed) in leavingActions {
            receiver.handle(.close(isClosed), now: now, &receiverActions)
        }
        if leavingNode.needsReceipts, let receiptSets = receiver.exportReceipts() {
            leavingNode.handle(.receipts(receiptSets), now: now, &leavingActions)
        }
        for action in leavingActions {
            switch action {
            case .send(let frame, let node): send(frame, to: node, now: now, &actions)
            case .closeToOffers: break
            case .stopIntake, .resumeIntake, .readQueue, .writeEpoch, .mark, .unmark, .remove, .writeLeft,
                .warnOfDuplicates,
                .left:
                actions.append(.leavingNode(action))
            }
        }
        for action in receiverActions {
            switch action {
            case .send(let frame, let node): send(frame, to: node, now: now, &actions)
            case .adopt, .writeChunk, .forget, .storeTransfer:
                if let refusal = refusal(of: action) {
                    handle(.receiver(refusal), now: now, &actions)
                } else {
                    actions.append(.receiver(action))
                }
            }
        }
    }

    /// † A deletion that was reported as failed is repeated, although it may have reached the disk. If the message came
    /// back before that, the repetition would delete its only copy.
    private func refusal(of action: HandoverReceiver.Action) -> HandoverReceiver.Event? {
        switch action {
        case .adopt(let adoption) where leavingNode.unmarking.contains(adoption.receipt.id):
            .adopted(adoption.leavingNode, adoption.session, [OfferAnswer(adoption.count, .busy)])
        case .writeChunk(let id, let number, _) where leavingNode.unmarking.contains(id):
            .chunkWritten(id, number: number, isDone: false)
        case .adopt, .writeChunk, .send, .forget, .storeTransfer: nil
        }
    }

    /// If this node keeps the receipts of a member that has left, it may send a request to itself.
    private mutating func send(
        _ frame: HandoverFrame, to node: NodeID, now: Uptime, _ actions: inout [Action]
    ) {
        if node == me {
            handle(.frame(frame, from: me), now: now, &actions)
        } else {
            actions.append(.send(frame, to: node))
        }
    }
}

extension HandoverFrame {
    /// Whether the receiving side handles this frame, rather than the leaving side.
    var isForReceiver: Bool {
        switch self {
        case .open, .probe, .offer, .piece, .receiptBatch: true
        case .opened, .found, .answers, .fetch, .ended, .receiptBatchStored: false
        }
    }
}
