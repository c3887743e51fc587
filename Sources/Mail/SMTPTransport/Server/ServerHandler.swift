import MailValues
import SMTPProtocol

/// Drives one `ServerSession`: feeds it the input, and performs its actions in order.
///
/// It makes no SMTP decisions. It pauses reading while the session or the receiver cannot accept more.
final class ServerHandler: ConnectionHandler, AnswerTaker, OpenSession, @unchecked Sendable {
    // @unchecked: the variables are used only on `lane`, as `AnswerTaker` requires.

    private static let outputOctetsKept = 1024
    /// Enough for the reply to EHLO and for the end of a message, so that a new session's buffers need not grow.
    private static let outputOctetsUsual = 256
    private static let actionCountUsual = 2
    /// A client that closes later than this after its last octet has given up waiting, and reads no reply.
    private static let halfCloseMilliseconds: Int64 = 10_000

    let lane: any Lane
    private let connection: Connection
    private let listener: ListenerContext
    private let looksForEarlyTalk: Bool
    private let bindsLogins: Bool
    private var session: ServerSession
    /// Of `session`, after its last actions were performed.
    private var needs = Needs()
    private var receiver: any MailReceiver
    private var actions: [ServerAction] = []
    private var isPerforming = false
    private var output: [UInt8] = []
    private var receiverIsFull = false
    private var hasBegun = false
    private var hasEnded = false
    private var lastInputTime: Timestamp?
    private var timerTime: Timestamp?
    private var pendingExtendedFacts: (ticket: Ticket, facts: ConnectionFacts)?

    init(_ connection: Connection, facts: ConnectionFacts, listener: ListenerContext) {
        lane = connection.lane
        self.connection = connection
        self.listener = listener
        let settings = listener.settings.session(facts)
        looksForEarlyTalk = settings.options.earlyTalkers == .refuse && listener.settings.tlsUse != .implicit
        bindsLogins = settings.bindsLogins
        session = ServerSession(settings: settings, facts: facts)
        receiver = listener.settings.receivers.receiver(for: facts, listener: listener.settings.name)
        output.reserveCapacity(Self.outputOctetsUsual)
        actions.reserveCapacity(Self.actionCountUsual)
    }

    // MARK: Connection

    /// - Parameter hasInput: the caller has read octets of the client already, and passes them on next.
    func start(hasInput: Bool = false) {
        connection.start(self)
        if listener.settings.tlsUse == .implicit { startTLS(bindsLogins: true) }
        guard !hasEnded else { return }
        listener.registry.add(self)
        // Early input must reach the session before the greeting: later, the order cannot be told.
        guard !(looksForEarlyTalk && (hasInput || connection.hasUnreadInput)) else { return }
        beginSession()
    }

    private func beginSession() {
        hasBegun = true
        tell(.connected)
    }

    func received(_ octets: UnsafeRawBufferPointer) {
        // The client would get no 250 for further messages, and would send them again.
        guard connection.sendError == nil else { return close() }
        let now = listener.clock()
        lastInputTime = now
        session.receive(octets, now: now, into: &actions)
        perform()
        if !hasBegun { beginSession() }
        flush()
    }

    /// A client such as `nc -N` half-closes and waits for the replies. Without its 250 it would send the message again.
    func staysAfterInput() -> Bool {
        guard session.isAsking, let lastInputTime else { return false }
        return listener.clock().milliseconds - lastInputTime.milliseconds < Self.halfCloseMilliseconds
    }

    func outputDrained() { pauseIfBusy() }

    func tlsEstablished(_ facts: TLSFacts) {
        receiver.tlsEstablished(facts)
        tell(.tlsEstablished(facts))
    }

    func closed(_ reason: CloseReason) {
        hasEnded = true
        session.handle(.disconnected, now: listener.clock(), into: &actions)
        perform()
        if session.nonsenseCount > 0 { receiver.sawNonsense(session.nonsenseCount) }
        receiver.disconnected()
        listener.registry.remove(self)
    }

    // MARK: Answers

    func answer(_ ticket: Ticket, _ answer: Answer) {
        guard !hasEnded else { return }
        adoptExtendedFacts(ticket, answer)
        tell(.answered(ticket, answer))
    }

    func resumeReading() {
        // During `content`, its result would overwrite this and nothing would resume the session.
        guard !isPerforming else {
            connection.lane.runLater { self.resumeReading() }
            return
        }
        receiverIsFull = false
        pauseIfBusy()
    }

    /// The node is stopping. On the loop.
    func drain() {
        guard !hasEnded else { return }
        tell(.drain)
    }

    /// The grace period is over. On the loop.
    func cut() {
        guard !hasEnded else { return }
        tell(.cut)
    }

    private func tell(_ event: ServerEvent) {
        session.handle(event, now: listener.clock(), into: &actions)
        perform()
        if !isPerforming { flush() }
    }

    // MARK: Actions

    /// Performs all actions, including those that immediate answers add.
    private func perform() {
        guard !isPerforming else { return }
        isPerforming = true
        var index = 0
        while index < actions.count {
            // Swapped for a case without references, to avoid a copy.
            var action = ServerAction.close
            swap(&action, &actions[index])
            perform(action)
            index += 1
        }
        actions.removeAll(keepingCapacity: true)
        isPerforming = false
        needs = Self.needs(of: &session)
        updateTimer()
    }

    private func perform(_ action: consuming ServerAction) {
        switch action {
        case .send(let reply):
            reply.append(to: &output)
        case .sendChallenge(let encoded):
            output.append(contentsOf: "334 ".utf8)
            output.append(contentsOf: encoded)
            output.append(0x0D)
            output.append(0x0A)
        case .ask(let ticket, let question):
            if case .xclient(let facts) = question { pendingExtendedFacts = (ticket, facts) }
            guard let answer = receiver.ask(question, ticket: ticket, asker: self) else { return }
            adoptExtendedFacts(ticket, answer)
            session.handle(.answered(ticket, answer), now: listener.clock(), into: &actions)
        case .beginMessage:
            receiver.beginMessage()
        case .content(let piece):
            if !receiver.content(piece, asker: self) { receiverIsFull = true }
        case .abortTransaction:
            receiver.abortTransaction()
        case .refused(let reply, let what):
            receiver.refused(reply, what)
        case .withdraw(let ticket):
            receiver.withdraw(ticket, asker: self)
        case .startTLS:
            startTLS(bindsLogins: bindsLogins)
        case .close:
            close()
        }
    }

    /// After XCLIENT the receiver must judge the client that was named, not the proxy.
    private func adoptExtendedFacts(_ ticket: Ticket, _ answer: Answer) {
        guard let pending = pendingExtendedFacts, pending.ticket == ticket else { return }
        pendingExtendedFacts = nil
        switch answer {
        case .accept, .reply:
            receiver.disconnected()
            receiver = listener.settings.receivers.receiver(
                for: pending.facts, listener: listener.settings.name)
        case .refuse, .decline, .challenge, .authenticated:
            break
        }
    }

    /// What the session waits for.
    private struct Needs {
        var deadline: Timestamp?
        var wantsInput = true
    }

    /// By reference: a class that asks a struct it holds copies it first, and this one has two dozen counted
    /// fields.
    private static func needs(of session: inout ServerSession) -> Needs {
        Needs(deadline: session.deadline, wantsInput: session.wantsInput)
    }

    private func startTLS(bindsLogins: Bool) {
        guard let tls = listener.settings.tls else { return close() }
        connection.send(exchange(&output, with: []))
        connection.startTLS(TLSSession(accepting: tls.current, bindsLogins: bindsLogins))
    }

    private func flush() {
        if !output.isEmpty {
            connection.send(output)
            output.removeAll(keepingCapacity: output.capacity <= Self.outputOctetsKept)
        }
        if connection.inputHasEnded, !session.isAsking || connection.sendError != nil { return close() }
        pauseIfBusy()
    }

    private func close() { connection.close(after: exchange(&output, with: [])) }

    /// Reading also pauses if the client does not read its replies, which would fill our memory.
    private func pauseIfBusy() {
        connection.isPaused = !needs.wantsInput || receiverIsFull || !connection.isWritable
    }

    // MARK: Time

    /// Each command moves the deadline, mostly to a later time. So the timer is set again only when it fires.
    private func updateTimer() {
        guard let deadline = needs.deadline, !hasEnded else { return }
        if let timerTime, timerTime <= deadline { return }
        timerTime = deadline
        connection.setTimer(milliseconds: deadline.milliseconds - listener.clock().milliseconds)
    }

    func timerFired() {
        timerTime = nil
        if let deadline = needs.deadline, deadline <= listener.clock() {
            tell(.deadlinePassed)
        } else {
            updateTimer()
        }
    }
}
