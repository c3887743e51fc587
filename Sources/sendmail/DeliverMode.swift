import Glibc
import LocalSubmission
import MailValues
import SMTPProtocol

/// Submits a message from standard input to the node.
struct DeliverMode {
    /// How long temporary failures are retried: long enough for a restart of the node.
    private static let retryPeriod: Duration = .seconds(10)
    private static let recipientsPerTransaction = 100

    let call: SendmailCall

    func run() -> SendmailExit {
        let content: [UInt8]
        do throws(InputFailure) { content = try readContent() } catch {
            Output.complainAloud("the message was not sent: \(error)")
            return error.exit
        }
        let message: LocalMessage
        do throws(LocalMessage.Problem) {
            message = try LocalMessage(call, content: content, user: .current)
        } catch {
            Output.complainAloud("the message was not sent: \(error.message)")
            return error.cause == .noRecipients ? .usage : .data
        }
        for text in message.leftOut {
            Output.complainAloud("the recipient `\(text)` is not a valid address and gets no copy")
        }
        let exit = send(message)
        return .worst([exit] + message.leftOut.map { _ in .data })
    }

    private struct InputFailure: Error, CustomStringConvertible {
        let description: String
        let exit: SendmailExit
    }

    /// Reads the whole message. A partial message is never sent.
    private func readContent() throws(InputFailure) -> [UInt8] {
        var input = MessageInput(dotEnds: call.dotEnds)
        var buffer = [UInt8](repeating: 0, count: 65_536)
        while !input.isOver {
            let count = read(0, &buffer, buffer.count)
            if count < 0 && (errno == EINTR || errno == EAGAIN) {
                // The caller may have made its pipe non-blocking.
                var entry = pollfd(fd: 0, events: Int16(POLLIN), revents: 0)
                poll(&entry, 1, -1)
                continue
            }
            guard count >= 0 else {
                throw InputFailure(
                    description: "it cannot be read: \(String(cString: strerror(errno)))", exit: .input)
            }
            if count == 0 { input.finish() } else { input.take(buffer[..<count]) }
            guard !input.isTooLong else {
                throw InputFailure(
                    description: "it is longer than \(MessageInput.octetLimit >> 20) MiB", exit: .data)
            }
        }
        return input.content
    }

    // MARK: Sending

    private func send(_ message: LocalMessage) -> SendmailExit {
        let deadline = SystemMoment.now + Self.retryPeriod
        var waiting = message.recipients
        var exits: [SendmailExit] = []
        var pause: Int32 = 250
        while true {  // ends: at the deadline, or when no recipient is left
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

    /// Sends to all recipients in one session, and returns those that should be retried.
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
                    // A retry could deliver the message twice, so the caller decides.
                    Output.complainAloud(
                        "the node did not confirm the message to \(mailbox), but may deliver it: \(detail)")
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
