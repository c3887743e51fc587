package import MailValues

/// Counts of a leaving node's messages, for progress reports.
package struct HandoverSummary: Sendable, Equatable {
    package struct Share: Sendable, Equatable {
        /// Messages marked for this receiver, including those that it has stored.
        package var marked = 0
        /// Messages that the receiver has stored.
        package var taken = 0
        package init() {}
    }

    /// Messages without a mark, as far as the queue has been read.
    package var unmarked = 0
    /// Of those, the ones whose mark is being written.
    package var beingMarked = 0
    package var receivers: [NodeID: Share] = [:]
    package init() {}

    package var taken: Int { receivers.values.reduce(0) { $0 + $1.taken } }
    /// Messages that no receiver has stored yet.
    package var left: Int { unmarked - beingMarked + offered }
    /// Of those, the ones that this node no longer tries to deliver.
    package var offered: Int { beingMarked + receivers.values.reduce(0) { $0 + $1.marked - $1.taken } }
}

extension LeavingNode {
    /// Why a leave makes no progress. The operator may have to act.
    package enum Obstacle: Sendable, Equatable {
        /// These receivers do not answer, and only they can confirm which messages they have stored.
        case silent([NodeID])
        case noMemberReachable
        /// All other members have left or were evicted. The leave ends when the queue is empty.
        case lastMember
        case noSpace
        /// These receivers keep refusing the remaining messages, usually because they have some with the same ids.
        case refusing([NodeID])
    }

    package func obstacle(now: Uptime) -> Obstacle? {
        guard phase == .sending || phase == .confirming || phase == .transferringReceipts else { return nil }
        guard !reachableMembers.isEmpty else {
            return isLastMember && !receivers.isEmpty ? .lastMember : .noMemberReachable
        }
        guard phase != .transferringReceipts else { return nil }
        let isMoreToGive =
            !queue.isEmpty || !marking.isEmpty
            || reachableMembers.contains { receivers[$0]?.isSettled == false }
        if isMoreToGive {
            let eligible = receivers.values.filter { isEligible($0.status) }
            if eligible.allSatisfy({ $0.isPaused(now: now) }) { return .noSpace }
            let refusing = receivers.filter { $1.keepsRefusing(limits, now: now) }.map(\.key).sorted()
            let isStalled = reachableMembers.allSatisfy {
                refusing.contains($0) || receivers[$0]?.isSettled != false
            }
            return isStalled && !refusing.isEmpty ? .refusing(refusing) : nil
        }
        let silent = receivers.filter { $1.status == .silent && !$1.marks.isEmpty }.map(\.key).sorted()
        return silent.isEmpty ? nil : .silent(silent)
    }

    package var summary: HandoverSummary {
        var summary = HandoverSummary()
        summary.unmarked = queue.count + firstMarks.count
        summary.beingMarked = firstMarks.count
        for (receiver, state) in receivers where !state.marks.isEmpty {
            summary.receivers[receiver, default: HandoverSummary.Share()].marked = state.marks.count
            summary.receivers[receiver, default: HandoverSummary.Share()].taken = state.takenCount
        }
        return summary
    }
}
