package import MailValues
package import SMTPProtocol
import Synchronization

/// A client's connection to a listener that speaks another protocol than SMTP. One task reads and writes.
package protocol ClientStream: Sendable {
    /// Includes the TLS facts after the first read.
    var facts: ConnectionFacts { get }
    var lane: any Lane { get }
    /// The node is stopping or draining.
    var isDraining: Bool { get }

    /// The next octets. Nil after the timeout, at the end of the connection, and, if `isIdle`, at a drain.
    func read(timeout: Duration, isIdle: Bool) async -> [UInt8]?
    /// Returns when the socket has accepted all octets. After the timeout it closes the connection.
    func write(_ octets: [UInt8], timeout: Duration) async
}

/// Runs a listener's `stream` function for one connection. Its task is cancelled if the connection ends.
final class StreamHandler: ConnectionHandler, ClientStream, OpenSession, @unchecked Sendable {
    // @unchecked: the variables are used only on `lane`.

    /// With this much unread input, the connection pauses.
    private static let inputOctetsMost = 256 * 1024

    let lane: any Lane
    private let connection: Connection
    private let listener: ListenerContext
    private let shared: Mutex<(facts: ConnectionFacts, isDraining: Bool)>
    private var input: [UInt8] = []
    private var reader: (continuation: CheckedContinuation<[UInt8]?, Never>, isIdle: Bool)?
    private var writer: CheckedContinuation<Void, Never>?
    private var task: Task<Void, Never>?

    init(_ connection: Connection, facts: ConnectionFacts, listener: ListenerContext) {
        lane = connection.lane
        self.connection = connection
        self.listener = listener
        shared = Mutex((facts, false))
    }

    var facts: ConnectionFacts { shared.withLock { $0.facts } }
    var isDraining: Bool { shared.withLock { $0.isDraining } }

    func start(_ serve: @escaping @Sendable (any ClientStream) async -> Void) {
        connection.start(self)
        if listener.settings.tlsUse == .implicit {
            connection.startTLS(
                listener.settings.tls.flatMap { TLSSession(accepting: $0.current, bindsLogins: false) })
        }
        guard connection.isOpen else { return }
        listener.registry.add(self)
        task = Task.detached { [self] in
            await serve(self)
            lane.run {
                self.connection.close()
                self.listener.registry.remove(self)
            }
        }
    }

    func read(timeout: Duration, isIdle: Bool) async -> [UInt8]? {
        await withCheckedContinuation { continuation in
            lane.run { [self] in
                reader = (continuation, isIdle)
                guard connection.isOpen, input.isEmpty, !(isIdle && isDraining) else { return endRead() }
                connection.setTimer(milliseconds: max(0, timeout.wholeMilliseconds))
            }
        }
    }

    func write(_ octets: [UInt8], timeout: Duration) async {
        await withCheckedContinuation { continuation in
            lane.run { [self] in
                connection.send(octets)
                guard connection.hasUnsentOutput else { return continuation.resume() }
                writer = continuation
                connection.setTimer(milliseconds: timeout.wholeMilliseconds)
            }
        }
    }

    private func endRead() {
        guard let continuation = reader.take()?.continuation else { return }
        continuation.resume(returning: input.isEmpty ? nil : exchange(&input, with: []))
        if connection.isOpen { connection.isPaused = false }
    }

    func received(_ octets: UnsafeRawBufferPointer) {
        input += octets
        connection.isPaused = input.count >= Self.inputOctetsMost
        endRead()
    }

    func tlsEstablished(_ facts: TLSFacts) { shared.withLock { $0.facts.tls = facts } }
    func outputDrained() { writer.take()?.resume() }

    /// The timer of a finished read or write may fire later, and then has no effect.
    func timerFired() { if writer == nil { endRead() } else { connection.close() } }

    func closed(_ reason: CloseReason) {
        task?.cancel()
        input = []
        endRead()
        outputDrained()
    }

    func drain() {
        shared.withLock { $0.isDraining = true }
        if reader?.isIdle == true { endRead() }
    }

    func cut() { connection.close() }
}
