import Glibc
import Intake
import MailValues
import PeerSockets
import Services

/// Asks Dovecot's authentication service, with one connection for each login.
struct DovecotClient: Sendable {
    private let settings: ExternalLoginSettings.Dovecot
    let health: SourceHealth

    init(_ settings: ExternalLoginSettings.Dovecot) {
        self.settings = settings
        health = SourceHealth(
            "Dovecot at \(settings.socket)",
            advice:
                "its users cannot log in; check Dovecot's log, and that the node's user may write to the socket"
        )
    }

    /// Without a request, it makes only the handshake. Nil if Dovecot has failed.
    ///
    /// It also asks after many failures, because they may all be those of one user.
    func ask(_ request: [UInt8]?) async -> DovecotExchange.Step? {
        do {
            let step = try await exchange(request)
            health.succeeded()
            return step
        } catch {
            health.failed(error.description)
            return nil
        }
    }

    private func exchange(_ request: [UInt8]?) async throws(NeighbourFailure) -> DovecotExchange.Step {
        let socket = try await PeerSocket.connect(to: settings.socket, timeout: settings.timeout)
        defer { socket.close() }
        return try await socket.within(settings.timeout) { () async throws(NeighbourFailure) in
            var exchange = DovecotExchange()
            try await socket.write(DovecotExchange.greeting(process: getpid()))
            while true {
                let line = try await socket.readLine(octetsLongest: DovecotExchange.lineOctetsLongest)
                guard let step = try exchange.handle(line) else { continue }
                guard step == .ready, let request else { return step }
                try await socket.write(request)
            }
        }
    }
}
