import Glibc
import LocalMail
import LocalSubmission
import MailValues
import SMTPProtocol

/// Submits a message from standard input to the node, or leaves it in the spool.
struct DeliverMode {
    /// How long temporary failures are retried if the spool cannot be written: long enough for a restart of the node.
    private static let retryPeriod: Duration = .seconds(10)

    let call: SendmailCall

    func run() -> SendmailExit {
        let content: [UInt8]
        do throws(InputFailure) { content = try readContent() } catch {
            Output.complainAloud("the message was not sent: \(error)")
            return error.exit
        }
        let message: LocalMessage
        do throws(LocalMessage.Problem) {
            message = try LocalMessage(call, content: content, user: LocalUser(id: getuid()))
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
        // Without -f, the node finds the sender from the owner of the spool file.
        var submission = Submission(
            sender: call.sender == nil ? nil : message.sender,
            recipients: message.recipients.map { Submission.Recipient(mailbox: $0, notify: call.notify) },
            dsnReturn: call.dsnReturn, envelopeID: call.envelopeID, content: message.content)
        let deadline = SystemMoment.now + Self.retryPeriod
        var exits: [SendmailExit] = []
        var pause: Int32 = 250
        while true {  // ends: at the deadline, or when no recipient is left
            let attempt = attempt(submission, from: message.sender)
            for (recipient, reply) in attempt.refused {
                Output.complainAloud("the message to \(recipient.mailbox) was refused: \(reply)")
                exits.append(SendmailExit(reply))
            }
            submission.recipients = attempt.waiting
            guard !attempt.waiting.isEmpty,
                let problem = Spool.current.leave(submission, because: attempt.failure)
            else { return .worst(exits) }
            guard SystemMoment.now + .milliseconds(Int64(pause)) < deadline else {
                let names = attempt.waiting.prefix(3).map(\.mailbox.description).joined(separator: ", ")
                let more = attempt.waiting.count > 3 ? " and \(attempt.waiting.count - 3) more" : ""
                Output.complainAloud(
                    "the message to \(names)\(more) was not accepted, try again later: \(attempt.failure); \(problem)"
                )
                return .temporary
            }
            poll(nil, 0, pause)
            pause = min(pause * 2, 2_000)
        }
    }

    private func attempt(_ submission: Submission, from sender: ReversePath) -> SubmissionAttempt {
        do { return SubmissionAttempt(submission, from: sender, to: try InsideSocket.address()) } catch {
            return SubmissionAttempt(submission, failure: error.message)
        }
    }
}
