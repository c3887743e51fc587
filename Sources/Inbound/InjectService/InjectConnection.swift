import HTTPMessages
import Injection
import MailValues
import SMTPProtocol
import SMTPTransport
import Synchronization

/// One HTTP connection. It counts as one session, and each request has its own login.
struct InjectConnection {
    /// Messages of one request that wait for the disk together, and so share one sync.
    static let submittersMost = 16
    private static let recipientsPerSubmitter = 8
    /// Each submitter holds a copy of the message, so a large request gets fewer.
    private static let copyOctetsMost = 16 << 20
    /// How long a refused client may go on sending. An earlier close would reset the connection, and hide the answer.
    private static let lingerTime = Duration.seconds(2)
    private static let stopping = Reply(421, EnhancedStatus(4, 3, 2), "The node is stopping, try again")

    private let service: InjectService
    private let stream: any ClientStream
    private let listener: ListenerName
    private let limits: SessionLimits
    private var reader: HTTPReader

    init(_ service: InjectService, _ stream: any ClientStream, listener: ListenerName, limits: SessionLimits)
    {
        self.service = service
        self.stream = stream
        self.listener = listener
        self.limits = limits
        reader = HTTPReader(bodyOctetsMost: limits.messageOctets + InjectRequest.extraOctets)
    }

    mutating func serve() async {
        let submitter = makeSubmitter()
        do throws(RequestError) {
            if let refusal = await submitter.connect() {
                // The answer needs the TLS handshake.
                _ = await stream.read(timeout: Self.lingerTime, isIdle: true)
                throw RequestError(refusal.isTransient ? 503 : 403, refusal.description)
            }
            let end = ContinuousClock.now + limits.sessionTimeout
            while let head = try await readHead(), let answer = try await answer(head, submitter) {
                let isLast = head.isLast || stream.isDraining || .now > end
                await stream.write(answer.octets(isLast: isLast), timeout: limits.contentTimeout)
                if isLast { break }
            }
        } catch {
            await stream.write(InjectAnswer(error).octets(isLast: true), timeout: Self.lingerTime)
            let end = ContinuousClock.now + Self.lingerTime
            while await read(until: end) != nil {}
        }
        await submitter.disconnect()
    }

    private func makeSubmitter() -> Submitter {
        Submitter(lane: stream.lane, limits: limits) { [service, stream, listener] in
            service.receivers.receiver(for: stream.facts, listener: listener)
        }
    }

    private func read(until end: ContinuousClock.Instant, isIdle: Bool = false) async -> [UInt8]? {
        .now < end ? await stream.read(timeout: end - .now, isIdle: isIdle) : nil
    }

    /// Nil if the connection ends or times out.
    private mutating func readHead() async throws(RequestError) -> HTTPHead? {
        let end = ContinuousClock.now + limits.commandTimeout
        while true {  // ends: at the deadline
            if let head = try reader.head() { return head }
            guard let octets = await read(until: end, isIdle: reader.isIdle) else { return nil }
            reader.take(octets)
        }
    }

    /// The login comes first, so that a stranger cannot make the node hold a body.
    private mutating func answer(
        _ head: HTTPHead, _ submitter: Submitter
    ) async throws(RequestError) -> InjectAnswer? {
        let login = try head.login()
        let account: String
        switch await submitter.logIn(login, tls: stream.facts.tls) {
        case .account(let name): account = name
        case .refused(let reply): throw RequestError(reply.isTransient ? 503 : 401, reply.description)
        }
        let key = try head.idempotencyKey()
        if head.expectsContinue {
            await stream.write(HTTPReply.continueOctets, timeout: limits.contentTimeout)
        }
        var held = 0
        defer { service.release(held) }
        guard let body = try await readBody(held: &held) else { return nil }
        let request: InjectRequest
        do { request = try InjectRequest(body, limits: limits) } catch { return InjectAnswer(error) }
        let count = min(
            Self.submittersMost, request.recipients.count / Self.recipientsPerSubmitter,
            Self.copyOctetsMost / body.count)
        let emails = request.recipients.map(\.email)
        let submit = { [self] in
            await self.submit(request, with: submitter, helperCount: max(0, count - 1), login)
        }
        guard let key else { return Self.answer(for: emails, await submit()) }
        do {
            let (replies, isReplayed) = try await service.keys.once(
                key, of: account, body: body, recipientCount: emails.count, submit: submit)
            var answer = Self.answer(for: emails, replies)
            answer.isReplayed = isReplayed
            return answer
        } catch { return InjectAnswer(error) }
    }

    /// Intake checks the times at MAIL, after the key is looked up. So a repeat gets its first answer even after the expiry.
    private static func answer(for emails: [String], _ replies: [Reply]) -> InjectAnswer {
        if replies.allSatisfy({ $0.code >= 400 }),
            let reply = replies.first(where: { $0.code == 501 && $0.enhanced == EnhancedStatus(5, 5, 4) })
        {
            return InjectAnswer(RequestError(422, "not_before, expires: \(reply.text)"))
        }
        return InjectAnswer(zip(emails, replies).map { ($0, $1) })
    }

    private mutating func readBody(held: inout Int) async throws(RequestError) -> [UInt8]? {
        let end = ContinuousClock.now + limits.messageTimeout
        while true {  // ends: at the deadline
            if let body = try reader.body() { return body }
            guard let octets = await read(until: min(end, .now + limits.contentTimeout)) else { return nil }
            guard service.reserve(octets.count, held: &held) else {
                throw RequestError(503, "too many large requests are in progress; try again")
            }
            reader.take(octets)
        }
    }

    private func submit(
        _ request: InjectRequest, with first: Submitter, helperCount: Int, _ login: AuthenticationStep
    ) async -> [Reply] {
        let progress = Progress(replies: Array(repeating: Self.stopping, count: request.recipients.count))
        await withDiscardingTaskGroup { [stream, limits] group in
            @Sendable func work(_ submitter: Submitter) async {
                while !Task.isCancelled,
                    let index = progress.next(isDraining: stream.isDraining, limits.drainTimeout)
                {
                    let reply: Reply
                    do throws(RecipientError) {
                        reply = await submitter.submit(try request.submission(for: request.recipients[index]))
                    } catch { reply = error.reply }
                    progress.state.withLock { $0.replies[index] = reply }
                }
            }
            for helper in (0..<helperCount).map({ _ in makeSubmitter() }) {
                group.addTask {
                    if case .account = await helper.logIn(login, tls: stream.facts.tls) { await work(helper) }
                    await helper.disconnect()
                }
            }
            await work(first)
        }
        return progress.state.withLock { $0.replies }
    }
}

/// The replies for the recipients of one request.
private final class Progress: Sendable {
    let state: Mutex<(replies: [Reply], begun: Int, end: ContinuousClock.Instant?)>

    init(replies: [Reply]) { state = Mutex((replies, 0, nil)) }

    /// The next recipient. A long request ends early at a drain, so that its client gets an answer before the cut.
    func next(isDraining: Bool, _ grace: Duration) -> Int? {
        state.withLock { state in
            if isDraining, state.end == nil { state.end = .now + grace }
            guard state.begun < state.replies.count, state.end.map({ .now < $0 }) ?? true else { return nil }
            state.begun += 1
            return state.begun - 1
        }
    }
}
