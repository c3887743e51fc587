import HummingbirdCore
import Logging
import NIOCore
import NIOHTTPTypesHTTP1

extension HTTPServerBuilder {
    /// HTTP/1 that closes the connections which it has accepted but never serves.
    ///
    /// A server that is cancelled drops those connections, and NIO aborts the process if one is dropped while it is open.
    static func guardedHTTP1(idleTimeout: Duration) -> HTTPServerBuilder {
        HTTPServerBuilder { responder in
            GuardedChannel(
                http: HTTP1Channel(
                    responder: responder, configuration: .init(idleTimeout: TimeAmount(idleTimeout))))
        }
    }
}

private struct GuardedChannel: ServerChildChannel {
    final class Value: ServerChildChannelValue {
        let connection: HTTP1Channel.Value
        var channel: any Channel { connection.channel }

        init(_ connection: HTTP1Channel.Value) { self.connection = connection }

        deinit {
            // NIO keeps this closure, and so the connection, until it is closed.
            channel.closeFuture.whenComplete { [connection] _ in withExtendedLifetime(connection) {} }
            channel.close(promise: nil)
        }
    }

    let http: HTTP1Channel

    func setup(channel: any Channel, logger: Logger) -> EventLoopFuture<Value> {
        http.setup(channel: channel, logger: logger).map(Value.init).flatMapThrowing { value in
            let pipeline = channel.pipeline.syncOperations
            let codec = try pipeline.handler(type: HTTP1ToHTTPServerCodec.self)
            try pipeline.addHandler(ConnectionRules(), position: .before(codec))
            return value
        }
    }

    func handle(value: Value, logger: Logger) async {
        defer { withExtendedLifetime(value) {} }
        await http.handle(value: value.connection, logger: logger)
    }
}
