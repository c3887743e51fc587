import Cryptography
import MailValues
import Sockets
import Synchronization

@testable import SMTPTransport

/// A small SMTP server on loopback that answers by rule and remembers what it got.
final class ScriptedServer: Sendable {
    struct Behaviour: Sendable {
        var offers = ["PIPELINING", "8BITMIME"]
        /// The reply to a command that begins with this, instead of the usual one; nil: hang up without a
        /// word.
        var replies: [(command: String, reply: String?)] = []
        var tls: TLSServerContext?
        /// Whose password SCRAM asks for.
        var verifier: ScramVerifier?
        /// Says nothing at all.
        var isSilent = false
        var stopsReadingContent = false
    }

    /// What one message arrived as, dots still doubled.
    struct Got: Sendable, Equatable {
        var commands: [String] = []
        var content: [UInt8] = []
        var connections = 0
        var closed = 0
        /// What came behind the last line and was no line itself.
        var leftOver: [UInt8] = []
    }

    private let acceptor: Acceptor
    private let box: Box
    let port: UInt16

    init(_ behaviour: Behaviour = Behaviour()) async throws {
        let got = Box()
        let lane = EventLoopLanes.shared.next()
        acceptor = Acceptor(try BoundSocket(address: .v4(0x7F00_0001), port: 0), on: lane, pause: .seconds(1))
        { _ in
        } accepted: { descriptor, _ in
            ScriptedHandler(Connection(descriptor, on: lane), behaviour, got).greet()
        }
        port = SocketAddress(localOf: acceptor.socket.handle)?.port ?? 0
        box = got
    }

    var seen: Got { box.got.withLock { $0 } }

    /// Returns when every connection that there was has been closed by the other side.
    func untilClosed() async throws {
        while box.got.withLock({ $0.closed < $0.connections }) { await Task.yield() }
    }

    func stop() async throws { _ = await acceptor.close() }

    final class Box: Sendable {
        let got = Mutex(Got())
    }
}

private final class ScriptedHandler: ConnectionHandler {
    private let connection: Connection
    private let behaviour: ScriptedServer.Behaviour
    private let box: ScriptedServer.Box
    private var buffer: [UInt8] = []
    /// What is taken of `buffer`.
    private var start = 0
    private var inData = false
    private var isEncrypted = false
    private var scram: ScriptedScram?

    init(_ connection: Connection, _ behaviour: ScriptedServer.Behaviour, _ box: ScriptedServer.Box) {
        self.connection = connection
        self.behaviour = behaviour
        scram = behaviour.verifier.map(ScriptedScram.init)
        self.box = box
    }

    func greet() {
        connection.start(self)
        box.got.withLock { $0.connections += 1 }
        if !behaviour.isSilent { answer("connect", "220 scripted") }
    }

    func received(_ octets: UnsafeRawBufferPointer) {
        buffer.append(contentsOf: octets)
        while step() {}
        buffer.removeFirst(start)
        start = 0
    }

    func closed(_ reason: CloseReason) {
        box.got.withLock { got in
            got.closed += 1
            got.leftOver += buffer
        }
    }

    private func step() -> Bool {
        guard let end = buffer[start...].firstIndex(of: 0x0A) else { return false }
        let line = Array(buffer[start...end])
        start = end + 1
        if inData {
            if line == Array(".\r\n".utf8) {
                inData = false
                answer(".", "250 2.0.0 queued")
            } else {
                keep(line[...])
                if behaviour.stopsReadingContent { connection.isPaused = true }
            }
            return true
        }
        take(String(decoding: line.dropLast(2), as: UTF8.self))
        return true
    }

    private func keep(_ octets: ArraySlice<UInt8>) { box.got.withLock { $0.content += octets } }

    private func take(_ command: String) {
        if scram != nil, scram?.isRunning == true || command.hasPrefix("AUTH SCRAM-SHA-256 ") {
            answer("AUTH", scram?.answer(command) ?? "")
            return
        }
        box.got.withLock { $0.commands.append(command) }
        let words = command.split(separator: " ")
        switch words.first {
        case "EHLO", "LHLO":
            let mechanisms = behaviour.verifier == nil ? [] : ["AUTH SCRAM-SHA-256"]
            let offers =
                behaviour.offers + mechanisms + (behaviour.tls != nil && !isEncrypted ? ["STARTTLS"] : [])
            let lines = (["scripted"] + offers).enumerated().map {
                "250\($0 == offers.count ? " " : "-")\($1)"
            }
            answer(command, lines.joined(separator: "\r\n"))
        case "DATA":
            inData = true
            answer(command, "354 go")
        case "STARTTLS":
            answer(command, "220 go")
            guard let tls = behaviour.tls else { return }
            isEncrypted = true
            connection.startTLS(TLSSession(accepting: tls))
        case "QUIT":
            answer(command, "221 bye")
            if !behaviour.replies.contains(where: { $0.command == command }) { connection.close() }
        default: answer(command, "250 ok")
        }
    }

    private func answer(_ command: String, _ usual: String) {
        let rule = behaviour.replies.first { command.hasPrefix($0.command) }
        guard let reply = rule.map(\.reply) ?? usual else {
            connection.close()
            return
        }
        if rule != nil && !reply.hasPrefix("3") { inData = false }
        connection.send(Array((reply + "\r\n").utf8))
    }
}
