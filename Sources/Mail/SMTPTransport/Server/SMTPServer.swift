import Glibc
package import MailValues
import SMTPProtocol
import Sockets

/// Serves listening sockets, and tracks their sessions.
package final class SMTPServer: Sendable {
    private let lanes: EventLoopLanes
    private let clock: @Sendable () -> Timestamp
    private let wallClock: (@Sendable () -> Timestamp)?
    private let registry = SessionRegistry()
    private let sessionNumbers = SessionNumbers()

    package init(
        lanes: EventLoopLanes, clock: @escaping @Sendable () -> Timestamp,
        wallClock: (@Sendable () -> Timestamp)? = nil
    ) {
        self.wallClock = wallClock
        self.lanes = lanes
        self.clock = clock
    }

    package var sessionCount: Int { registry.count }

    /// Whether an accepted connection still waits for its event loop or its PROXY header.
    package var hasArrivals: Bool { registry.hasArrivals }

    /// Returns a test of whether one of the sessions that are open now is still open.
    package func watchSessions() -> @Sendable () -> Bool { registry.watchPresent() }

    /// Starts to accept connections. They are spread over the event loops in turn.
    package func serve(_ socket: BoundSocket, _ settings: SMTPListenerSettings) -> OpenListener {
        let listener = ListenerContext(settings: settings, registry: registry, clock: clock)
        // Only behind a wildcard address does the kernel have to be asked, for each connection.
        let isFixed = socket.port != 0 && socket.address.octets.contains { $0 != 0 }
        let local = isFixed ? SocketAddress(socket.address, port: socket.port) : nil
        let acceptor = Acceptor(socket, on: lanes.next(), pause: settings.acceptPause) { cause in
            settings.report(
                "the listener `\(settings.name)` cannot accept connections, and keeps trying: \(cause)")
        } accepted: { [self] descriptor, client in
            let (lane, arrival) = (lanes.next(), SessionRegistry.Arrival(at: registry))
            if lane.isCurrent {
                return open(descriptor, from: client, to: local, listener, on: lane, arrival)
            }
            if !lane.runLater({ self.open(descriptor, from: client, to: local, listener, on: lane, arrival) })
            {
                close(descriptor)
            }
        }
        let port = SocketAddress(localOf: acceptor.socket.handle)?.port ?? socket.port
        return OpenListener(name: settings.name, port: port, acceptor: acceptor)
    }

    private func open(
        _ descriptor: CInt, from client: SocketAddress, to local: SocketAddress?, _ listener: ListenerContext,
        on lane: EventLoopLane, _ arrival: SessionRegistry.Arrival
    ) {
        let connection = Connection(descriptor, on: lane)
        guard let local = local ?? SocketAddress(localOf: descriptor) else { return connection.close() }
        var facts = ConnectionFacts(
            session: sessionNumbers.next(), client: client.address, clientPort: client.port,
            local: local.address, localPort: local.port)
        facts.connectedAt = wallClock?()
        if listener.settings.proxyPeers.contains(client.address) {
            ProxyHeaderHandler(connection, facts: facts, listener: listener, arrival: arrival).start()
        } else {
            withExtendedLifetime(arrival) { listener.start(connection, facts: facts) }
        }
    }

    /// After a drain, sessions may begin again.
    package func resume() { registry.resume() }

    /// Tells all sessions to end at their next command, waits, and cuts what is left after `grace`.
    package func drain(grace: Duration) async {
        registry.drain()
        await withTaskGroup(of: Void.self) { tasks in
            tasks.addTask { await self.registry.ended() }
            tasks.addTask {
                try? await Task.sleep(for: grace)
                if !Task.isCancelled { self.registry.cut() }
            }
            await tasks.next()
            tasks.cancelAll()
        }
        await registry.ended()
    }
}
