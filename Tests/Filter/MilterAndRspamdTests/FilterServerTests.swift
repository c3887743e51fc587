import ConfigurationSupport
import FilterService
import FilterValues
import MailValues
import MessageFormat
import MilterAndSpamdProtocols
import NIOCore
import NodeConfiguration
import PeerSockets
import Testing

@testable import MilterAndRspamd

/// Finds much in each message, and shows the envelope that it got.
private final class EnvelopePart: FilterPart {
    func adopt(_ configuration: Configuration) {}

    func examine(_ message: ExaminedMessage, result: inout CheckResult) {
        let evidence = "\(message.context.client?.description ?? "-") \(message.context.recipients.count)"
        result.findings.append(Finding("test.envelope", weight: 50, evidence: evidence, hardReason: .test))
    }
}

@Suite("The filter for other mail servers")
struct FilterServerTests {
    private static let message = "X-Spam-Status: No\r\nSubject: x\r\n\r\nbody\r\n"
    private static let length = "Content-Length: \(message.utf8.count)\r\n\r\n"

    private func answer(
        _ dialect: ServeConfiguration.Dialect, _ request: [UInt8], serve: String = ""
    ) async throws -> String {
        let text = ConfigurationFixture.text("filter: {mode: on, model: {mode: off}, serve: {\(serve)}}")
        let configuration = try ConfigurationFixture.parse(
            text, files: ConfigurationFixture.files(contents: ["/etc/chappe/password": "sesame\n"]))
        let clock: @Sendable () -> Timestamp = { Timestamp(seconds: 1000) }
        let filter = MailFilter(FilterEnvironment(clock: clock), more: [EnvelopePart()])
        filter.adopt(configuration)
        let (server, port) = (FilterServer(filter, clock: clock), Loopback())
        var plan = FilterServer.Plan(settings: configuration.filter.serve, messageOctets: 1000)
        plan.headerRules = HeaderRules(authenticationServiceIDs: ["own.test"])
        (plan.headerRules.removesSpamFields, plan.headerRules.limits.fieldCount) = (true, 5)
        server.adopt(plan)
        return try await withThrowingTaskGroup { group in
            group.addTask { try await server.run([(dialect, port.descriptor)]) }
            defer { group.cancelAll() }
            let socket = try await PeerSocket.connect(to: port.address, timeout: .seconds(60))
            try? await socket.write(request)
            var octets: [UInt8] = []
            while let more = await socket.read() { octets += more }
            return String(decoding: octets, as: UTF8.self)
        }
    }

    @Test(
        "answers as rspamd",
        arguments: [
            ("GET /ping HTTP/1.1\r\n\r\n", "pong"),
            ("POST /PING?a=b HTTP/1.0\r\nContent-Length: 0\r\n\r\n", "pong"),
            (
                "GET /ping HTTP/1.1\r\nConnection: keep-alive\r\n\r\nGET /stat HTTP/1.1\r\n\r\n",
                "pong\r\nHTTP/1.1 404"
            ),
            (
                "POST /checkv2 HTTP/1.1\r\nIP: 192.0.2.1\r\nRcpt: <a@b.test>\r\nRcpt: c@b.test\r\n" + length
                    + message, "[\"192.0.2.1 2\"]"
            ),
            (
                "POST /checkv2 HTTP/1.1\r\nRcpt: <\"a@b, \\\" c\"@b.test>\r\n" + length + message, "[\"- 1\"]"
            ),
            (
                "POST /checkv2 HTTP/1.1\r\nRcpt: <Postmaster>\r\n" + length + message,
                "\"action\":\"add header\""
            ),
            (
                "POST /checkv2 HTTP/1.1\r\nContent-Length: 70\r\n\r\n"
                    + "Authentication-Results: a.test; x\nAuthentication-Results: own.test; x\n",
                "\"authentication-results\":2"
            ),
            ("POST /checkv2 HTTP/1.1\r\nFile: /no/such/file\r\n" + length + message, "\"action\":\"reject\""),
            ("POST /checkv2 HTTP/1.1\r\nPath: /no/such/file\r\n\r\n", "File, Path and Shm are ignored"),
            ("POST /checkv2 HTTP/1.1\r\nCompression: zstd\r\n" + length + message, "is damaged"),
            ("POST /checkv2 HTTP/1.1\r\nContent-Encoding: gzip\r\n" + length + message, "HTTP/1.1 415"),
            ("POST /checkv2 HTTP/1.1\r\nContent-Length: 1001\r\n\r\n", "HTTP/1.1 413"),
            (
                "POST /learnham HTTP/1.1\r\nOrigin: null\r\nPassword: sesame\r\n" + length + message,
                "web pages"
            ),
            ("POST /learnham HTTP/1.1\r\nPassword: other\r\n" + length + message, "the password is wrong"),
        ])
    func http(request: String, expected: String) async throws {
        let text = try await answer(.rspamd, Array(request.utf8), serve: "password-file: password")
        #expect(text.contains(expected))
    }

    /// The shipped rules add points and symbols of their own.
    @Test("gives Exim a score that reaches its threshold, the action and the symbols")
    func exim() async throws {
        let text = try await answer(
            .rspamd, Array(("CHECK RSPAMC/1.3\r\n" + Self.length + Self.message).utf8))
        let start =
            /RSPAMD\/1\.3 0 EX_OK\r\nMetric: default; True; (5\d\.\d+) \/ \1 \/ 0\.0\r\nAction: reject\r\n/
        #expect(text.starts(with: start) && text.contains("\r\nSymbol: test.envelope(50.0)\r\n"))
    }

    @Test("answers Exim in its own protocol, with 1,000 recipients and for a head above the limit")
    func eximHead() async throws {
        let start = "CHECK RSPAMC/1.3\r\n"
        let recipients = (1...1000).map { "Rcpt: <recipient-\($0)@b.test>\r\n" }.joined()
        let many = try await answer(.rspamd, Array((start + recipients + Self.length + Self.message).utf8))
        #expect(many.hasPrefix("RSPAMD/1.3 0 EX_OK"))
        // The server reads the request with a request line that is 6 octets longer.
        let filler = [UInt8](repeating: 0x41, count: FilterServer.headOctetsLongest - start.utf8.count - 6)
        #expect(
            try await answer(.rspamd, start.utf8 + filler)
                == "RSPAMD/1.3 76 the HTTP header is longer than 1048576 bytes\r\n")
    }

    @Test("sends no 100 Continue to an HTTP/1.0 client")
    func oldClient() async throws {
        let request = "POST /checkv2 HTTP/1.0\r\nExpect: 100-continue\r\n" + Self.length + Self.message
        #expect(try await answer(.rspamd, Array(request.utf8)).hasPrefix("HTTP/1.1 200"))
    }

    @Test(
        "answers as spamd",
        arguments: [
            ("PING SPAMC/1.5\r\n\r\n", "PONG"), ("CHECK SPAMC/1.5\r\n" + length + message, "Spam: True"),
            ("SYMBOLS SPAMC/1.5\r\n" + length + message, "test.envelope"),
            ("PROCESS SPAMC/1.5\r\n" + length + message, "*\r\nSubject: x\r\n\r\nbody"),
            ("CHECK SPAMC/1.5\r\nContent-length: 1001\r\n\r\n", "76 the message is larger"),
            (
                "TELL SPAMC/1.5\r\nMessage-class: ham\r\nSet: local\r\n" + length + message,
                "77 teaching needs a password"
            ),
        ])
    func spamd(request: String, expected: String) async throws {
        let text = try await answer(.spamd, Array(request.utf8), serve: "password-file: password")
        #expect(text.contains(expected))
    }

    @Test("answers as a milter")
    func milter() async throws {
        let packets = [
            MilterOptions.all.packet, MilterPacket(command: .endOfMessage, Array(Self.message.utf8)),
            MilterPacket(command: .quit),
        ]
        #expect(try await answer(.milter, packets.flatMap(\.octets)).contains("y550 5.7.1"))
    }

    @Test("as a milter, refuses a header in which a forged field could stand beyond the limits")
    func longHeader() async throws {
        let fields = repeatElement(MilterPacket(command: .header, Array("A\0b\0".utf8)), count: 6)
        let packets =
            [MilterOptions.all.packet] + fields + [
                MilterPacket(command: .endOfMessage), MilterPacket(command: .quit),
            ]
        #expect(try await answer(.milter, packets.flatMap(\.octets)).contains("y552 5.3.4"))
    }

    @Test("does not answer a client outside `clients`")
    func stranger() async throws {
        #expect(
            try await answer(.spamd, Array("PING SPAMC/1.5\r\n\r\n".utf8), serve: "clients: [192.0.2.1]")
                .isEmpty)
    }

    @Test("has a handler that pauses its listener after a failed accept")
    func acceptBackoff() async throws {
        let listener = try await PeerSocket.accept(at: Loopback().descriptor) { _ in }
        defer { listener.close(promise: nil) }
        try await listener.pipeline.containsHandler(type: AcceptBackoffHandler.self).get()
    }

    @Test("unpacks no more than the size limit")
    func zlib() throws {
        let packed: [UInt8] = [120, 156, 75, 76, 164, 61, 0, 0, 122, 71, 37, 229]
        #expect(try Decompression.zlib(packed, octetsMost: 100) == Array(repeating: 0x61, count: 100))
        #expect(throws: NeighbourFailure.self) { try Decompression.zlib(packed, octetsMost: 99) }
    }

    @Test("reads Exim's envelope and client, and hides the server's own Received fields from the rules")
    func envelopeFromHeader() throws {
        let clock: @Sendable () -> Timestamp = { Timestamp(seconds: 1000) }
        let filter = MailFilter(FilterEnvironment(clock: clock), more: [])
        filter.adopt(
            try ConfigurationFixture.parse(ConfigurationFixture.text("filter: {model: {mode: off}}")))
        let server = FilterServer(filter, clock: clock)
        let sent =
            "Received: from pc ([10.0.0.1]) by mail.a.test\r\nX-Envelope-To: forged@b.test\r\n\r\nbody\r\n"
        let added = """
            X-Envelope-From: <ann@a.test>
            X-Envelope-To: bob@b.test, carl@b.test
            Received: from localhost ([127.0.0.1]) by mx.b.test
            Received: from mail.a.test ([192.0.2.1]) by mx.b.test with esmtp (Exim 4.96)

            """
        let (octets, context) = server.envelope(fromHeaderOf: HandedMessage(Array((added + sent).utf8)))
        #expect(context.client == IPAddress("192.0.2.1") && context.reverseName == .confirmed("mail.a.test"))
        #expect(context.reversePath?.description == "ann@a.test")
        #expect(context.recipients.map(\.description) == ["bob@b.test", "carl@b.test"])
        #expect(String(decoding: octets.piece(0) ?? [], as: UTF8.self).hasSuffix("carl@b.test\r\n" + sent))
    }
}
