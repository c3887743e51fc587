import FilterValues
import Intake
import MailValues
import MilterAndSpamdProtocols
import NIOCore
import PeerSockets
import SMTPProtocol
import Synchronization
import Telemetry
import Testing

@testable import MilterAndRspamd

@Suite("Postfix's policy protocol")
final class PolicyServicesTests: Sendable {
    private let lines = Mutex<[String]>([])

    /// Sends one message to two recipients, through one server for each action.
    private func send(
        _ actions: [String], _ change: (inout PolicySettings) -> Void = { _ in }
    ) async throws -> MilterResult {
        var (settings, listeners): ([PolicySettings], [any Channel]) = ([], [])
        defer { for listener in listeners { listener.close(promise: nil) } }
        for action in actions {
            let port = Loopback()
            listeners.append(
                try await PeerSocket.accept(at: port.descriptor) { socket in
                    Task { await self.serve(socket, action) }
                })
            var server = PolicySettings(name: "policy")
            (server.address, server.timeout) = (port.address, .seconds(3600))
            change(&server)
            settings.append(server)
        }
        let services = PolicyServices(before: Milters(version: "1", metrics: MetricRegistry()))
        services.adopt(settings)
        let session = try #require(services.session(at: "mx"))
        var client = MilterClient(
            facts: ConnectionFacts(session: 1, client: .v4(1), clientPort: 1, local: .v4(2), localPort: 25),
            direction: .incoming)
        client.helloName = "a\nsasl_username=b"
        var result = MilterResult(
            EditableMessage(
                start: Array("Received: own\r\nA: 1\r\n\r\nbody\r\n".utf8), rest: MessageOctets([]),
                hostname: Domain("relay.test"), bodyOctetsMost: 100))
        let recipients = ["a", "b"].map {
            RecipientCommand(mailbox: Mailbox(localPart: $0, domain: Domain("b.test")), rawPath: [])
        }
        for stage in [.connect, .hello, .mail(MailCommand(reversePath: .null))]
            + recipients.map(MilterStage.recipient)
        {
            result.refusal = await withCheckedContinuation { done in
                session.ask(stage, client) { done.resume(returning: $0) }
            }
            guard result.refusal == nil else { return result }
        }
        var random = SystemRandomNumberGenerator()
        return await session.examine(
            result.message, id: QueueIDSource(using: &random).next(at: Timestamp(seconds: 1000)), client)
    }

    /// Closes after each answer, as some servers do.
    private func serve(_ socket: PeerSocket, _ action: String) async {
        while let line = try? await socket.readLine(octetsLongest: 1000), !line.isEmpty {
            lines.withLock { $0.append(String(decoding: line, as: UTF8.self)) }
        }
        try? await socket.write(Array("action=\(action)\n\n".utf8))
    }

    private func values(of name: String) -> [Substring] {
        lines.withLock { $0 }.filter { $0.hasPrefix(name + "=") }.map { $0.dropFirst(name.count + 1) }
    }

    private static let decisions: [([String], String?)] = [
        (["dunno"], nil), (["OK", "REJECT"], nil), (["1234"], nil),
        (["WARN a", "reject  go\raway"], "554 5.7.1 go away"),
        (["552 5.2.2 Full"], "552 5.2.2 Full"), (["DEFER 5.2.0 later"], "450 4.2.0 later"),
        (["DEFER_IF_PERMIT grey", "OK"], "450 4.7.1 grey"),
        (["DEFER_IF_PERMIT a", "REJECT b"], "554 5.7.1 b"),
        (["DEFER_IF_REJECT a"], nil), (["DEFER_IF_REJECT a", "REJECT b"], "450 4.7.1 a"),
    ]

    @Test("actions decide as in a list of restrictions", arguments: decisions)
    func decides(actions: [String], reply: String?) async throws {
        #expect(try await send(actions).refusal?.description == reply)
    }

    @Test("an answer that cannot be followed is a failure", arguments: 0..<6)
    func fails(number: Int) async throws {
        let action = [
            "FILTER smtp:a", "250 fine", "REDIRECT a b@c", "PREPEND a b: c",
            "OK " + String(repeating: "x", count: PolicyServer.lineOctetsLongest),
            "OK" + String(repeating: "\na=b", count: PolicyServer.linesMost),
        ][number]
        #expect(try await send([action]).refusal == PolicySession.failed)
        let passed = try await send([action]) { $0.onFailure = .accept }
        #expect(passed.refusal == nil && passed.message.deletedRecipients.isEmpty && passed.notes.count == 1)
    }

    @Test("an action on the message applies once, although each recipient gets it")
    func effects() async throws {
        let result = try await send([
            "PREPEND X-A: 1", "PREPEND X-B: 2", "HOLD why", "REDIRECT c@d.test", "BCC e@d.test",
        ])
        #expect(result.message.fields.flatMap(\.octets).starts(with: "X-A: 1\r\nX-B: 2\r\nReceived".utf8))
        #expect(result.holds.map(\.reason) == ["why"])
        #expect(result.message.deletedRecipients.map(\.localPart) == ["a", "b"])
        #expect(result.message.addedRecipients.map(\.localPart) == ["c", "e"])
        #expect(try await send(["DISCARD", "REJECT"]).discardedBy == "policy")
    }

    @Test("each stage has its attributes, and a client cannot add one")
    func requests() async throws {
        _ = try await send(["REJECT"]) { $0.directions = [.outgoing] }
        _ = try await send(["DUNNO"]) { $0.stages = PolicySettings.Stage.allCases }
        #expect(
            values(of: "protocol_state") == [
                "CONNECT", "HELO", "MAIL", "RCPT", "RCPT", "DATA", "END-OF-MESSAGE",
            ])
        #expect(values(of: "recipient").suffix(4) == ["a@b.test", "b@b.test", "", ""])
        #expect(values(of: "recipient_count").suffix(3) == ["0", "2", "2"])
        #expect(values(of: "size").last == "14")
        #expect(Set(values(of: "instance").dropFirst(2)).count == 1)
        #expect(Set(values(of: "sasl_username")) == [""])
    }
}
