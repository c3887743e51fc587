import MailValues
import SMTPProtocol
import Sockets
import Synchronization

@testable import SMTPTransport

/// A client that sends what a test gives it, and reads replies.
final class Talker: ConnectionHandler, @unchecked Sendable {
    // @unchecked: the variables are used only on `lane`.
    private let lane = EventLoopLanes.shared.next()
    private let ear = Ear()
    private var connection: Connection?
    private var connecting: CheckedContinuation<Void, any Error>?
    private var handshake: CheckedContinuation<TLSFacts, any Error>?

    init(port: UInt16) async throws {
        try await withCheckedThrowingContinuation { (continuation: CheckedContinuation<Void, any Error>) in
            lane.run { [self] in
                connecting = continuation
                do throws(CloseReason) {
                    connection = try Connection(
                        to: SocketAddress(.v4(0x7F00_0001), port: port), from: nil, on: lane)
                    connection?.start(self)
                } catch { closed(error) }
            }
        }
    }

    func connected() { connecting.take()?.resume() }
    func received(_ octets: UnsafeRawBufferPointer) { ear.hear(octets) }
    func tlsEstablished(_ facts: TLSFacts) { handshake.take()?.resume(returning: facts) }

    func closed(_ reason: CloseReason) {
        connection = nil
        connecting.take()?.resume(throwing: reason)
        handshake.take()?.resume(throwing: reason)
        ear.end()
    }

    /// Sends with one write on the socket.
    func send(_ text: String) async throws { try await send(Array(text.utf8)) }

    func send(_ octets: [UInt8]) async throws {
        let wasOpen = await lane.result { self.connection?.send(octets) != nil }
        if wasOpen != true { throw CloseReason.closedByPeer }
    }

    /// Sends without waiting.
    func pour(_ octets: [UInt8]) { lane.run { self.connection?.send(octets) } }

    /// The next reply, of one line or more; nil: the connection has ended.
    func reply() async throws -> String? {
        var lines: [String] = []
        while let line = await ear.line() {  // ends: so does the connection
            lines.append(line)
            if line.utf8.dropFirst(3).first != UInt8(ascii: "-") { return lines.joined(separator: "\n") }
        }
        return nil
    }

    func ask(_ command: String) async throws -> String? {
        try await send(command + "\r\n")
        return try await reply()
    }

    /// The codes of the next replies.
    func codes(_ count: Int) async throws -> [String] {
        var codes: [String] = []
        for _ in 0..<count { codes.append(String(try await reply()?.prefix(3) ?? "end")) }
        return codes
    }

    func startTLS() async throws -> TLSFacts {
        let context = try TLSClientContext.fixture()
        let name = "mx.example.test"
        return try await withCheckedThrowingContinuation { continuation in
            lane.run { [self] in
                guard let connection else { return continuation.resume(throwing: CloseReason.closedByPeer) }
                handshake = continuation
                connection.startTLS(TLSSession(connecting: context, name: name, mode: .verify(names: [name])))
            }
        }
    }

    func hangUp() async { _ = await lane.result { self.connection?.close() } }
}

/// What was heard and is not asked for yet.
private final class Ear: Sendable {
    private struct State {
        var octets: [UInt8] = []
        var hasEnded = false
        var waiter: CheckedContinuation<Void, Never>?
    }
    private let state = Mutex(State())

    func hear(_ octets: some Sequence<UInt8>) { change { $0.octets += octets } }
    func end() { change { $0.hasEnded = true } }

    private func change(_ body: (inout State) -> Void) {
        let waiter = state.withLock { state in
            body(&state)
            defer { state.waiter = nil }
            return state.waiter
        }
        waiter?.resume()
    }

    /// Without its end; nil when no more will come.
    func line() async -> String? {
        while true {  // ends: a line comes, or the end
            let (line, hasEnded) = state.withLock { state -> (String?, Bool) in
                guard let end = state.octets.firstIndex(of: 0x0A) else { return (nil, state.hasEnded) }
                let line = String(decoding: state.octets[..<end].filter { $0 != 0x0D }, as: UTF8.self)
                state.octets.removeFirst(end + 1)
                return (line, false)
            }
            if line != nil || hasEnded { return line }
            await withCheckedContinuation { continuation in
                let isNews = state.withLock { state in
                    if state.hasEnded || state.octets.contains(0x0A) { return true }
                    state.waiter = continuation
                    return false
                }
                if isNews { continuation.resume() }
            }
        }
    }
}
