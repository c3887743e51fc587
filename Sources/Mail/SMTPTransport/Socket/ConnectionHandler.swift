import Glibc
import SMTPProtocol

/// Receives the events of one `Connection`, on its event loop.
///
/// Sending never calls the handler. `start`, `startTLS` and `close` can call `closed` before they return.
protocol ConnectionHandler: AnyObject {
    /// An outgoing connection is established.
    func connected()
    /// The octets of one read, decrypted if TLS is on. They are valid only during the call.
    func received(_ octets: UnsafeRawBufferPointer)
    /// Called before the first decrypted octet.
    func tlsEstablished(_ facts: TLSFacts)
    /// The socket has accepted all output that was waiting.
    func outputDrained()
    /// The peer sends no more, but may still read. If the handler returns true, it closes the connection itself.
    func staysAfterInput() -> Bool
    func timerFired()
    /// Called exactly once, as the last call.
    func closed(_ reason: CloseReason)
}

extension ConnectionHandler {
    func connected() {}
    func tlsEstablished(_ facts: TLSFacts) {}
    func outputDrained() {}
    func staysAfterInput() -> Bool { false }
    func timerFired() {}
}

/// Why a connection ended.
enum CloseReason: Error, Equatable, CustomStringConvertible {
    case closedByUs
    case closedByPeer
    case systemError(CInt)
    /// EADDRNOTAVAIL from connect(2). From bind(2) it means a wrong source address.
    case noLocalPort
    case tls(TLSError)

    /// For logs and delivery reports.
    var description: String {
        switch self {
        case .closedByUs: "cut off by us"
        case .closedByPeer, .systemError(EPIPE): "the peer closed the connection"
        case .systemError(ETIMEDOUT): "connection timed out"
        case .systemError(ECONNREFUSED): "connection refused"
        case .systemError(ECONNRESET): "connection reset by the peer"
        case .systemError(EHOSTUNREACH): "no route to host"
        case .systemError(ENETUNREACH): "network is unreachable"
        case .systemError(EADDRNOTAVAIL): "the source address is not ours"
        case .noLocalPort:
            "no local port is free (net.ipv4.ip_local_port_range), or no local address fits the destination"
        case .systemError(let code): String(cString: strerror(code))
        case .tls(let error): error.detail
        }
    }
}
