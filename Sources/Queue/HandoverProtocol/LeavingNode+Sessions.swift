package import MailValues

extension LeavingNode {
    // MARK: Replies from receivers

    package mutating func receive(
        _ frame: HandoverFrame, from node: NodeID, now: Uptime, _ actions: inout [Action]
    ) {
        switch frame {
        case .opened(let subject, let session, let nonce, let isAccepting, let hasReceipts):
            guard subject.leavingNode == me else { return }
            opened(
                subject.receiver, by: node, session, nonce: nonce, isAccepting: isAccepting,
                hasReceipts: hasReceipts, now: now)
        case .found(let subject, let session, let nonce, let number, let answers):
            guard subject.leavingNode == me else { return }
            found(subject.receiver, session, nonce: nonce, number: number, answers, now: now)
        case .answers(let session, let nonce, let answers):
            answered(node, session, nonce: nonce, answers, now: now)
        case .fetch(let session, let nonce, let count, let piece):
            fetch(node, session, nonce: nonce, count: count, piece: piece, now: now, &actions)
        case .ended(let session, let nonce): ended(node, session, nonce: nonce)
        case .receiptBatchStored(let subject, let number, let part):
            receiptTransfer.acknowledge(
                subject, by: node, number: number, part: part, own: epoch, limits: limits)
        case .open, .probe, .offer, .piece, .receiptBatch: break
        }
    }

    private mutating func opened(
        _ receiver: NodeID, by node: NodeID, _ session: HandoverSession, nonce: UInt64, isAccepting: Bool,
        hasReceipts: Bool, now: Uptime
    ) {
        guard case .opening(session, node, _) = receivers[receiver]?.link, let state = receivers[receiver]
        else { return }
        // The next member is asked after `retryInterval`.
        guard hasReceipts else { return }
        receivers[receiver]?.isAccepting = isAccepting && node == receiver
        let isSure = state.takenCount + state.unknownCount == 0
        if isSure {
            receivers[receiver]?.isConfirmed = state.marks.isEmpty
            receivers[receiver]?.link = .open(
                ReceiverState.Link.Open(session: session, peer: node, nonce: nonce, lastReply: now))
        } else {
            receivers[receiver]?.link = .comparing(
                session, peer: node, nonce: nonce, ReceiptComparison(state.receipts), asked: .longAgo)
        }
    }

    private mutating func found(
        _ receiver: NodeID, _ session: HandoverSession, nonce: UInt64, number: UInt32,
        _ answers: [RangeAnswer],
        now: Uptime
    ) {
        guard
            case .comparing(session, let peer, nonce, var comparison, _) = receivers[receiver]?.link,
            comparison.take(answers, to: number, limits: limits)
        else { return }
        guard comparison.isOver else {
            receivers[receiver]?.link = .comparing(
                session, peer: peer, nonce: nonce, comparison, asked: .longAgo)
            return
        }
        let missing = Set(comparison.missing.map(\.id))
        var coversAll = true
        for (id, mark) in receivers[receiver]?.marks ?? [:] {
            switch mark.status {
            case .unknown, .taken, .offered, .free:
                // † A mark written after the comparison began is not in `missing`, but was never offered.
                guard comparison.covers(Receipt(id, epoch: mark.epoch)) else {
                    coversAll = false
                    continue
                }
                receivers[receiver]?.set(id, missing.contains(id) ? .free : .taken)
            case .moving, .removing: break
            }
        }
        receivers[receiver]?.isConfirmed = missing.isEmpty && coversAll
        receivers[receiver]?.link = .open(
            ReceiverState.Link.Open(session: session, peer: peer, nonce: nonce, lastReply: now))
    }

    /// The receiver has restarted. It may have stored unanswered offers before that.
    private mutating func ended(_ node: NodeID, _ session: HandoverSession, nonce: UInt64) {
        for receiver in receivers.keys {
            switch receivers[receiver]?.link {
            case .comparing(session, node, nonce, _, _): receivers[receiver]?.closeSession()
            case .open(let open) where open.session == session && open.peer == node && open.nonce == nonce:
                receivers[receiver]?.closeSession()
            case .closed, .opening, .comparing, .open, nil: break
            }
        }
    }

    private mutating func answered(
        _ receiver: NodeID, _ session: HandoverSession, nonce: UInt64, _ answers: [OfferAnswer], now: Uptime
    ) {
        guard case .open(var open) = receivers[receiver]?.link, open.session == session, open.nonce == nonce
        else { return }
        open.lastReply = now
        for answer in answers {
            guard let id = receivers[receiver]?.outstanding[answer.count] else { continue }
            switch answer.outcome {
            case .taken:
                receivers[receiver]?.set(id, .taken)
                receivers[receiver]?.refusals = nil
                counters.taken += 1
                continue
            case .missed: receivers[receiver]?.free(id)
            case .full:
                receivers[receiver]?.free(id)
                open.pausedUntil = now + limits.delayWhenFull
            case .closed:
                receivers[receiver]?.free(id)
                receivers[receiver]?.isAccepting = false
            case .busy, .damaged:
                let delay = answer.outcome == .busy ? limits.delayWhenBusy : limits.delayWhenFull
                receivers[receiver]?.postpone(id, until: now + delay)
                receivers[receiver]?.refused(limits, now: now)
            }
            counters.refused += 1
            receivers[receiver]?.passAfter = now + limits.retryInterval
        }
        receivers[receiver]?.link = .open(open)
    }

    private mutating func fetch(
        _ receiver: NodeID, _ session: HandoverSession, nonce: UInt64, count: UInt64, piece: UInt32,
        now: Uptime,
        _ actions: inout [Action]
    ) {
        guard case .open(var open) = receivers[receiver]?.link, open.session == session, open.nonce == nonce,
            let id = receivers[receiver]?.outstanding[count]
        else { return }
        open.lastReply = now
        receivers[receiver]?.link = .open(open)
        actions.append(
            .send(
                .piece(
                    HandoverFrame.Piece(session: session, nonce: nonce, count: count, id: id, number: piece)),
                to: receiver))
    }

    // MARK: Requests to receivers

    /// Opens the sessions that are needed, and repeats unanswered requests.
    mutating func keepSessions(now: Uptime, _ actions: inout [Action]) {
        guard epochState == .written else { return }
        for receiver in receivers.keys.sorted() {
            guard let state = receivers[receiver] else { continue }
            switch state.link {
            case .closed:
                guard wantsSession(state) || pass?.receiver == receiver,
                    let peer = peer(for: receiver, after: nil)
                else { continue }
                open(receiver, peer: peer, now: now, &actions)
            case .opening(let session, let peer, let asked):
                guard now - asked >= limits.retryInterval else { continue }
                let next = self.peer(for: receiver, after: peer) ?? peer
                if next == peer {
                    askToOpen(receiver, session, peer: peer, now: now, &actions)
                } else {
                    open(receiver, peer: next, now: now, &actions)
                }
            case .comparing(let session, let peer, let nonce, var comparison, let asked):
                guard now - asked >= limits.retryInterval else { continue }
                let ranges = comparison.question(limits: limits)
                receivers[receiver]?.link = .comparing(
                    session, peer: peer, nonce: nonce, comparison, asked: now)
                actions.append(
                    .send(
                        .probe(
                            subject(receiver), session, nonce: nonce, number: comparison.number, ranges),
                        to: peer))
            case .open(let open):
                guard isOver(open, state, now: now), let peer = peer(for: receiver, after: nil) else {
                    continue
                }
                receivers[receiver]?.closeSession()
                self.open(receiver, peer: peer, now: now, &actions)
            }
        }
    }

    private func subject(_ receiver: NodeID) -> HandoverFrame.Subject {
        HandoverFrame.Subject(leavingNode: me, receiver: receiver)
    }

    private func wantsSession(_ state: ReceiverState) -> Bool {
        switch phase {
        case .staying, .stoppingIntake: !state.marks.isEmpty
        case .sending: state.status.isReachable || state.unknownCount > 0
        case .confirming: !state.marks.isEmpty && !state.isConfirmed
        case .transferringReceipts, .finishing, .left: false
        }
    }

    /// Whether a new session is needed: answers are overdue, the final comparison is due, or a receiver that
    /// refused offers should be asked again.
    private func isOver(_ open: ReceiverState.Link.Open, _ state: ReceiverState, now: Uptime) -> Bool {
        guard state.outstanding.isEmpty else { return now - open.lastReply >= limits.answerTimeout }
        switch phase {
        case .confirming: return !state.marks.isEmpty && !state.isConfirmed
        case .sending: return !state.isAccepting && now - open.lastReply >= limits.answerTimeout
        case .staying, .stoppingIntake, .transferringReceipts, .finishing, .left: return false
        }
    }

    /// The member to ask about a receiver's receipts. If the receiver has left, the others are tried in turn.
    ///
    /// † No other member answers for a silent receiver, which may still store a message
    /// (`cluster/models/heirs-heir.pml`, variant ASKED_TOO_SOON).
    private func peer(for receiver: NodeID, after last: NodeID?) -> NodeID? {
        switch receivers[receiver]?.status {
        case .alive, .drained: return receiver
        case .left:
            // This node itself may be the keeper.
            return next(of: reachableMembers + [me], after: last)
        case .silent, .evicted, nil: return nil
        }
    }

    var isLastMember: Bool { receivers.values.allSatisfy(\.status.isGone) }

    var reachableMembers: [NodeID] { receivers.keys.filter { receivers[$0]?.status.isReachable == true } }

    /// Whether a member may get more messages. A drained one may only if no member is alive.
    func isEligible(_ status: MemberAvailability) -> Bool {
        status == .alive || (status == .drained && !receivers.values.contains { $0.status == .alive })
    }

    /// Round robin in the order of ids.
    package func next(of nodes: [NodeID], after last: NodeID?) -> NodeID? {
        let nodes = nodes.sorted()
        guard let last else { return nodes.first }
        return nodes.first { $0 > last } ?? nodes.first
    }

    private mutating func open(_ receiver: NodeID, peer: NodeID, now: Uptime, _ actions: inout [Action]) {
        guard let round = receivers[receiver]?.round else { return }
        receivers[receiver]?.round = round + 1
        askToOpen(receiver, HandoverSession(epoch: epoch, round: round + 1), peer: peer, now: now, &actions)
    }

    private mutating func askToOpen(
        _ receiver: NodeID, _ session: HandoverSession, peer: NodeID, now: Uptime, _ actions: inout [Action]
    ) {
        receivers[receiver]?.link = .opening(session, peer: peer, asked: now)
        // New marks get the current epoch, so receipts older than the oldest mark are no longer needed.
        let oldest = min(receivers[receiver]?.oldestEpoch ?? epoch, epoch)
        actions.append(.send(.open(subject(receiver), session, settled: oldest - 1), to: peer))
    }
}

extension Uptime {
    /// Earlier than any real time: a request with this time stamp is due at once.
    static let longAgo = Uptime(milliseconds: .min / 2)
}
