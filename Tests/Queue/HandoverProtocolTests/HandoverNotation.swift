import HandoverProtocol
import MailValues
import QueueEngine

/// The words of handover scripts.
///
/// Nodes are `A` to `D`, messages `m1,m2`, sessions `EPOCH.ROUND`. Offers are numbered from 0 in each session.
/// Marks and receipts in events have epoch 1, and all nodes use the same nonce.
enum HandoverNotation {
    static let me = LeavingWorld.node(0)
    static let nonce: UInt64 = 9
    static let nodes = ["A": 0, "B": 1, "C": 2, "D": 3].mapValues(LeavingWorld.node)

    static func state(of node: LeavingNode, now: Uptime) -> String {
        switch node.obstacle(now: now) {
        case nil: "\(node.phase)"
        case .silent(let nodes): "\(node.phase), waits for \(nodes.map(name).joined(separator: ","))"
        case .refusing(let nodes): "\(node.phase), refused by \(nodes.map(name).joined(separator: ","))"
        case let obstacle?: "\(node.phase), \(obstacle)"
        }
    }

    static func text(of action: HandoverMachine.Action) -> String {
        switch action {
        case .send(let frame, let node): "to \(name(node)) \(text(frame, to: node))"
        case .leavingNode(.stopIntake): "stop intake"
        case .leavingNode(.resumeIntake): "resume intake"
        case .leavingNode(.readQueue): "read queue"
        case .leavingNode(.writeEpoch(let epoch)): "write epoch \(epoch)"
        case .leavingNode(.mark(let ids, let mark, let isAgain)):
            "\(isAgain ? "re-mark" : "mark") \(list(ids)) for \(name(mark.node))"
        case .leavingNode(.unmark(let ids)): "unmark \(list(ids))"
        case .leavingNode(.remove(let ids)): "remove \(list(ids))"
        case .leavingNode(.warnOfDuplicates(let count, let node)):
            "warn that \(name(node)) may have delivered \(count)"
        case .leavingNode(.writeLeft): "write left"
        case .leavingNode(.left): "left"
        case .receiver(.adopt(let adoption)): "store \(list([adoption.receipt.id])) with receipt"
        case .receiver(.forget(_, let ids)): "delete receipts \(list(ids))"
        case .leavingNode, .receiver: "\(action)"
        }
    }

    private static func text(_ frame: HandoverFrame, to node: NodeID) -> String {
        switch frame {
        case .open(let subject, let session, _):
            "open \(text(session))" + (subject.receiver == node ? "" : " about \(name(subject.receiver))")
        case .opened(_, let session, _, let isAccepting, _):
            "opened \(text(session))\(isAccepting ? "" : " closed")"
        case .probe(_, let session, _, _, _): "compare \(text(session))"
        case .offer(let offer): "offer \(text(offer.session)) \(offer.count) \(list([offer.id]))"
        case .answers(let session, _, let answers):
            "answer \(text(session)) " + answers.map { "\($0.count) \($0.outcome)" }.joined(separator: ", ")
        case .ended(let session, _): "ended \(text(session))"
        case .receiptBatch(let batch):
            batch.receipts.isEmpty ? "end of receipts" : "keep receipts \(list(batch.receipts.map(\.id)))"
        case .piece, .fetch, .found, .receiptBatchStored: "\(frame)"
        }
    }

    private static func text(_ session: HandoverSession) -> String { "\(session.epoch).\(session.round)" }
    private static func name(_ node: NodeID) -> String { nodes.first { $0.value == node }?.key ?? node.hex }
    private static func list(_ ids: [QueueID]) -> String {
        ids.sorted().map { "m\($0.low)" }.joined(separator: ",")
    }
}
