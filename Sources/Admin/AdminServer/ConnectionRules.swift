import NIOCore
import NIOHTTP1

/// The rules of HTTP/1 that Hummingbird's server leaves out.
final class ConnectionRules: ChannelDuplexHandler {
    typealias InboundIn = HTTPServerRequestPart
    typealias OutboundIn = HTTPServerResponsePart

    private var unanswered = 0
    private var isClosing = false

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        guard case .head(var head) = unwrapInboundIn(data) else { return context.fireChannelRead(data) }
        // RFC 9110 §10.1.1
        if unanswered == 0, head.version == .http1_1,
            head.headers.first(name: "expect")?.lowercased() == "100-continue"
        {
            let interim = HTTPResponseHead(version: .http1_1, status: .continue)
            context.writeAndFlush(NIOAny(OutboundIn.head(interim)), promise: nil)
        }
        // RFC 9112 §9.3. The decoder stops after a request for an upgrade.
        if !head.isKeepAlive || head.version != .http1_1 || head.headers.contains(name: "upgrade") {
            head.headers.replaceOrAdd(name: "connection", value: "close")
            isClosing = true
        }
        unanswered += 1
        context.fireChannelRead(NIOAny(InboundIn.head(head)))
    }

    func write(context: ChannelHandlerContext, data: NIOAny, promise: EventLoopPromise<Void>?) {
        var part = unwrapOutboundIn(data)
        if case .end = part { unanswered -= 1 }
        if isClosing, unanswered == 1, case .head(var head) = part {
            head.headers.replaceOrAdd(name: "connection", value: "close")
            part = .head(head)
        }
        context.write(NIOAny(part), promise: promise)
    }
}
