import AdminProtocol
import Cryptography
import FilterPolicy
import FilterService
import FilterValues
import Foundation
import HTTPMessages
import HTTPServing
import HTTPTypes
import Hummingbird
import MailValues
import MessageAnalysis
import MessageFormat
import MilterAndSpamdProtocols
import NIOCore
import NodeConfiguration
import PeerSockets

/// rspamd's HTTP protocol. The fields `File`, `Path` and `Shm` are ignored, because they would let a client read files.
extension FilterServer {
    /// The head has one field for each recipient, and an address may have 254 octets.
    static let headOctetsLongest = 1 << 20

    func serveHTTP(_ socket: PeerSocket, name: String) async throws(NeighbourFailure) {
        let start = try await socket.within(Self.timeouts.request) { await Self.start(from: socket) }
        let isExim = start.starts(with: Self.eximLine)
        let first =
            isExim ? Array("POST /checkv2 HTTP/1.0".utf8) + start.dropFirst(Self.eximLine.count) : start
        await Session(server: self, socket: socket, name: name, isExim: isExim).serve(after: first)
    }

    private struct Session: HTTPSession {
        let server: FilterServer
        let socket: PeerSocket
        let name: String
        let isExim: Bool

        var limits: Limits { (headOctetsLongest, server.plan.messageOctets, timeouts.request) }
        var now: Timestamp { Timestamp(milliseconds: Int64(NIODeadline.now().uptimeNanoseconds / 1_000_000)) }

        func read(timeout: Duration, isIdle: Bool) async -> [UInt8]? {
            try? await socket.within(timeout) { await socket.read() }
        }

        func write(head: [UInt8], body: [UInt8]) async {
            try? await socket.within(limits.time) { try? await socket.write(isExim ? body : head + body) }
        }

        func respond(to request: Request) async throws -> Response {
            guard !isExim else {
                let message = HandedMessage(Array(buffer: try await request.body.collect(upTo: .max)))
                return .octets(
                    await server.check(message, request.headers, name: name).forExim, type: "text/plain")
            }
            var response = try await routes.respond(to: request, context: SessionContext(self))
            if request.headers[.connection]?.lowercased() != "keep-alive" {
                response.headers[.connection] = "close"
            }
            return response
        }

        func refusal(_ error: RequestError) -> Response {
            isExim
                ? .text("RSPAMD/1.3 \(Exit.badProtocol) \(error)\r\n")
                : .json(["error": error.description], status: .init(code: error.status))
        }
    }

    private static let routes: RouterResponder<SessionContext<Session>> = {
        let router = Router(context: SessionContext<Session>.self, options: .caseInsensitive)
        let unknown = RequestError(404, "the paths here are /checkv2, /learnspam, /learnham and /ping")
        router.middlewares.add(NoRoute { $1.client.refusal(unknown) })
        // Clients differ in the methods that they use.
        for method in [HTTPRequest.Method.get, .head, .post, .put, .options] {
            router.on("ping", method: method) { _, _ in Response.text("pong\r\n", type: "text/plain") }
            for (path, isSpam) in [("checkv2", nil), ("learnspam", true), ("learnham", false)] {
                router.on(RouterPath(path), method: method) {
                    try await $1.client.server.answer($0, teaching: isSpam, name: $1.client.name)
                }
            }
        }
        return router.buildResponder()
    }()

    /// With `variant=rspamd`, Exim sends this in place of HTTP's request line. The rest is as for `/checkv2`.
    private static let eximLine = Array("CHECK RSPAMC/1.3".utf8)

    /// Enough of the first request to recognise Exim.
    private static func start(from socket: PeerSocket) async -> [UInt8] {
        var start: [UInt8] = []
        while start.count < eximLine.count, eximLine.starts(with: start), let more = await socket.read() {
            start += more
        }
        return start
    }

    /// Checks the message if `isSpam` is nil.
    private func answer(_ request: Request, teaching isSpam: Bool?, name: String) async throws -> Response {
        let fields = request.headers
        // A page in a browser on this machine must not be able to teach the filter.
        guard fields["origin"] == nil else {
            throw RequestError(403, "requests from web pages are refused")
        }
        var message = Array(buffer: try await request.body.collect(upTo: .max))
        switch (fields["compression"] ?? fields["content-encoding"] ?? "identity").lowercased() {
        case "identity": break
        case "zstd":
            do { message = try Decompression.zstd(message, octetsMost: plan.messageOctets) } catch {
                throw RequestError(400, error.description)
            }
        default: throw RequestError(415, "send the message as it is, or compressed with zstd")
        }
        guard !message.isEmpty else {
            throw RequestError(400, "send the message as the body; File, Path and Shm are ignored")
        }
        guard let isSpam else { return .json(await check(HandedMessage(message), fields, name: name)) }
        if let password = plan.settings.password,
            !isEqualInConstantTime(
                SHA256.digest(of: password), SHA256.digest(of: Array((fields["password"] ?? "").utf8)))
        {
            throw RequestError(403, "the password is wrong")
        }
        do throws(AdminProblem) {
            let by = name + (fields["deliver-to"].map { " for \($0)" } ?? "")
            try await filter.teach([try filter.lesson(from: message, isSpam: isSpam, by: by)])
        } catch { throw RequestError(error.code == .badRequest ? 400 : 503, error.description) }
        return .json(["success": true])
    }

    private func check(_ message: HandedMessage, _ fields: HTTPFields, name: String) async -> CheckAnswer {
        let recipients = Self.addresses(in: fields["rcpt"] ?? fields["deliver-to"] ?? "")
        var context = context(
            client: fields["ip"].flatMap { IPAddress($0) },
            account: fields["user"].flatMap { $0.isEmpty ? nil : $0 }, sender: fields["from"],
            recipients: recipients)
        context.helloName = fields["helo"]
        if let host = fields["hostname"], !host.isEmpty, host != "unknown", host.first != "[" {
            context.reverseName = .confirmed(host.lowercased())
        }
        let hasOwnHop = context.client != nil && message.view.newestHop?.address == context.client
        let verdict = await filter.verdict(
            forNeighbour: message.octets(withoutHops: hasOwnHop ? 1 : 0), context,
            askedBy: name + (fields["queue-id"].map { ", queue id \($0)" } ?? ""))
        return CheckAnswer(verdict, message.view, removing: fieldsToRemove(from: message))
    }

    /// The protocol has one number for each name, and 0 means all fields of that name.
    private func fieldsToRemove(from message: HandedMessage) -> [String: Int] {
        let rules = plan.headerRules
        let header = HandedHeader(message.octets, rules: rules)
        var names = rules.removesSpamFields ? HeaderRules.spamFields : []
        if header.isTooLong { names.append("authentication-results") }
        return Dictionary(names.map { ($0, 0) } + header.forgeries.map { ($0.name, $0.number) }) { _, _ in 0 }
    }
}

/// The answer to `/checkv2`.
private struct CheckAnswer: Encodable {
    struct Symbol: Encodable {
        var name: String
        var score: Double
        var options: [String]
    }

    struct Header: Encodable {
        var value: String
        var order = 0
    }

    struct Milter: Encodable {
        enum CodingKeys: String, CodingKey { case added = "add_headers", removed = "remove_headers" }
        var added: [String: Header] = [:]
        var removed: [String: Int]
    }

    enum CodingKeys: String, CodingKey {
        case score, action, symbols, messages, milter
        case isSkipped = "is_skipped", required = "required_score", messageID = "message-id"
    }

    var isSkipped = false
    var score: Double
    var required: Double
    var action: String
    var symbols: [String: Symbol] = [:]
    var messages: [String: String] = [:]
    var messageID: String
    var milter: Milter

    init(_ verdict: NeighbourVerdict, _ view: MessageView, removing: [String: Int]) {
        milter = Milter(removed: removing)
        (score, required) = (verdict.sheet.score, verdict.required)
        messageID = view.field("message-id").flatMap { messageIDText($0.raw) } ?? "undef"
        messages["smtp_message"] = verdict.refusal?.text
        // rspamd has no hold. What must not be delivered is refused, so that its sender learns of it.
        action =
            switch verdict.action {
            case .accept: "no action"
            case .tag, .quarantine: "add header"
            case .greylist, .tempfail: "soft reject"
            case .hold, .reject, .discard: "reject"
            }
        for line in verdict.sheet.lines {
            symbols[line.finding.name] = Symbol(
                name: line.finding.name, score: line.points, options: [ScoreSheet.cut(line.finding.evidence)])
        }
        for field in verdict.fields.map(\.octets) {
            let name = field.prefix { $0 != 0x3A }
            let value = field.dropFirst(name.count + 2).dropLast(2).filter { $0 != 0x0D }
            milter.added[String(decoding: name, as: UTF8.self)] = Header(
                value: String(decoding: value, as: UTF8.self))
        }
    }

    /// Exim's `spam` condition is true if the score reaches the second number. With rspamd, that means `reject`.
    var forExim: [UInt8] {
        func text(_ points: Double) -> String { "\((points * 100).rounded() / 100)" }
        let isRejected = action == "reject"
        var lines = [
            "RSPAMD/1.3 0 EX_OK",
            "Metric: default; \(isRejected ? "True" : "False"); \(text(score)) / \(text(isRejected ? score : score + 1)) / 0.0",
            "Action: \(action)",
        ]
        for (name, symbol) in symbols.sorted(by: { $0.key < $1.key }) {
            lines.append("Symbol: \(name)(\(text(symbol.score)))")
        }
        return Array(lines.map { $0 + "\r\n" }.joined().utf8)
    }
}
