package import MailValues
import QueueEngine

/// Moves single messages of a node that stays to the member that may deliver them.
///
/// A *pass* is one batch for one receiver, with the marks and receipts of a leave. As after a cancelled leave, the node
/// then deletes what the receiver has stored, and unmarks the rest.
extension LeavingNode {
    enum Pass: Sendable {
        /// Nothing is marked before the receiver has answered, so the mail is not bound to a member that is down.
        case opening(NodeID, [Message], until: Uptime)
        case marking(NodeID)

        var receiver: NodeID {
            switch self {
            case .opening(let receiver, _, _), .marking(let receiver): receiver
            }
        }
    }

    /// The members that a pass may go to now. Each has one pass at a time.
    package func passReceivers(now: Uptime) -> Set<NodeID> {
        guard phase == .staying, pass == nil, epochState != .writing, marksUnderWay == 0 else { return [] }
        return Set(receivers.filter { $1.status == .alive && $1.passAfter <= now && $1.marks.isEmpty }.keys)
    }

    mutating func beginPass(_ messages: [Message], to receiver: NodeID, now: Uptime) {
        guard passReceivers(now: now).contains(receiver) else { return }
        pass = .opening(receiver, messages, until: now + limits.retryInterval)
        // † A message can come back and be passed again. The receipt of the first pass must not count for the second.
        epochState = .old
    }

    mutating func advancePass(now: Uptime, _ actions: inout [Action]) {
        switch pass {
        case .opening(let receiver, let messages, let until):
            if epochState == .written, isAccepting(receiver, now: now) {
                var queue = HandoverQueue()
                for message in messages where !isKnown(message.id) { queue.add(message) }
                mark(queue.take(limits.windowMessages, octets: limits.windowOctets), for: receiver, &actions)
                pass = .marking(receiver)
            } else if now >= until || receivers[receiver]?.isPaused(now: now) == true {
                receivers[receiver]?.passAfter = now + limits.retryInterval
                pass = nil
            }
        case .marking(let receiver) where marksUnderWay == 0:
            offer(to: receiver, now: now, &actions)
            pass = nil
        case .marking, nil: break
        }
    }
}
