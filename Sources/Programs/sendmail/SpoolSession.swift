import Glibc
import LocalMail
import LocalSubmission
import MailValues
import SMTPProtocol

/// `-bs` while the node does not answer: serves the SMTP session itself, and leaves each message in the spool.
struct SpoolSession {
    private let failure: String
    private var machine: ServerSession
    private var actions: [ServerAction] = []
    private var submission = Submission(sender: nil, recipients: [], content: [])

    init(because failure: String) {
        self.failure = failure
        var options = SessionOptions(hostname: Domain("localhost"))
        options.takesBareNames = true
        let loopback = IPAddress.v4(0x7F00_0001)
        machine = ServerSession(
            settings: SessionSettings(options),
            facts: ConnectionFacts(session: 0, client: loopback, clientPort: 0, local: loopback, localPort: 0)
        )
    }

    mutating func run() -> SendmailExit {
        var input = CommandInput()
        var buffer = [UInt8](repeating: 0, count: 65_536)
        machine.handle(.connected, now: SystemMoment.now, into: &actions)
        while perform() {  // ends: with the session or the input, or at the idle timeout
            guard !machine.isClosed else { return .accepted }
            guard InsideSocket.wait(0, for: POLLIN, until: SystemMoment.now + ConverseMode.silence) else {
                break
            }
            let count = read(0, &buffer, buffer.count)
            if count < 0 && (errno == EAGAIN || errno == EINTR) { continue }
            guard count > 0 else { return machine.isInTransaction || count < 0 ? .temporary : .accepted }
            input.converted(buffer[..<count]).withUnsafeBytes {
                machine.receive($0, now: SystemMoment.now, into: &actions)
            }
        }
        return .temporary
    }

    /// Returns false if standard output is closed.
    private mutating func perform() -> Bool {
        while !actions.isEmpty {
            switch actions.removeFirst() {
            case .send(let reply):
                var octets: [UInt8] = []
                reply.append(to: &octets)
                guard ConverseMode.write(octets, to: 1) else { return false }
            case .ask(let ticket, let question):
                let answer = answer(question)
                machine.handle(.answered(ticket, answer), now: SystemMoment.now, into: &actions)
            case .beginMessage: submission.content = []
            case .content(let octets): submission.content += octets
            case .sendChallenge, .refused, .abortTransaction, .withdraw, .startTLS, .close: break
            }
        }
        return true
    }

    private mutating func answer(_ question: Question) -> Answer {
        switch question {
        case .connection, .hello: break
        case .xclient, .authenticate: return .refuse(Reply(502, EnhancedStatus(5, 5, 1), "Not implemented"))
        case .mail(let command):
            submission = Submission(
                sender: command.reversePath, recipients: [], dsnReturn: command.dsnReturn,
                envelopeID: command.dsnEnvelopeID, content: [])
        case .recipient(let command):
            submission.recipients.append(
                Submission.Recipient(
                    mailbox: command.mailbox, notify: command.notify,
                    originalRecipient: command.originalRecipient))
        case .endOfMessage:
            guard let problem = Spool.current.leave(submission, because: failure) else {
                return .reply(Reply(250, EnhancedStatus(2, 0, 0), "Ok: spooled"))
            }
            Output.complainAloud("the message was not accepted: \(failure); \(problem)")
            return .refuse(Reply(451, EnhancedStatus(4, 3, 0), "Spool not available, try again later"))
        }
        return .accept
    }
}
