import Glibc
import NIOCore

/// What a session sends, on its way to its socket.
///
/// It goes straight there, as long as the socket takes it: a reply is a few dozen octets, and the way through the
/// channel would cost as much as the system's part of it. What the socket does not take at once goes by the
/// channel, and until that has left all else goes behind it. With TLS the session writes to `TLSHandler`, and the
/// records that this makes go the same way.
///
/// Lives on the event loop of its channel, where nothing closes the socket unless the channel is told in the same
/// step: what `isActive` says is true of the descriptor.
final class SessionOutput {
    private var channel: (any Channel)?
    private var descriptor: CInt?
    private var tls: TLSHandler?
    /// Writes that the channel has not finished.
    private(set) var writesInChannel = 0

    /// The channel is active, and nothing stands between this and the socket.
    func begin(_ context: ChannelHandlerContext) {
        channel = context.channel
        // `withUnsafeTransportIfAvailable` casts to a constrained protocol type, which the runtime resolves by name each time.
        descriptor = (context.channel as? any NIOTransportAccessibleChannelCore)?.socketDescriptor
    }

    /// Whether the peer has sent octets that were not read yet.
    var hasUnreadInput: Bool {
        guard let descriptor, channel?.isActive == true else { return false }
        var octet: UInt8 = 0
        return recv(descriptor, &octet, 1, CInt(MSG_PEEK | MSG_DONTWAIT)) > 0
    }

    /// All that is written from here on is encrypted.
    func begin(_ tls: TLSHandler) { self.tls = tls }

    /// The channel is gone.
    func end() {
        channel = nil
        descriptor = nil
        tls = nil
    }

    func write(_ octets: UnsafeRawBufferPointer, _ context: ChannelHandlerContext) {
        if let tls { return tls.send(octets) }
        let sent = sendAtOnce(octets)
        guard sent < octets.count else { return }
        let rest = UnsafeRawBufferPointer(rebasing: octets[sent...])
        writeToChannel(ByteBuffer(bytes: rest), context, promise: nil)
    }

    /// The last octets before the channel is closed, which the caller does right after. With TLS they share a write
    /// with its close_notify, without TLS a packet with the FIN.
    func writeLast(_ octets: UnsafeRawBufferPointer, _ context: ChannelHandlerContext) {
        if let tls { return tls.append(octets) }
        let sent = sendAtOnce(octets, flags: MSG_MORE)
        guard sent > 0, sent == octets.count, let descriptor else {
            return write(UnsafeRawBufferPointer(rebasing: octets[sent...]), context)
        }
        // Not left to close(2): with unread input it resets the connection and drops what MSG_MORE has held back.
        shutdown(descriptor, CInt(SHUT_WR))
    }

    /// `promise` is kept when all octets have left.
    func write(_ octets: ByteBuffer, _ context: ChannelHandlerContext, promise: EventLoopPromise<Void>?) {
        var rest = octets
        rest.moveReaderIndex(forwardBy: rest.withUnsafeReadableBytes { sendAtOnce($0) })
        guard rest.readableBytes > 0 else {
            promise?.succeed()
            return
        }
        writeToChannel(rest, context, promise: promise)
    }

    /// The number of octets that the socket took. An error is the channel's to find, and to report.
    private func sendAtOnce(_ octets: UnsafeRawBufferPointer, flags: Int = 0) -> Int {
        guard let descriptor, let channel, writesInChannel == 0, channel.isActive else { return 0 }
        return max(
            0, send(descriptor, octets.baseAddress, octets.count, CInt(MSG_NOSIGNAL | MSG_DONTWAIT | flags)))
    }

    private func writeToChannel(
        _ octets: ByteBuffer, _ context: ChannelHandlerContext, promise: EventLoopPromise<Void>?
    ) {
        guard descriptor != nil else { return context.writeAndFlush(NIOAny(octets), promise: promise) }
        let written = context.eventLoop.makePromise(of: Void.self)
        writesInChannel += 1
        written.futureResult.assumeIsolated().whenComplete { _ in self.writesInChannel -= 1 }
        if let promise { written.futureResult.cascade(to: promise) }
        context.writeAndFlush(NIOAny(octets), promise: written)
    }
}

extension NIOTransportAccessibleChannelCore {
    fileprivate var socketDescriptor: CInt? { try? withUnsafeTransport { $0 as? CInt } }
}
