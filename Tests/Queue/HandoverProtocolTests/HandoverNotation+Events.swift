import MailValues
import QueueEngine

@testable import HandoverProtocol

extension HandoverNotation {
    /// The events of one `E:` line. `wait` also moves the clock.
    static func events(_ text: String, now: inout Uptime) throws -> [HandoverMachine.Event] {
        let line = Line(text)
        switch line.form {
        case "wait NUMBER seconds":
            now = now + .seconds(line.number)
            return [.tick]
        case "NODE is alive": return [.member(line.node, .alive)]
        case "NODE is drained": return [.member(line.node, .drained)]
        case "NODE is silent": return [.member(line.node, .silent)]
        case "NODE has left": return [.member(line.node, .left)]
        case "NODE is evicted": return [.member(line.node, .evicted)]
        case "queue holds IDS": return [.leavingNode(.queue(line.messages)), .leavingNode(.queueRead)]
        case "stored NODE SESSION NUMBER":
            return [.receiver(.adopted(line.node, line.session, [OfferAnswer(line.number, .taken)]))]
        default:
            if let event = leavingEvent(line) { return [.leavingNode(event)] }
            if let frame = frame(line) { return [.frame(frame, from: line.node)] }
            throw HandoverScript.Unreadable(text: text)
        }
    }

    private static func leavingEvent(_ line: Line) -> LeavingNode.Event? {
        switch line.form {
        case "leave": .leave
        case "stay": .stay
        case "epoch written": .epochWritten
        case "intake stopped": .intakeStopped
        case "queue emptied": .queueEmptied
        case "left written": .leftWritten
        case "IDS arrives": .arrived(line.messages[0])
        case "marked IDS for NODE": .marked(line.node, line.ids, busy: [], gone: [])
        case "marking IDS for NODE failed": .markFailed(line.node, line.ids)
        case "unmarked IDS", "removed IDS": .unmarked(line.ids)
        case "unmarking IDS failed", "removing IDS failed": .unmarkFailed(line.ids)
        case "start with IDS marked for NODE":
            .found(line.messages.map { LeavingNode.FoundMark($0, Envelope.Handover(line.node, epoch: 1)) })
        default: nil
        }
    }

    private static func frame(_ line: Line) -> HandoverFrame? {
        let subject = HandoverFrame.Subject(leavingNode: me, receiver: line.nodes.last ?? me)
        let theirs = HandoverFrame.Subject(leavingNode: line.node, receiver: me)
        switch line.form {
        case "from NODE opened SESSION", "from NODE opened SESSION about NODE":
            return .opened(subject, line.session, nonce: nonce, isAccepting: true, hasReceipts: true)
        case "from NODE receipts SESSION IDS", "from NODE receipts SESSION IDS about NODE":
            let receipts = line.ids.map { Receipt($0, epoch: 1) }
            return .found(subject, line.session, nonce: nonce, number: 1, [.receipts(receipts)])
        case "from NODE answer SESSION NUMBER OUTCOME":
            return .answers(line.session, nonce: nonce, [OfferAnswer(line.number, line.outcome)])
        case "from NODE ended SESSION": return .ended(line.session, nonce: nonce)
        case "from NODE end of receipts stored": return .receiptBatchStored(.end(of: me), number: 1, part: 0)
        case "from NODE open SESSION": return .open(theirs, line.session, settled: 0)
        case "from NODE offer SESSION NUMBER IDS":
            let envelope = Envelope(
                id: line.ids[0], acceptedAt: Timestamp(seconds: 1), reversePath: .null, recipients: [],
                sizeOctets: 1, origin: Envelope.Origin(listener: "mx"))
            return .offer(
                HandoverFrame.Offer(
                    session: line.session, nonce: nonce, count: line.number, id: envelope.id, epoch: 1,
                    envelope: envelope, content: [[1]]))
        default: return nil
        }
    }

    /// A line split into its values and its form, in which capitals stand for the values.
    private struct Line {
        var form = ""
        var nodes: [NodeID] = []
        var ids: [QueueID] = []
        var session = HandoverSession(epoch: 0, round: 0)
        var number: UInt64 = 0
        var outcome = OfferAnswer.Outcome.taken

        var node: NodeID { nodes.first ?? HandoverNotation.me }
        var messages: [LeavingNode.Message] {
            ids.map { LeavingNode.Message($0, due: Timestamp(seconds: 1), octets: 1) }
        }

        init(_ text: String) {
            let words = text.split(separator: " ").map { read(String($0)) }
            form = words.joined(separator: " ")
        }

        private mutating func read(_ word: String) -> String {
            let numbers = word.split { !$0.isNumber }.compactMap { UInt64($0) }
            if let node = HandoverNotation.nodes[word] {
                nodes.append(node)
                return "NODE"
            } else if let named = OfferAnswer.Outcome.allCases.first(where: { "\($0)" == word }) {
                outcome = named
                return "OUTCOME"
            } else if let value = UInt64(word) {
                number = value
                return "NUMBER"
            } else if word.hasPrefix("m"), !numbers.isEmpty {
                ids = numbers.map { QueueID(high: $0, low: $0) }
                return "IDS"
            } else if numbers.count == 2 {
                session = HandoverSession(epoch: numbers[0], round: UInt32(numbers[1]))
                return "SESSION"
            }
            return word
        }
    }
}
