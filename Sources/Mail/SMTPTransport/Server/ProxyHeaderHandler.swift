import MailValues
import SMTPProtocol

/// Reads the PROXY header that a listed proxy sends first, then starts the session with the client's address.
final class ProxyHeaderHandler: ConnectionHandler {
    private let connection: Connection
    private let facts: ConnectionFacts
    private let listener: ListenerContext
    private var arrival: SessionRegistry.Arrival?
    private var input: [UInt8] = []

    init(
        _ connection: Connection, facts: ConnectionFacts, listener: ListenerContext,
        arrival: SessionRegistry.Arrival
    ) {
        self.connection = connection
        self.facts = facts
        self.listener = listener
        self.arrival = arrival
    }

    func start() {
        connection.start(self)
        connection.setTimer(milliseconds: listener.settings.proxyHeaderTimeout.wholeMilliseconds)
    }

    func timerFired() { connection.close() }

    func closed(_ reason: CloseReason) { arrival = nil }

    func received(_ octets: UnsafeRawBufferPointer) {
        input.append(contentsOf: octets)
        switch input.withUnsafeBytes({ ProxyHeader.parse($0) }) {
        case .incomplete:
            return
        case .invalid:
            connection.close()
        case .header(let header, let length):
            let rest = input[length...]
            listener.start(connection, facts: facts(from: header), hasInput: !rest.isEmpty)
            if !rest.isEmpty { rest.withUnsafeBytes(connection.process) }
            arrival = nil
        }
    }

    private func facts(from header: ProxyHeader) -> ConnectionFacts {
        var known = facts
        known.proxy = facts.client
        if let endpoints = header.endpoints {
            known.client = endpoints.source
            known.clientPort = endpoints.sourcePort
            known.local = endpoints.destination
            known.localPort = endpoints.destinationPort
        } else if header.isLocal {
            known.isHealthCheck = true
        } else {
            known.client = ConnectionFacts.unknownClient
            known.clientPort = 0
        }
        return known
    }
}
