import Injection
import MailValues
import SMTPProtocol

/// Asks intake the same questions as an SMTP session, so that all its rules apply. One task uses it at a time.
final class Submitter: AnswerTaker, @unchecked Sendable {
    // @unchecked: the variables and the receiver are used only on `lane`.

    let lane: any Lane
    private let limits: SessionLimits
    private let makeReceiver: @Sendable () -> any MailReceiver
    private lazy var receiver = makeReceiver()
    private var ticket: Ticket = 0
    private var waitingForAnswer: CheckedContinuation<Answer, Never>?
    private var waitingForRoom: CheckedContinuation<Void, Never>?

    init(lane: any Lane, limits: SessionLimits, receiver: @escaping @Sendable () -> any MailReceiver) {
        self.lane = lane
        self.limits = limits
        makeReceiver = receiver
    }

    /// Returns the refusal, if any.
    func connect() async -> Reply? { await ask(.connection).refusal }

    enum Login {
        case account(String)
        case refused(Reply)
    }

    func logIn(_ step: AuthenticationStep, tls: TLSFacts?) async -> Login {
        await onLane { if let tls { self.receiver.tlsEstablished(tls) } }
        _ = await ask(.hello("inject", isExtended: true))
        let answer = await ask(.authenticate(step))
        if case .authenticated(let account) = answer { return .account(account) }
        return .refused(answer.refusal ?? Self.unexpected)
    }

    /// A positive reply means that the message is on disk.
    func submit(_ submission: InjectRequest.Submission) async -> Reply {
        if let refusal = await ask(.mail(submission.mail)).refusal { return refusal }
        if let refusal = await ask(.recipient(submission.recipient)).refusal { return refusal }
        await onLane { self.receiver.beginMessage() }
        for start in stride(from: 0, to: submission.content.count, by: limits.contentPieceOctets) {
            await send(Array(submission.content[start...].prefix(limits.contentPieceOctets)))
            guard !Task.isCancelled else { return Self.unexpected }
        }
        let timer = Task {
            if (try? await Task.sleep(for: limits.answerTimeout)) != nil { withdraw() }
        }
        defer { timer.cancel() }
        let answer = await withTaskCancellationHandler {
            await ask(.endOfMessage(submission.facts))
        } onCancel: {
            withdraw()
        }
        if case .reply(let reply) = answer { return reply }
        return answer.refusal ?? Self.unexpected
    }

    func disconnect() async { await onLane { self.receiver.disconnected() } }

    private static let unexpected = Reply(
        451, EnhancedStatus(4, 3, 0), "The message was not accepted, try again")

    private func onLane(_ job: @escaping @Sendable () -> Void) async {
        await withCheckedContinuation { continuation in
            lane.run {
                job()
                continuation.resume()
            }
        }
    }

    private func ask(_ question: Question) async -> Answer {
        await withCheckedContinuation { continuation in
            lane.run { [self] in
                ticket &+= 1
                waitingForAnswer = continuation
                if let given = receiver.ask(question, ticket: ticket, asker: self) { answer(ticket, given) }
            }
        }
    }

    private func send(_ piece: [UInt8]) async {
        await withTaskCancellationHandler {
            await withCheckedContinuation { continuation in
                lane.run { [self] in
                    waitingForRoom = continuation
                    if receiver.content(piece, asker: self) { resumeReading() }
                }
            }
        } onCancel: {
            lane.run { self.resumeReading() }
        }
    }

    private func withdraw() {
        lane.run { [self] in if waitingForAnswer != nil { receiver.withdraw(ticket, asker: self) } }
    }

    func answer(_ ticket: Ticket, _ answer: Answer) {
        if ticket == self.ticket { waitingForAnswer.take()?.resume(returning: answer) }
    }

    func resumeReading() { waitingForRoom.take()?.resume() }
}

extension Answer {
    fileprivate var refusal: Reply? {
        switch self {
        case .refuse(let reply), .decline(let reply): reply
        case .accept, .reply, .challenge, .authenticated: nil
        }
    }
}
