import AdminProtocol
import Cryptography
import FilterPolicy
import FilterService
import FilterValues
import Foundation
import HTTPMessages
import MailValues
import MessageAnalysis
import MessageFormat
import MilterAndSpamdProtocols
import NodeConfiguration

/// rspamd's HTTP protocol. The fields `File`, `Path` and `Shm` are ignored, because they would let a client read files.
extension FilterServer {
    /// The head has one field for each recipient, and an address may have 254 octets.
    static let headOctetsLongest = 1 << 20

    func serveHTTP(_ socket: PeerSocket, name: String) async throws(NeighbourFailure) {
        var reader = HTTPReader(headOctetsMost: Self.headOctetsLongest, bodyOctetsMost: plan.messageOctets)
        let start = try await socket.within(Self.timeouts.request) { await Self.start(from: socket) }
        let isExim = start.starts(with: Self.eximLine)
        reader.take(
            isExim ? Array("POST /checkv2 HTTP/1.0".utf8) + start.dropFirst(Self.eximLine.count) : start)
        var isLast = false
        while !isLast {
            isLast = try await socket.within(Self.timeouts.request) { () async throws(NeighbourFailure) in
                let (reply, isLast): (HTTPReply, Bool)
                do throws(RequestError) {
                    guard let (head, body) = try await Self.request(from: socket, &reader) else {
                        return true
                    }
                    guard !isExim else {
                        let answer = await check(HandedMessage(body), head.fields, name: name)
                        try? await socket.write(answer.forExim)
                        return true
                    }
                    (reply, isLast) = (
                        try await answer(head, body, name: name),
                        head.isLast || head.fields["connection"]?.lowercased() != "keep-alive"
                    )
                } catch {
                    guard !isExim else {
                        try await socket.write(Array("RSPAMD/1.3 \(Exit.badProtocol) \(error)\r\n".utf8))
                        return true
                    }
                    (reply, isLast) = (Self.json(["error": error.description], status: error.status), true)
                }
                try await socket.write(reply.octets(isLast: isLast))
                return isLast
            }
        }
    }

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

    private static func request(
        from socket: PeerSocket, _ reader: inout HTTPReader
    ) async throws(RequestError) -> (HTTPHead, [UInt8])? {
        var head: HTTPHead?
        while true {  // ends: with the connection
            if head == nil {
                head = try reader.head()
                if head?.expectsContinue == true { try? await socket.write(HTTPReply.continueOctets) }
            }
            if let head, let body = try reader.body() { return (head, body) }
            guard let octets = await socket.read() else { return nil }
            reader.take(octets)
        }
    }

    private func answer(
        _ head: HTTPHead, _ body: [UInt8], name: String
    ) async throws(RequestError) -> HTTPReply {
        let path = head.path.lowercased()
        if path == "/ping" { return HTTPReply(type: "text/plain", body: Array("pong\r\n".utf8)) }
        guard ["/checkv2", "/learnspam", "/learnham"].contains(path) else {
            throw RequestError(404, "the paths here are /checkv2, /learnspam, /learnham and /ping")
        }
        // A page in a browser on this machine must not be able to teach the filter.
        guard head.fields["origin"] == nil else {
            throw RequestError(403, "requests from web pages are refused")
        }
        var message = body
        switch (head.fields["compression"] ?? head.fields["content-encoding"] ?? "identity").lowercased() {
        case "identity": break
        case "zstd":
            do { message = try Decompression.zstd(body, octetsMost: plan.messageOctets) } catch {
                throw RequestError(400, error.description)
            }
        default: throw RequestError(415, "send the message as it is, or compressed with zstd")
        }
        guard !message.isEmpty else {
            throw RequestError(400, "send the message as the body; File, Path and Shm are ignored")
        }
        guard path != "/checkv2" else {
            return Self.json(await check(HandedMessage(message), head.fields, name: name))
        }
        if let password = plan.settings.password,
            !isEqualInConstantTime(
                SHA256.digest(of: password), SHA256.digest(of: Array((head.fields["password"] ?? "").utf8)))
        {
            throw RequestError(403, "the password is wrong")
        }
        do throws(AdminProblem) {
            let by = name + (head.fields["deliver-to"].map { " for \($0)" } ?? "")
            try await filter.teach([try filter.lesson(from: message, isSpam: path == "/learnspam", by: by)])
        } catch { throw RequestError(error.code == .badRequest ? 400 : 503, error.description) }
        return Self.json(["success": true])
    }

    private func check(
        _ message: HandedMessage, _ fields: [String: String], name: String
    ) async -> CheckAnswer {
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

    private static func json(_ value: some Encodable, status: Int = 200) -> HTTPReply {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        return HTTPReply(status, body: Array((try? encoder.encode(value)) ?? Data()))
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
