import MailValues
import SMTPProtocol
import SMTPTransport
import Services
import Synchronization
import TestSupport
import Testing

@testable import InjectService

/// A client that sends its pieces and then closes. Its lane runs each job at once.
private final class ScriptedStream: ClientStream, Lane {
    let facts = ConnectionFacts(session: 1, client: .v4(1), clientPort: 1, local: .v4(2), localPort: 2)
    let isDraining: Bool
    let state: Mutex<(input: [String], output: String)>

    init(_ input: [String], isDraining: Bool) {
        state = Mutex((input, ""))
        self.isDraining = isDraining
    }

    var lane: any Lane { self }
    func run(_ job: @escaping @Sendable () -> Void) { job() }

    func read(timeout: Duration, isIdle: Bool) async -> [UInt8]? {
        state.withLock { $0.input.isEmpty ? nil : Array($0.input.removeFirst().utf8) }
    }

    func write(_ octets: [UInt8], timeout: Duration) async {
        state.withLock { $0.output += String(decoding: octets, as: UTF8.self) }
    }
}

/// Knows the token `good`, refuses the recipient `dead`, and defers `later`.
private final class FixedIntake: MailReceiverFactory {
    let counts = Mutex((sessions: 0, ended: 0, stored: 0))

    private final class Session: MailReceiver {
        let intake: FixedIntake
        init(_ intake: FixedIntake) { self.intake = intake }

        func ask(_ question: Question, ticket: Ticket, asker: any AnswerTaker) -> Answer? {
            switch question {
            case .authenticate(.begin(_, let token)):
                return token == Array("good".utf8)
                    ? .authenticated(account: "a") : .refuse(Reply(535, nil, "no"))
            case .recipient(let command):
                let code: UInt16? = ["dead": 550, "later": 452][command.mailbox.localPart]
                return code.map { .refuse(Reply($0, nil, "no")) } ?? .accept
            case .endOfMessage:
                intake.counts.withLock { $0.stored += 1 }
                asker.answer(ticket, .reply(Reply(250, nil, "Ok: queued as ID")))
                return nil
            default: return .accept
            }
        }

        func tlsEstablished(_ facts: TLSFacts) {}
        func beginMessage() {}
        func content(_ piece: [UInt8], asker: any AnswerTaker) -> Bool { true }
        func abortTransaction() {}
        func withdraw(_ ticket: Ticket, asker: any AnswerTaker) {}
        func disconnected() { intake.counts.withLock { $0.ended += 1 } }
    }

    func receiver(for facts: ConnectionFacts, listener: ListenerName) -> any MailReceiver {
        counts.withLock { $0.sessions += 1 }
        return Session(self)
    }
}

@Suite("The injection API")
struct InjectServiceTests {
    private let intake = FixedIntake()
    private let keys = IdempotencyKeys(
        ServiceContext(store: MemoryQueue(), cluster: FakeCluster()[0], events: EventCollector()) {
            Timestamp(seconds: 1_800_000_000)
        })

    private func request(_ names: [String], token: String = "good", key: String? = nil) -> [String] {
        let recipients = names.map { #"{"email": "\#($0)@to.example"}"# }.joined(separator: ",")
        let body =
            #"{"envelope_sender": "a@from.example", "content": "A: b", "recipients": [\#(recipients)]}"#
        let head =
            "POST /api/inject/v1 HTTP/1.1\r\nContent-Type: application/json\r\nAuthorization: Bearer \(token)\r\n"
        return [
            head + (key.map { "Idempotency-Key: \($0)\r\n" } ?? "")
                + "Content-Length: \(body.utf8.count)\r\n\r\n", body,
        ]
    }

    private func output(for input: [String], isDraining: Bool = false, heldByOthers: Int = 0) async -> String
    {
        let service = InjectService(receivers: intake, keys: keys, bodyOctetsMost: 100)
        var (held, limits) = (0, SessionLimits())
        _ = service.reserve(heldByOthers, held: &held)
        limits.drainTimeout = .zero
        let stream = ScriptedStream(input, isDraining: isDraining)
        await service.serve(stream, listener: "api", limits: limits)
        #expect(intake.counts.withLock { $0.sessions == $0.ended })
        return stream.state.withLock { $0.output }
    }

    @Test("the answer has KumoMTA's fields, and a result for each recipient")
    func answer() async {
        let expected =
            #"{"success_count":1,"fail_count":1,"failed_recipients":["dead@to.example"],"#
            + #""errors":["dead@to.example: 550 no"],"results":[{"email":"a@to.example","id":"ID"},"#
            + #"{"email":"dead@to.example","reply":"550 no","temporary":false}]}"# + "\n"
        let output = await output(for: request(["a", "dead"]))
        #expect(output.hasPrefix("HTTP/1.1 200 ") && output.hasSuffix(expected))
    }

    @Test("a repeated request gets the first answer, and another body or a bad key is refused")
    func repeated() async {
        let first = await output(for: request(["a", "dead"], key: "k"))
        let second = await output(for: request(["a", "dead"], key: #""k""#))
        #expect(second.replacing("Idempotent-Replayed: true\r\n", with: "") == first && second != first)
        #expect(await output(for: request(["b"], key: "k")).hasPrefix("HTTP/1.1 422 "))
        let long = String(repeating: "k", count: 256)
        #expect(await output(for: request(["b"], key: long)).hasPrefix("HTTP/1.1 400 "))
        #expect(intake.counts.withLock { $0.stored } == 1)
    }

    @Test("each request of a connection needs its own login")
    func logins() async {
        let output = await output(for: request(["a"]) + request(["b"], token: "bad") + request(["c"]))
        #expect(output.contains("HTTP/1.1 401 ") && intake.counts.withLock { $0.stored } == 1)
    }

    @Test("many recipients use a limited number of sessions, and each gets one message")
    func many() async {
        let output = await output(for: request((1...200).map { "u\($0)" }))
        let counts = intake.counts.withLock { $0 }
        #expect(output.contains(#""success_count":200"#))
        #expect(counts.stored == 200 && counts.sessions == InjectConnection.submittersMost)
    }

    @Test("the status is 503 if nothing was accepted and waiting helps")
    func unavailable() async {
        let outputs = [
            await output(for: request(["later"])), await output(for: request(["a"]), isDraining: true),
            await output(for: request(["a"]), heldByOthers: 100),
        ]
        #expect(
            outputs.allSatisfy { $0.hasPrefix("HTTP/1.1 503 ") } && intake.counts.withLock { $0.stored } == 0)
    }
}
