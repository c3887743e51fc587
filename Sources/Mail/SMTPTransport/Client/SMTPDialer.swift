package import SMTPProtocol
import Synchronization

/// Opens sessions with next hops over TCP.
package final class SMTPDialer: Dialer {
    private let lanes: EventLoopLanes
    private let tlsContext: TLSClientContext?
    private let settings: DialerSettings
    private let certificate = Mutex<ClientCertificate?>(nil)

    /// If `clientTLS` is nil, TLS is never used, and a dial to a target that requires it fails.
    package init(
        lanes: EventLoopLanes, clientTLS: TLSClientContext?, settings: DialerSettings = DialerSettings()
    ) {
        self.lanes = lanes
        tlsContext = clientTLS
        self.settings = settings
    }

    /// Applies to new connections.
    package func present(_ new: ClientCertificate?) { certificate.withLock { $0 = new } }

    /// Uses the caller's event loop, if it runs on one.
    ///
    /// If the task is cancelled, the connection is closed at once: a slow host could hold it for minutes.
    package func dial(_ target: DialTarget) async throws(DialError) -> any ClientConnection {
        var target = target
        let tlsContext = certificate.withLock { $0 }?.context(for: target.hostName) ?? self.tlsContext
        if tlsContext == nil && target.tls == .may { target.tls = .none }
        let lane = lanes.current ?? lanes.next()
        let handler = ClientHandler(target: target, settings: settings, tlsContext: tlsContext, on: lane)
        let result = await withTaskCancellationHandler {
            await withCheckedContinuation { (opening: ClientHandler.Opening) in
                if !lane.runLater({ handler.open(opening) }) {
                    opening.resume(returning: .failure(.notConnected(detail: "the node is stopping")))
                }
            }
        } onCancel: {
            lane.runLater { handler.giveUp() }
        }
        return try result.get()
    }
}
