import Dispatch
import MailValues
import SMTPProtocol
import SMTPTransport
import Synchronization
import TestSupport

/// A listener on loopback, with an intake behind it that a test can watch and hold up.
final class TestServer: Sendable {
    let server: SMTPServer
    let intake: FakeIntake
    let port: UInt16
    private let listener: OpenListener
    private let lanes = EventLoopLanes(count: 1)

    init(
        tls: TLSServerContext? = nil, intake: FakeIntake = FakeIntake(),
        _ options: (inout SessionOptions) -> Void = { _ in },
        listener change: (inout SMTPListenerSettings) -> Void = { _ in }
    ) async throws {
        self.intake = intake
        var wishes = SessionOptions(hostname: Domain("mx.example.test"))
        // A test may wait long for its turn on a busy machine.
        wishes.limits.drainTimeout = .seconds(3_600)
        wishes.limits.handshakeTimeout = .seconds(3_600)
        options(&wishes)
        let session = SessionSettings(wishes)
        var settings = SMTPListenerSettings(name: "mx", receivers: intake) { _ in session }
        settings.tls = tls.map(TLSServerContextStore.init)
        settings.proxyHeaderTimeout = .seconds(3_600)
        change(&settings)
        server = SMTPServer(lanes: lanes, clock: Self.now)
        listener = try server.serve(
            BoundSocket(address: IPAddress("127.0.0.1")!, port: 0), settings)
        port = listener.port
    }

    private static func now() -> Timestamp {
        Timestamp(milliseconds: Int64(DispatchTime.now().uptimeNanoseconds / 1_000_000))
    }

    /// A client that has heard nothing yet.
    func connect() async throws -> Talker { try await Talker(port: port) }

    /// A client that was greeted and has said EHLO.
    func greeted() async throws -> Talker {
        let talker = try await connect()
        _ = try await talker.reply()
        _ = try await talker.ask("EHLO client.example.test")
        return talker
    }

    /// Keeps the server's loop busy until the answer is called.
    func holdLoops() -> () -> Void {
        let gate = DispatchSemaphore(value: 0)
        for lane in lanes.all { lane.run { gate.wait() } }
        return { gate.signal() }
    }

    func stop() async {
        await listener.close()
        await lanes.stop()
    }
}

/// Takes everything and notes it; answers the end of a message only when it may.
final class FakeIntake: MailReceiverFactory {
    struct Seen: Sendable {
        var facts: [ConnectionFacts] = []
        var tls: [TLSFacts] = []
        var content: [UInt8] = []
        var messages = 0
        var aborted = 0
        var withdrawn = 0
        var disconnected = 0
        /// Octets that came although the intake had said it is full.
        var octetsWhileFull = 0
    }

    private struct State {
        var seen = Seen()
        var isHolding = false
        /// How often the intake still says that it is full.
        var fullTimes = 0
        var isFull = false
        var waiting: [(asker: any AnswerTaker, ticket: Ticket)] = []
        var watchers:
            [(condition: @Sendable (Seen) -> Bool, continuation: CheckedContinuation<Void, Never>)] = []
    }
    private let state = Mutex(State())
    private let resumesAtOnce: Bool

    init(isHolding: Bool = false, fullTimes: Int = 0, resumesAtOnce: Bool = false) {
        self.resumesAtOnce = resumesAtOnce
        state.withLock {
            $0.isHolding = isHolding
            $0.fullTimes = fullTimes
        }
    }

    var seen: Seen { state.withLock { $0.seen } }

    func until(_ condition: @escaping @Sendable (Seen) -> Bool) async {
        await withCheckedContinuation { continuation in
            let isSo = state.withLock { state in
                if !condition(state.seen) { state.watchers.append((condition, continuation)) }
                return condition(state.seen)
            }
            if isSo { continuation.resume() }
        }
    }

    /// Lets the ends of messages be answered, those that wait and those to come.
    func release() {
        let waiting = state.withLock { state in
            state.isHolding = false
            defer { state.waiting = [] }
            return state.waiting
        }
        for (asker, ticket) in waiting { asker.lane.run { asker.answer(ticket, .accept) } }
    }

    func receiver(for facts: ConnectionFacts, listener: ListenerName) -> any MailReceiver {
        note { $0.facts.append(facts) }
        return WatchedReceiver(self)
    }

    fileprivate func note(_ change: (inout Seen) -> Void) {
        let woken = state.withLock { state in
            change(&state.seen)
            let seen = state.seen
            let woken = state.watchers.filter { $0.condition(seen) }.map(\.continuation)
            state.watchers.removeAll { $0.condition(seen) }
            return woken
        }
        for continuation in woken { continuation.resume() }
    }

    fileprivate func ended(_ ticket: Ticket, _ asker: any AnswerTaker) -> Answer? {
        let mustWait = state.withLock { state in
            if state.isHolding { state.waiting.append((asker, ticket)) }
            return state.isHolding
        }
        note { $0.messages += 1 }
        return mustWait ? nil : .accept
    }

    /// False, now and then, if the test wants it so.
    fileprivate func took(_ piece: [UInt8], _ asker: any AnswerTaker) -> Bool {
        note { $0.content += piece }
        let becomesFull = state.withLock { state in
            if state.isFull { state.seen.octetsWhileFull += piece.count }
            guard state.fullTimes > 0, !state.isFull else { return false }
            state.fullTimes -= 1
            state.isFull = true
            return true
        }
        guard becomesFull else { return true }
        if resumesAtOnce {
            state.withLock { $0.isFull = false }
            asker.resumeReading()
            return false
        }
        DispatchQueue.global().asyncAfter(deadline: .now() + .milliseconds(20)) {
            asker.lane.run { [self] in
                state.withLock { $0.isFull = false }
                asker.resumeReading()
            }
        }
        return false
    }
}

private final class WatchedReceiver: MailReceiver {
    let intake: FakeIntake
    init(_ intake: FakeIntake) { self.intake = intake }

    func tlsEstablished(_ facts: TLSFacts) { intake.note { $0.tls.append(facts) } }
    func ask(_ question: Question, ticket: Ticket, asker: any AnswerTaker) -> Answer? {
        if case .endOfMessage = question { return intake.ended(ticket, asker) }
        return .accept
    }
    func beginMessage() {}
    func content(_ piece: [UInt8], asker: any AnswerTaker) -> Bool { intake.took(piece, asker) }
    func abortTransaction() { intake.note { $0.aborted += 1 } }
    func withdraw(_ ticket: Ticket, asker: any AnswerTaker) { intake.note { $0.withdrawn += 1 } }
    func disconnected() { intake.note { $0.disconnected += 1 } }
}
