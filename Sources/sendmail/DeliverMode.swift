import Glibc
import LocalSubmission
import MailValues
import SMTPProtocol

/// A message from standard input to the node.
struct DeliverMode {
    /// A restart of the node takes seconds; who calls waits so long, and then has the message back.
    private static let patience: Duration = .seconds(10)
    private static let recipientsPerTransaction = 100

    let call: SendmailCall

    func run() -> SendmailExit {
        let message: LocalMessage
        do throws(LocalMessage.Problem) {
            guard let content = content() else { return .data }
            message = try LocalMessage(call, content: content, user: .current)
        } catch {
            Output.complainAloud("the message was not sent: \(error.message)")
            return error.cause == .noRecipients ? .usage : .data
        }
        for text in message.leftOut {
            Output.complainAloud("`\(text)` in the header is no address and gets no copy")
        }
        let exit = send(message)
        return .worst([exit] + message.leftOut.map { _ in .data })
    }

    /// Nil: it cannot be taken, and that was said.
    private func content() -> [UInt8]? {
        var input = MessageInput(dotEnds: call.dotEnds)
        var buffer = [UInt8](repeating: 0, count: 65_536)
        while !input.isOver {
            let count = read(0, &buffer, buffer.count)
            if count < 0 && errno == EINTR { continue }
            guard count >= 0 else {
                // Half of a message is none.
                Output.complainAloud(
                    "the message was not sent: it cannot be read: \(String(cString: strerror(errno)))")
                return nil
            }
            if count == 0 { input.finish() } else { input.take(buffer[..<count]) }
            guard !input.isTooLong else {
                Output.complainAloud(
                    "the message was not sent: it is longer than \(MessageInput.octetLimit >> 20) MiB")
                return nil
            }
        }
        return input.content
    }

    // MARK: Sending

    private func send(_ message: LocalMessage) -> SendmailExit {
        let deadline = SystemMoment.now + Self.patience
        var waiting = message.recipients
        var exits: [SendmailExit] = []
        var pause: Int32 = 250
        while true {  // ends: at the deadline, or once nobody waits
            var failure = ""
            waiting = attempt(message, waiting, &exits, &failure)
            guard !waiting.isEmpty else { break }
            guard SystemMoment.now + .milliseconds(Int64(pause)) < deadline else {
                let names = waiting.prefix(3).map(\.description).joined(separator: ", ")
                let more = waiting.count > 3 ? " and \(waiting.count - 3) more" : ""
                Output.complainAloud(
                    "the message to \(names)\(more) was not accepted, try again later: \(failure)")
                exits.append(.temporary)
                break
            }
            poll(nil, 0, pause)
            pause = min(pause * 2, 2_000)
        }
        return .worst(exits)
    }

    /// One session for all; returns those for whom another may help.
    private func attempt(
        _ message: LocalMessage, _ recipients: [Mailbox], _ exits: inout [SendmailExit],
        _ failure: inout String
    ) -> [Mailbox] {
        var session: InsideSession
        do throws(InsideSocket.Failure) {
            session = try InsideSession(try InsideSocket.address())
        } catch {
            failure = error.message
            return recipients
        }
        defer { session.end() }
        if let error = session.open() {
            failure = "\(error). To check the node, run: chappe status"
            return recipients
        }
        let size = min(Self.recipientsPerTransaction, max(1, session.capabilities.recipientMaximum ?? .max))
        var waiting: [Mailbox] = []
        var rest = recipients[...]
        while !rest.isEmpty {
            let group = Array(rest.prefix(size))
            rest = rest.dropFirst(size)
            let outcome = session.send(transaction(message, group), content: message.content)
            for (mailbox, result) in zip(group, outcome.recipients) {
                switch result {
                case .delivered: exits.append(.accepted)
                case .refused(let reply, _) where reply.isPermanent:
                    Output.complainAloud("the message to \(mailbox) was refused: \(reply)")
                    exits.append(SendmailExit(reply))
                case .refused(let reply, _):
                    failure = "\(reply)"
                    waiting.append(mailbox)
                case .lost(let detail, afterDot: false):
                    failure = detail
                    waiting.append(mailbox)
                case .lost(let detail, afterDot: true):
                    // Sent again it may come twice, and that is the caller's to decide.
                    Output.complainAloud(
                        "the node has the message to \(mailbox) and did not say that it keeps it: \(detail)")
                    exits.append(.temporary)
                }
            }
            guard outcome.connectionUsable || rest.isEmpty else { return waiting + rest }
        }
        return waiting
    }

    private func transaction(_ message: LocalMessage, _ recipients: [Mailbox]) -> OutboundTransaction {
        let isASCII = message.sender.mailbox?.isASCII ?? true
        return OutboundTransaction(
            reversePath: message.sender,
            recipients: recipients.map { OutboundTransaction.Recipient(mailbox: $0, notify: call.notify) },
            sizeOctets: message.content.count,
            body: message.content.contains { $0 >= 0x80 } ? .eightBitMIME : nil,
            smtpUTF8: !isASCII || recipients.contains { !$0.isASCII },
            dsnReturn: call.dsnReturn, dsnEnvelopeID: call.envelopeID)
    }
}
