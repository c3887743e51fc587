import AdminProtocol
import DNSRecords
import FilterPolicy
import FilterService
import FilterValues
import MailValues
import MessageAnalysis
import MessageFormat
import MilterAndSpamdProtocols
import NodeConfiguration
import PeerSockets
import SpamModel

extension FilterServer {
    /// The codes of sysexits.h.
    enum Exit {
        static let (data, unavailable, badProtocol, forbidden) = (65, 69, 76, 77)
    }

    func serveSpamd(_ socket: PeerSocket, name: String) async throws(NeighbourFailure) {
        try await socket.within(Self.timeouts.request) { () async throws(NeighbourFailure) in
            let answer: [UInt8]
            do throws(NeighbourFailure) {
                let (request, message) = try await readSpamd(socket)
                answer = await self.answer(request, message, name: name)
            } catch { answer = SpamdRequest.failure(Exit.badProtocol, error.description) }
            try await socket.write(answer)
        }
    }

    private func readSpamd(_ socket: PeerSocket) async throws(NeighbourFailure) -> (SpamdRequest, [UInt8]) {
        let limit = plan.messageOctets
        var (input, request): ([UInt8], SpamdRequest?) = ([], nil)
        while request?.length.map({ input.count - (request?.headOctets ?? 0) < $0 }) ?? true,
            let octets = await socket.read()
        {
            input += octets
            if request == nil { request = try SpamdRequest(input) }
            guard max(request?.length ?? 0, input.count - SpamdRequest.headOctetsLongest) <= limit else {
                throw NeighbourFailure("the message is larger than \(limit) bytes")
            }
        }
        guard let request, input.count - request.headOctets >= request.length ?? 0 else {
            throw NeighbourFailure("the request ends too early")
        }
        let body = Array(input.dropFirst(request.headOctets).prefix(request.length ?? .max))
        return (
            request,
            request.fields["compress"] == nil ? body : try Decompression.zlib(body, octetsMost: limit)
        )
    }

    private func answer(_ request: SpamdRequest, _ message: [UInt8], name: String) async -> [UInt8] {
        let body: (NeighbourVerdict) -> [UInt8]?
        switch request.method {
        case .ping: return SpamdRequest.pong
        case .skip: return []
        case .tell: return await tell(request, message, name: name)
        case .check: body = { _ in nil }
        case .symbols:
            body = {
                Array(
                    $0.sheet.lines.filter { $0.state == .counted }.map(\.finding.name).joined(separator: ",")
                        .utf8)
            }
        case .report, .reportIfSpam:
            body = {
                request.method == .report || $0.isSpam
                    ? Array($0.page.map { $0.printable(limit: 400) + "\n" }.joined().utf8) : []
            }
        case .process, .headers:
            let header = HandedHeader(message, rules: plan.headerRules)
            body = { header.tagged(with: $0.fields.flatMap(\.octets), withBody: request.method == .process) }
        }
        let (octets, context) = envelope(fromHeaderOf: HandedMessage(message))
        let verdict = await filter.verdict(forNeighbour: octets, context, askedBy: name)
        if verdict.action == .tempfail {
            return SpamdRequest.failure(Exit.unavailable, "the message could not be checked")
        }
        // Exim compares the two numbers, and ignores the word.
        let score =
            verdict.isSpam
            ? max(verdict.sheet.score, verdict.required) : min(verdict.sheet.score, verdict.required - 0.1)
        func text(_ points: Double) -> String { "\((points * 10).rounded() / 10)" }
        return request.answer(
            isSpam: verdict.isSpam, score: text(score), required: text(verdict.required), body: body(verdict))
    }

    /// The protocol has no envelope. As in SpamAssassin, the client is the first host that is not ours. Without one,
    /// the message comes from inside.
    func envelope(fromHeaderOf message: HandedMessage) -> (MessageOctets, MailContext) {
        let hops = message.view.hops
        let index =
            hops.firstIndex {
                $0.address.map { !filter.isInRelayNetworks($0) && $0.specialPurpose != .loopback } == true
            } ?? hops.firstIndex { $0.address != nil }
        let hop = index.map { hops[$0] }
        let recipients = message.envelopeField("x-envelope-to") ?? hop?.recipient ?? ""
        var context = context(
            client: hop?.address, account: nil,
            sender: message.envelopeField("x-envelope-from") ?? message.view.field("return-path")?.text,
            recipients: Self.addresses(in: recipients))
        context.helloName = hop?.helloName
        if hop?.isAuthenticated == true { context.direction = .submission }
        if let name = index.flatMap(message.reverseName) { context.reverseName = .confirmed(name) }
        return (message.octets(withoutHops: index.map { $0 + 1 } ?? 0), context)
    }

    private func tell(_ request: SpamdRequest, _ message: [UInt8], name: String) async -> [UInt8] {
        guard plan.settings.password == nil else {
            return SpamdRequest.failure(
                Exit.forbidden, "teaching needs a password, which only rspamc can send")
        }
        // `spamc -C` asks for `remote`, and fails unless the answer repeats it. Here both words mean the same lesson.
        func confirmation(_ name: String) -> [String] {
            let places = ["local", "remote"].filter {
                request.fields[name.lowercased()]?.contains($0) == true
            }
            return places.isEmpty ? [] : ["Did\(name): \(places.joined(separator: ","))"]
        }
        let (set, removed) = (confirmation("Set"), confirmation("Remove"))
        let kind = request.fields["message-class"]?.lowercased()
        let by = name + (request.fields["user"].map { " for \($0)" } ?? "")
        guard let lesson = try? filter.lesson(from: message, isSpam: kind == "spam", by: by),
            set.isEmpty || kind == "spam" || kind == "ham"
        else {
            return SpamdRequest.failure(Exit.data, "expected a message, and Message-class: spam or ham")
        }
        guard !set.isEmpty else {
            let isRemoved = !removed.isEmpty && filter.undo(lesson.features.identity, by: by) != nil
            return SpamdRequest.answer(fields: isRemoved ? removed : [])
        }
        do { try await filter.teach([lesson]) } catch {
            return SpamdRequest.failure(Exit.unavailable, error.message)
        }
        return SpamdRequest.answer(fields: set + removed)
    }
}
