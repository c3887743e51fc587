import Dispatch
import MailValues
import SMTPProtocol
import Sockets
import Synchronization

/// What `SMTPClientConnection.send` waits for.
enum ClientStep: Sendable {
    case needContent
    case finished(TransactionOutcome)
}

/// Drives one `ClientSession`: connects, feeds it the input, and performs its actions in order.
///
/// Everything that one event produces is sent in one write.
final class ClientHandler: ConnectionHandler, @unchecked Sendable {
    // @unchecked: the variables are used only on `lane`.
    typealias Opening = CheckedContinuation<Result<SMTPClientConnection, DialError>, Never>

    /// A write buffer above this is not kept for the next transaction.
    private static let keptBufferOctets = 16_384
    /// How often a slow transaction asks whether it may go on.
    private static let rightCheckInterval = Duration.milliseconds(500)
    /// After a cut, a retransmission of our FIN or of the host's reply ends the connection there.
    private static let retransmissionSeconds = 60
    /// If a reset drops our output, neither side retransmits. The host waits for its timeout (RFC 5321 §4.5.3.2.7).
    private static let hostTimeoutSeconds = 300
    private static let noAnswer = DialError.notConnected(detail: "no answer within our own time limit")

    let lane: EventLoopLane
    let target: DialTarget
    let settings: DialerSettings
    private let tlsContext: TLSClientContext?
    private let authentication: ClientAuthentication?
    private let usable = Atomic(true)
    private let remainingSeconds = Atomic(0)

    private var session: ClientSession
    private var connection: Connection?
    /// Set until the proxy has connected to the next hop.
    private var handshake: ProxyHandshake?
    private var opening: Opening?
    private var actions: [ClientAction] = []
    private var output: [UInt8] = []
    private var step: UnsafeContinuation<ClientStep, Never>?
    /// A step that was reached while the caller was reading its content.
    private var stepReady: ClientStep?
    /// The current message, whether the host has sent anything since it began, and whether its end is written.
    private var current: (content: any ContentSource, hasReply: Bool, isEnded: Bool)?
    private var wantsContent = false
    private var isConnected = false
    private var closing: [CheckedContinuation<Void, Never>] = []
    private var timerFires: Timestamp?

    init(target: DialTarget, settings: DialerSettings, tlsContext: TLSClientContext?, on lane: EventLoopLane)
    {
        session = ClientSession(
            target: target, timeouts: settings.timeouts, limits: settings.replyLimits, offersSCRAM: true)
        authentication = target.credentials.map(ClientAuthentication.init)
        handshake = ProxyHandshake(target)
        self.target = target
        self.settings = settings
        self.tlsContext = tlsContext
        self.lane = lane
    }

    // MARK: From any thread

    /// Whether the connection may carry another message.
    var isUsable: Bool { usable.load(ordering: .relaxed) }

    var remainsAtHost: Duration { .seconds(remainingSeconds.load(ordering: .relaxed)) }

    func markUnusable() { usable.store(false, ordering: .relaxed) }

    // MARK: From the caller

    /// Connects, and resumes `opening` when the session is ready for mail or has failed.
    func open(_ opening: Opening) {
        self.opening = opening
        guard isUsable else { return failOpening(Self.noAnswer) }
        do {
            let first = target.proxy.map { SocketAddress($0.address, port: $0.port) }
            connection = try Connection(
                to: first ?? SocketAddress(target.address, port: target.port),
                from: first == nil ? target.source : nil, on: lane)
        } catch {
            return closed(error)
        }
        connection?.start(self)
        connection?.setTimer(milliseconds: settings.connectTimeout.wholeMilliseconds)
    }

    /// Stops waiting for the session. It may be called before `open`.
    func giveUp() {
        markUnusable()
        if isConnected { handle(.givenUp) } else { failOpening(Self.noAnswer) }
        connection?.close()
    }

    /// Feeds an event and answers with the next step, once.
    func exchange(
        _ event: ClientEvent, of content: any ContentSource,
        _ continuation: UnsafeContinuation<ClientStep, Never>
    ) {
        precondition(step == nil, "one transaction at a time")
        if current == nil { current = (content, false, false) }
        connection?.resetsAtClose = true
        if let ready = stepReady {
            stepReady = nil
            if case .finished = ready { current = nil }
            continuation.resume(returning: ready)
            return
        }
        step = continuation
        handle(event)
    }

    func quit(_ continuation: CheckedContinuation<Void, Never>) {
        guard connection != nil else { return continuation.resume() }
        closing.append(continuation)
        // After a cut, the kernel repeats a QUIT and an orderly close, but no reset.
        if connection?.hasOutputOnItsWay == false { connection?.resetsAtClose = false }
        handle(.quit)
    }

    /// Closes at once, without QUIT. † The kernel must not send later what it still has, such as a final dot.
    func abort() { connection?.reset() }

    // MARK: From the connection

    func connected() {
        if let steps = handshake?.start() { return perform(steps) }
        isConnected = true
        handle(.connected)
    }

    func received(_ octets: UnsafeRawBufferPointer) {
        if let steps = handshake?.receive(octets) { return perform(steps) }
        current?.hasReply = true
        session.receive(octets, now: Self.now, into: &actions)
        perform()
    }

    func outputDrained() { askForContent() }

    func tlsEstablished(_ facts: TLSFacts) { handle(.tlsEstablished(facts)) }

    func timerFired() {
        timerFires = nil
        guard isConnected else { return giveUp() }
        let (mustAbort, now) = (mustAbort, Self.now)
        if mustAbort || session.deadline.map({ $0 <= now }) == true {
            let dropsOutput = connection?.resetsAtClose == true && connection?.hasOutputOnItsWay == true
            remainingSeconds.store(
                dropsOutput ? Self.hostTimeoutSeconds : Self.retransmissionSeconds, ordering: .relaxed)
        }
        if mustAbort { return abort() }
        session.handle(.deadlinePassed, now: now, into: &actions)
        perform()
    }

    /// Whether a transaction that has lost its right must end now.
    private var mustAbort: Bool {
        guard let current, !current.content.mayFinish else { return false }
        let isOnItsWay = connection?.hasOutputOnItsWay == true
        // † A host that does not get the first command would miss the reset too, and go on counting the connection.
        return current.isEnded ? isOnItsWay : current.hasReply || !isOnItsWay
    }

    func closed(_ reason: CloseReason) {
        markUnusable()
        connection = nil
        if case .tls(.certificateRefused(let fault, let detail)) = reason {
            failOpening(.certificateRefused(fault, detail: detail))
        }
        if isConnected { handle(.disconnected(detail: reason.description)) }
        if handshake != nil, let proxy = target.proxy {
            failOpening(.notConnected(detail: "the proxy \(proxy): \(reason)"))
        }
        failOpening(
            isConnected ? .broken(detail: reason.description) : .notConnected(detail: reason.description))
        for continuation in closing { continuation.resume() }
        closing = []
    }

    // MARK: The proxy

    /// The connect timeout also covers the handshake.
    private func perform(_ steps: [ProxyHandshake.Action]) {
        for step in steps where connection != nil {
            switch step {
            case .send(let octets): connection?.send(octets)
            case .failed(let detail):
                let isLogin = handshake?.isLoginRefused == true
                failOpening(isLogin ? .proxyRefusedLogin(detail: detail) : .notConnected(detail: detail))
                connection?.close()
            case .established(let rest):
                handshake = nil
                connected()
                if !rest.isEmpty { rest.withUnsafeBytes(received) }
            }
        }
    }

    // MARK: The session

    private static var now: Timestamp {
        Timestamp(milliseconds: Int64(DispatchTime.now().uptimeNanoseconds / 1_000_000))
    }

    private func handle(_ event: ClientEvent) {
        session.handle(event, now: Self.now, into: &actions)
        perform()
    }

    /// An action can cause another event with more actions, so the list is moved out first.
    private func perform() {
        var batch: [ClientAction] = []
        swap(&batch, &actions)
        if session.isEndSent, current?.isEnded == false {
            current?.isEnded = true
            guard current?.content.mayFinish == true else { return abort() }
        }
        for index in batch.indices {
            // Swapped for a case without references, to avoid a copy.
            switch Swift.exchange(&batch[index], with: .needContent) {
            case .send(let octets): output.append(contentsOf: octets)
            case .startTLS: startTLS()
            case .authenticate(let challenge): authenticate(challenge)
            case .ready: finishOpening()
            case .failed(let error): failOpening(error)
            case .needContent: wantsContent = true
            case .finished(let outcome): finish(outcome)
            case .close: close()
            }
        }
        flush()
        askForContent()
        updateTimer()
        if actions.isEmpty {
            batch.removeAll(keepingCapacity: true)
            actions = batch
        }
    }

    private func flush() {
        guard !output.isEmpty else { return }
        connection?.send(output)
        output.removeAll(keepingCapacity: output.capacity <= Self.keptBufferOctets)
    }

    private func startTLS() {
        flush()
        guard let tlsContext else { return handle(.tlsFailed(detail: "TLS is not set up here")) }
        connection?.startTLS(
            TLSSession(
                connecting: tlsContext, name: target.hostName,
                mode: target.tls == .none ? .require : target.tls,
                bindsLogins: authentication != nil))
    }

    private func authenticate(_ challenge: [UInt8]?) {
        guard let authentication else { return handle(.authenticationResponse(nil)) }
        authentication.answer(challenge, on: lane) { self.handle(.authenticationResponse($0)) }
    }

    private func finishOpening() {
        opening.take()?.resume(
            returning: .success(
                SMTPClientConnection(self, capabilities: session.capabilities, tls: session.tls)))
    }

    private func failOpening(_ error: DialError) { opening.take()?.resume(returning: .failure(error)) }

    private func finish(_ outcome: TransactionOutcome) {
        if !outcome.connectionUsable { markUnusable() }
        (wantsContent, current) = (false, nil)
        answer(.finished(outcome))
    }

    /// The caller reads its content only when the socket has taken most of what it gave before.
    private func askForContent() {
        guard wantsContent, connection?.isWritable == true else { return }
        wantsContent = false
        answer(.needContent)
    }

    private func answer(_ ready: ClientStep) {
        guard let continuation = step else {
            stepReady = ready
            return
        }
        step = nil
        continuation.resume(returning: ready)
    }

    private func close() {
        markUnusable()
        if connection?.resetsAtClose == true, connection?.hasOutputOnItsWay == false {
            connection?.resetsAtClose = false
        }
        connection?.close(after: Swift.exchange(&output, with: []))
    }

    /// A timer that fires before the deadline is kept: the session checks the time again.
    private func updateTimer() {
        guard let connection, var deadline = session.deadline else { return }
        if current != nil { deadline = min(deadline, Self.now + Self.rightCheckInterval) }
        if let timerFires, timerFires <= deadline { return }
        timerFires = deadline
        connection.setTimer(milliseconds: deadline.milliseconds - Self.now.milliseconds)
    }
}
