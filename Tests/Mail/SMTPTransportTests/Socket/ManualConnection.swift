import Glibc
import SMTPProtocol

@testable import SMTPTransport

/// A connection whose event loop and peer are driven by the test, on the test's thread.
///
/// The socket keeps the boundaries of writes, so that a test can count them.
final class ManualConnection {
    /// Records what the connection reports.
    final class Seen: ConnectionHandler {
        var octets: [UInt8] = []
        var handshakes: [TLSFacts] = []
        var reasons: [CloseReason] = []
        var drains = 0
        var timers = 0
        var stays = false

        var isClosed: Bool { !reasons.isEmpty }
        var errors: [TLSError] { reasons.compactMap { if case .tls(let error) = $0 { error } else { nil } } }

        func received(_ input: UnsafeRawBufferPointer) { octets += input }
        func tlsEstablished(_ facts: TLSFacts) { handshakes.append(facts) }
        func outputDrained() { drains += 1 }
        func staysAfterInput() -> Bool { stays }
        func timerFired() { timers += 1 }
        func closed(_ reason: CloseReason) { reasons.append(reason) }
    }

    let connection: Connection
    let seen = Seen()
    private let peer: CInt

    init(keepsBoundaries: Bool = true) {
        var ends: [CInt] = [0, 0]
        let type = CInt((keepsBoundaries ? SOCK_SEQPACKET : SOCK_STREAM).rawValue)
        precondition(socketpair(AF_UNIX, type | O_NONBLOCK | O_CLOEXEC, 0, &ends) == 0)
        peer = ends[1]
        connection = Connection(ends[0], on: EventLoopLane())
        connection.start(seen)
    }

    deinit {
        connection.close()
        close(peer)
    }

    func turn(times: Int = 1) { for _ in 0..<times { connection.lane.turn(mayWait: false) } }

    func send(_ text: String) { connection.send(Array(text.utf8)) }

    /// The peer sends `octets`, and the loop turns after each slice.
    func feed(_ octets: [UInt8], slice: Int = .max) {
        let slice = min(slice, EventLoopLane.readOctets)
        for start in stride(from: 0, to: octets.count, by: slice) {
            _ = octets[start...].withUnsafeBytes {
                Glibc.send(peer, $0.baseAddress, min(slice, $0.count), CInt(MSG_NOSIGNAL))
            }
            turn()
        }
    }

    /// The next write that the peer has not read yet.
    func nextWrite() -> [UInt8]? {
        let octets = [UInt8](unsafeUninitializedCapacity: 100_000) { buffer, count in
            count = max(0, recv(peer, buffer.baseAddress, buffer.count, 0))
        }
        return octets.isEmpty ? nil : octets
    }

    func peerHalfCloses() { shutdown(peer, CInt(SHUT_WR)) }

    /// Not close(2): a child process of another test may hold a copy of the descriptor for a moment.
    func peerHangsUp() { shutdown(peer, CInt(SHUT_RDWR)) }
}

extension EventLoopLanes {
    /// For tests that do not block or stop their loops.
    static let shared = EventLoopLanes(count: 2)
}
