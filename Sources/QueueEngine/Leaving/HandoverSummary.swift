package import MailValues

/// Where the messages of a leaving node are, for who looks at it.
package struct HandoverSummary: Sendable, Equatable {
    package struct Share: Sendable, Equatable {
        /// Messages that bear the heir's mark, the taken ones among them.
        package var marked = 0
        /// Messages that it has on its disk.
        package var taken = 0
        package init() {}
    }

    /// Messages that bear no mark yet, as far as they were read.
    package var unmarked = 0
    /// Of those, the ones whose first mark is on its way to the disk.
    package var beingMarked = 0
    package var receivers: [NodeID: Share] = [:]
    package init() {}

    package var taken: Int { receivers.values.reduce(0) { $0 + $1.taken } }
    /// Messages that are not taken yet.
    package var left: Int { unmarked - beingMarked + offered }
    /// Of those, the ones that this node attempts no more.
    package var offered: Int { beingMarked + receivers.values.reduce(0) { $0 + $1.marked - $1.taken } }
}

extension LeavingNode {
    /// What keeps a leaving from going on: somebody must do something, or it waits for ever.
    package enum Obstacle: Sendable, Equatable {
        /// Nothing else is left to do, and these took messages, or may have: only they can say.
        case silent([NodeID])
        case noMemberReachable
        case noSpace
    }

    package func obstacle(now: Uptime) -> Obstacle? {
        guard phase == .sending || phase == .confirming else { return nil }
        guard !reachableMembers.isEmpty else { return .noMemberReachable }
        let isMoreToGive =
            !queue.isEmpty || !marking.isEmpty
            || reachableMembers.contains { receivers[$0]?.isSettled == false }
        if isMoreToGive {
            let eligible = receivers.values.filter { isEligible($0.status) }
            return eligible.allSatisfy { $0.isPaused(now: now) } ? .noSpace : nil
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
