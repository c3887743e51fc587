import HTTPMessages
import HTTPTypes
import Hummingbird
import MailValues
import NIOCore
import NIOEmbedded
import NIOHTTP1
import NIOHTTPTypesHTTP1
import NIOPosix

/// Runs the HTTP/1 decoder and encoder of Hummingbird's server over an `HTTPSession`, one request at a time.
///
/// Their channel has no socket. It must stay on one thread, so this actor runs on an event loop.
actor HTTPConnection {
    /// `HTTPFields` aborts the process at 65,535.
    static let fieldsMost = 60_000
    /// The decoder gets this much at a time, so that few pipelined requests wait in decoded form.
    private static let sliceOctets = 4096

    private let executor = MultiThreadedEventLoopGroup.singleton.next().executor
    private let session: any HTTPSession
    private var input: ArraySlice<UInt8>
    /// The decoder has failed. The requests before that are still answered.
    private var isBroken = false

    nonisolated var unownedExecutor: UnownedSerialExecutor { executor.asUnownedSerialExecutor() }

    init(_ session: any HTTPSession, input: [UInt8]) {
        self.session = session
        self.input = input[...]
    }

    func run() async {
        var limits = NIOHTTPDecoderLimitConfiguration()
        (limits.maxHeaderFieldSize, limits.maxHeaderListSize) = (
            session.limits.headOctets, session.limits.headOctets
        )
        limits.maxHeaderFieldCount = Self.fieldsMost
        let decoder = ByteToMessageHandler(HTTPRequestDecoder(limitConfiguration: limits))
        let channel = EmbeddedChannel(handlers: [HTTPResponseEncoder(), decoder])
        defer { _ = try? channel.finish() }
        do {
            while let (head, body) = try await receive(channel) {
                guard let parsed = try? HTTPRequest(head, secure: false, splitCookie: false),
                    parsed.path?.first == "/"
                else { throw RequestError(400, "the request has no path") }
                let response = try await session.respond(to: Request(head: parsed, body: .init(buffer: body)))
                // The decoder stops after a request for an upgrade.
                let isLast =
                    !head.isKeepAlive || head.version != .http1_1 || head.headers.contains(name: "upgrade")
                    || response.headers[.connection] == "close"
                try await send(response, isLast: isLast, withBody: head.method != .HEAD, channel)
                if isLast { return }
            }
        } catch {
            let refusal = session.refusal(error as? RequestError ?? RequestError(500, "the request failed"))
            try? await send(refusal, isLast: true, withBody: true, channel)
        }
    }

    private func receive(_ channel: EmbeddedChannel) async throws -> (HTTPRequestHead, ByteBuffer)? {
        var limits = session.limits
        let end = session.now + limits.time
        var tooLarge: RequestError {
            RequestError(413, "the request is larger than \(limits.bodyOctets) bytes")
        }
        var (head, body, octets) = (HTTPRequestHead?.none, ByteBuffer(), 0)
        while true {  // ends: with the request, the connection or the time limit
            switch try channel.readInbound(as: HTTPServerRequestPart.self) {
            case .head(let part):
                head = part
                guard part.headers[canonicalForm: "transfer-encoding"].count <= 1 else {
                    throw RequestError(501, "the only transfer coding is chunked")
                }
                let length = part.headers.first(name: "content-length").flatMap { UInt64($0) } ?? 0
                if length > limits.bodyOctets || part.headers.contains(name: "transfer-encoding") {
                    limits.bodyOctets = await session.bodyOctets(
                        for: HTTPFields(part.headers, splitCookie: false))
                }
                guard length <= limits.bodyOctets else { throw tooLarge }
                // RFC 9110 §10.1.1
                if part.version == .http1_1,
                    part.headers.first(name: "expect")?.lowercased() == "100-continue"
                {
                    await session.write(head: HTTPReply.continueOctets, body: [])
                }
            case .body(let part):
                body.writeImmutableBuffer(part)
                guard body.readableBytes <= limits.bodyOctets else { throw tooLarge }
            case .end: return head.map { ($0, body) }
            case nil:
                let room = head == nil ? limits.headOctets - octets : .max
                guard room > 0 else {
                    throw RequestError(431, "the HTTP header is longer than \(limits.headOctets) bytes")
                }
                guard
                    let count = try await feed(
                        channel, upTo: room, until: end, isIdle: head == nil && octets == 0)
                else { return nil }
                octets += count
            }
        }
    }

    /// Gives the decoder more octets, and returns their number.
    private func feed(
        _ channel: EmbeddedChannel, upTo room: Int, until end: Timestamp, isIdle: Bool
    ) async throws -> Int? {
        guard !isBroken else { throw RequestError(400, "the request is not valid HTTP/1.1") }
        if input.isEmpty {
            let left = end - session.now
            guard left > .zero, let more = await session.read(timeout: left, isIdle: isIdle) else {
                return nil
            }
            input = more[...]
        }
        let slice = input.prefix(min(room, Self.sliceOctets))
        input = input.dropFirst(slice.count)
        isBroken = (try? channel.writeInbound(ByteBuffer(bytes: slice))) == nil
        return slice.count
    }

    private func send(
        _ response: Response, isLast: Bool, withBody: Bool, _ channel: EmbeddedChannel
    ) async throws {
        let body = try await Collector.octets(of: response.body)
        var head = response.head
        // For HEAD, a router has already dropped the body and kept its length.
        if withBody { head.headerFields[.contentLength] = "\(body.count)" }
        if isLast { head.headerFields[.connection] = "close" }
        try channel.writeOutbound(HTTPServerResponsePart.head(HTTPResponseHead(head)))
        let encoded = try channel.readOutbound(as: ByteBuffer.self) ?? ByteBuffer()
        await session.write(head: Array(buffer: encoded), body: withBody ? body : [])
    }
}

private final class Collector: ResponseBodyWriter {
    private var octets: [UInt8] = []

    static func octets(of body: ResponseBody) async throws -> [UInt8] {
        let collector = Collector()
        try await body.write(collector)
        return collector.octets
    }

    func write(_ buffer: ByteBuffer) { octets += buffer.readableBytesView }
    func finish(_ trailingHeaders: HTTPFields?) {}
}
