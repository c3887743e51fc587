package import MailValues
package import QueueEngine

/// Ends a pass whose receiver has died (`cluster/models/moving.pml`).
///
/// A receiver *claims* each message before it delivers it. So this node can *take back* what is not claimed, unless a
/// holder has taken it over from the receiver.
extension LeavingNode {
    /// The unanswered messages of a pass whose receiver is silent or evicted.
    package struct StrandedPass: Sendable, Equatable {
        package var mark: Envelope.Handover
        package var ids: [QueueID]

        package init(_ mark: Envelope.Handover, ids: [QueueID]) { (self.mark, self.ids) = (mark, ids) }
    }

    package var strandedPasses: [StrandedPass] {
        receivers.compactMap { receiver, state in
            guard let epoch = state.claimingEpoch, state.status == .silent || state.status == .evicted
            else { return nil }
            let ids = state.marks.filter { $1.epoch == epoch && $1.status == .unknown }.keys.sorted()
            return ids.isEmpty ? nil : StrandedPass(.init(receiver, epoch: epoch), ids: ids)
        }
    }

    /// Whether a mark of these messages is being removed. Only the disk can answer a claim, and only after that write.
    package func isUnmarking(anyOf ids: [QueueID], for receiver: NodeID) -> Bool {
        ids.contains { receivers[receiver]?.marks[$0]?.status == .moving }
    }

    mutating func claimed(_ ids: [QueueID], _ mark: Envelope.Handover) {
        for id in unanswered(ids, mark) {
            receivers[mark.node]?.set(id, .taken)
            counters.taken += 1
        }
    }

    mutating func located(_ pass: StrandedPass, takenOver: Set<QueueID>, _ actions: inout [Action]) {
        let ids = unanswered(pass.ids, pass.mark)
        let (gone, back) = (ids.filter(takenOver.contains), ids.filter { !takenOver.contains($0) })
        for id in gone { receivers[pass.mark.node]?.set(id, .removing) }
        for id in back { receivers[pass.mark.node]?.set(id, .moving) }
        unmarking.formUnion(ids)
        if !gone.isEmpty { actions.append(.remove(gone)) }
        if !back.isEmpty { actions.append(.unmark(back)) }
    }

    private func unanswered(_ ids: [QueueID], _ mark: Envelope.Handover) -> [QueueID] {
        guard let state = receivers[mark.node], state.claimingEpoch == mark.epoch else { return [] }
        return ids.filter { id in
            switch state.marks[id]?.status {
            case .unknown, .offered: state.marks[id]?.epoch == mark.epoch
            case .free, .taken, .moving, .removing, nil: false
            }
        }
    }
}
