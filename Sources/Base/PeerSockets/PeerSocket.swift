import Glibc
import MailValues
import MilterAndSpamdProtocols
import NIOCore
import NIOPosix
import Synchronization

/// A connection to or from a neighbour. One task uses it at a time, and it reads only when asked.
final class PeerSocket: Sendable {
    static let closed = NeighbourFailure("it closed the connection")

    private let channel: any Channel
    private let input: AsyncStream<[UInt8]>

    private init(_ channel: any Channel, input: AsyncStream<[UInt8]>) {
        self.channel = channel
        self.input = input
    }

    deinit { close() }

    var peerAddress: String? { channel.remoteAddress?.ipAddress }

    static func connect(
        to address: NeighbourAddress, timeout: Duration
    ) async throws(NeighbourFailure) -> PeerSocket {
        let bootstrap = ClientBootstrap(group: MultiThreadedEventLoopGroup.singleton).connectTimeout(
            TimeAmount(timeout)
        )
        .channelOption(.autoRead, value: false)
        do {
            let channel =
                switch address {
                case .unix(let path): try await bootstrap.connect(unixDomainSocketPath: path).get()
                case .tcp(let host, let port): try await bootstrap.connect(host: host, port: Int(port)).get()
                }
            let (input, feed) = AsyncStream.makeStream(of: [UInt8].self)
            try await channel.pipeline.addHandler(Feeder(feed)).get()
            return PeerSocket(channel, input: input)
        } catch {
            let cause = (error as? NIOConnectionError)?.connectionErrors.first?.error ?? error
            let text = (cause as? IOError).map { String(cString: strerror($0.errnoCode)) }
            throw NeighbourFailure(
                "cannot connect: "
                    + (text ?? (cause is ChannelError ? "timed out" : "the name cannot be resolved")))
        }
    }

    /// Accepts connections at a listening socket, which it then owns, until the result is closed.
    static func accept(
        at descriptor: CInt, _ accepted: @escaping @Sendable (PeerSocket) -> Void
    ) async throws -> any Channel {
        try await ServerBootstrap(group: MultiThreadedEventLoopGroup.singleton).childChannelOption(
            .autoRead, value: false
        )
        // Without it, the loop spins while the process has no free descriptors.
        .serverChannelInitializer { channel in
            channel.eventLoop.makeCompletedFuture {
                try channel.pipeline.syncOperations.addHandler(AcceptBackoffHandler())
            }
        }
        // spamc and Exim close their side after the request.
        .childChannelOption(.allowRemoteHalfClosure, value: true)
        .childChannelInitializer { channel in
            let (input, feed) = AsyncStream.makeStream(of: [UInt8].self)
            return channel.pipeline.addHandler(Feeder(feed) { accepted(PeerSocket($0, input: input)) })
        }.withBoundSocket(descriptor).get()
    }

    /// Nil at the end of the connection, and if the task is cancelled.
    func read() async -> [UInt8]? {
        channel.read()
        for await octets in input { return octets }
        return nil
    }

    func write(_ octets: [UInt8]) async throws(NeighbourFailure) {
        do { try await channel.writeAndFlush(ByteBuffer(bytes: octets)).get() } catch { throw Self.closed }
    }

    /// Closes the connection if `body` takes longer, which ends its reads and writes.
    func within<Value>(
        _ limit: Duration, _ body: () async throws(NeighbourFailure) -> Value
    ) async throws(NeighbourFailure) -> Value {
        let end = NIODeadline.now() + TimeAmount(limit)
        let timer = channel.eventLoop.scheduleTask(deadline: end) { [channel] in channel.close(promise: nil) }
        defer { timer.cancel() }
        do { return try await body() } catch {
            throw NIODeadline.now() < end
                ? error : NeighbourFailure("no answer within \(limit.wholeMilliseconds) ms")
        }
    }

    func close() { channel.close(promise: nil) }
}

private final class Feeder: ChannelInboundHandler, Sendable {
    typealias InboundIn = ByteBuffer

    private let feed: AsyncStream<[UInt8]>.Continuation
    private let onActive: @Sendable (any Channel) -> Void
    private let pending = Mutex<[UInt8]>([])

    init(
        _ feed: AsyncStream<[UInt8]>.Continuation,
        onActive: @escaping @Sendable (any Channel) -> Void = { _ in }
    ) {
        self.feed = feed
        self.onActive = onActive
    }

    func handlerAdded(context: ChannelHandlerContext) {
        context.channel.closeFuture.whenComplete { [self] _ in finish() }
    }

    func channelActive(context: ChannelHandlerContext) { onActive(context.channel) }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        let buffer = Self.unwrapInboundIn(data)
        pending.withLock { $0 += buffer.readableBytesView }
    }

    /// One element for each `read`.
    func channelReadComplete(context: ChannelHandlerContext) {
        if !deliver() { context.read() }
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        if event as? ChannelEvent == .inputClosed { finish() }
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) { context.close(promise: nil) }

    private func finish() {
        _ = deliver()
        feed.finish()
    }

    private func deliver() -> Bool {
        let octets = pending.withLock { exchange(&$0, with: []) }
        if !octets.isEmpty { feed.yield(octets) }
        return !octets.isEmpty
    }
}
