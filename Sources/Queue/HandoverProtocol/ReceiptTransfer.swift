package import MailValues

/// Sends the receipts that a leaving node issued as a receiver to a *keeper*, which answers for it
/// afterwards.
///
/// † Otherwise a node that missed our answer could ask nobody. It would keep its message for ever, or deliver
/// it a second time (`cluster/models/heirs-heir.pml`, variant NO_TESTAMENT).
package struct ReceiptTransfer: Sendable {
    /// All receipts of one subject.
    package struct Group: Sendable, Equatable {
        /// The epoch in which the subject's receiver left. Nil for this node's own receipts.
        package var number: UInt64?
        package var receipts: [Receipt]
    }

    private(set) var isLoaded = false
    private var receiptSets: [(subject: HandoverFrame.Subject, group: Group)] = []
    private var next = 0
    private var part = 0
    private(set) var keeper: NodeID?
    private var asked = Uptime.longAgo
    private var tries = 0
    /// The keeper has ignored several tries.
    var isUnanswered: Bool { tries > 3 }

    package init() {}

    package init(_ receiptSets: [HandoverFrame.Subject: Group]) {
        isLoaded = true
        // † End markers go last. Only after them does a missing receipt mean "not stored".
        self.receiptSets = receiptSets.filter { !$0.value.receipts.isEmpty || $0.key.isEnd }.map { ($0, $1) }
            .sorted {
                if $0.subject.isEnd != $1.subject.isEnd { return $1.subject.isEnd }
                return ($0.subject.leavingNode, $0.subject.receiver) < (
                    $1.subject.leavingNode, $1.subject.receiver
                )
            }
    }

    var isOver: Bool { isLoaded && next == receiptSets.count }

    /// Restarts the transfer for a new keeper, or for one that did not answer and may have lost earlier
    /// batches.
    mutating func choose(_ node: NodeID?) {
        guard node != keeper || isUnanswered else { return }
        keeper = node
        tries = 0
        next = 0
        part = 0
        asked = .longAgo
        skipKeepersOwn()
    }

    /// † A member that left and joined again has its own receipts and does not acknowledge copies of them.
    /// Sending them would block the leave.
    private mutating func skipKeepersOwn() {
        while next < receiptSets.count, receiptSets[next].subject.receiver == keeper { next += 1 }
    }

    /// The batch to send now, unless it was sent recently.
    package mutating func part(
        number: UInt64, now: Uptime, limits: HandoverLimits
    ) -> HandoverFrame.ReceiptBatch? {
        guard isLoaded, next < receiptSets.count, now - asked >= limits.retryInterval else { return nil }
        asked = now
        tries += 1
        let (subject, group) = receiptSets[next]
        let start = part * limits.receiptsPerBatch
        let end = min(start + limits.receiptsPerBatch, group.receipts.count)
        return HandoverFrame.ReceiptBatch(
            subject: subject, number: group.number ?? number, part: UInt32(part),
            isLast: end == group.receipts.count, receipts: Array(group.receipts[start..<end]))
    }

    mutating func acknowledge(
        _ subject: HandoverFrame.Subject, by node: NodeID, number: UInt64, part: UInt32, own: UInt64,
        limits: HandoverLimits
    ) {
        guard node == keeper, next < receiptSets.count, receiptSets[next].subject == subject,
            part == self.part,
            number == receiptSets[next].group.number ?? own
        else { return }
        asked = .longAgo
        tries = 0
        self.part += 1
        if self.part * limits.receiptsPerBatch >= receiptSets[next].group.receipts.count {
            next += 1
            self.part = 0
            skipKeepersOwn()
        }
    }
}

extension LeavingNode {
    /// Sends this node's receipts to a keeper. The last member skips this, since no node remains to ask for
    /// them.
    mutating func transferReceipts(now: Uptime, _ actions: inout [Action]) {
        guard receiptTransfer.isLoaded else { return }
        if let keeper = receiptTransfer.keeper, receivers[keeper]?.status.isReachable != true {
            receiptTransfer.choose(nil)
        }
        if receiptTransfer.keeper == nil || receiptTransfer.isUnanswered {
            receiptTransfer.choose(next(of: reachableMembers, after: receiptTransfer.keeper))
        }
        if receiptTransfer.isOver || isLastMember {
            phase = .finishing
            actions.append(.writeLeft)
        } else if let keeper = receiptTransfer.keeper,
            let part = receiptTransfer.part(number: epoch, now: now, limits: limits)
        {
            actions.append(.send(.receiptBatch(part), to: keeper))
        }
    }
}
