import Glibc
import LocalSubmission
import MailValues
import SMTPProtocol

/// One SMTP session with the node: reads the socket, feeds the machine, and performs its actions.
struct InsideSession {
    private let handle: Int32
    private var machine: ClientSession
    private var actions: [ClientAction] = []

    enum Event {
        case ready
        case failed(DialError)
        case finished(TransactionOutcome)
    }

    init(_ address: InsideAddress) throws(InsideSocket.Failure) {
        handle = try InsideSocket.connect(to: address)
        var name = [CChar](repeating: 0, count: 256)
        let hasName = gethostname(&name, name.count - 1) == 0 && name[0] != 0
        let host =
            hasName
            ? String(decoding: name.prefix { $0 != 0 }.map(UInt8.init(bitPattern:)), as: UTF8.self)
            : "localhost"
        var timeouts = ClientTimeouts()
        timeouts.greeting = InsideSocket.greetingTimeout
        timeouts.opening = .seconds(60)
        // The node may delay its replies on purpose.
        timeouts.command = .seconds(120)
        machine = ClientSession(
            target: DialTarget(
                address: address.address, port: address.port, hostName: host, tls: .none, helloName: host),
            timeouts: timeouts)
        machine.handle(.connected, now: SystemMoment.now, into: &actions)
    }

    var capabilities: PeerCapabilities { machine.capabilities }

    mutating func open() -> DialError? {
        switch next() {
        case .ready: nil
        case .failed(let error): error
        case .finished: .broken(detail: "a transaction ended that had not begun")
        }
    }

    mutating func send(_ transaction: OutboundTransaction, content: [UInt8]) -> TransactionOutcome {
        machine.handle(
            .begin(transaction, content: [content], isWhole: true), now: SystemMoment.now, into: &actions)
        if case .finished(let outcome) = next() { return outcome }
        let lost = TransactionOutcome.RecipientOutcome.lost(detail: "the session ended", afterDot: false)
        return TransactionOutcome(
            recipients: transaction.recipients.map { _ in lost }, connectionUsable: false)
    }

    mutating func end() {
        if machine.isIdle {
            machine.handle(.quit, now: SystemMoment.now, into: &actions)
            _ = next()
        }
        close(handle)
    }

    /// Runs the session until the next event or timeout.
    private mutating func next() -> Event {
        while true {  // ends: every timeout ends the session
            while !actions.isEmpty {
                switch actions.removeFirst() {
                case .send(let octets):
                    if let detail = write(octets) { tell(.disconnected(detail: detail)) }
                case .ready: return .ready
                case .failed(let error): return .failed(error)
                case .finished(let outcome): return .finished(outcome)
                case .close: return .failed(.broken(detail: "the node closed the connection"))
                case .needContent: tell(.content([], isLast: true))
                case .startTLS, .authenticate: tell(.quit)  // neither was asked for
                }
            }
            read()
        }
    }

    private mutating func tell(_ event: ClientEvent) {
        machine.handle(event, now: SystemMoment.now, into: &actions)
    }

    private mutating func read() {
        guard InsideSocket.wait(handle, for: POLLIN, until: machine.deadline ?? SystemMoment.now) else {
            return tell(
                machine.deadline == nil ? .disconnected(detail: "nothing is awaited") : .deadlinePassed)
        }
        var buffer = [UInt8](repeating: 0, count: 65_536)
        let count = recv(handle, &buffer, buffer.count, 0)
        if count < 0 && (errno == EAGAIN || errno == EINTR) { return }
        guard count > 0 else {
            return tell(
                .disconnected(detail: count == 0 ? "closed by the node" : String(cString: strerror(errno))))
        }
        buffer.withUnsafeBytes {
            machine.receive(
                UnsafeRawBufferPointer(rebasing: $0[..<count]), now: SystemMoment.now, into: &actions)
        }
    }

    /// Timeout for sending content (RFC 5321 §4.5.3.2.5).
    private static let writeTimeout: Duration = .seconds(180)

    /// Returns the error text, or nil on success.
    private func write(_ octets: [UInt8]) -> String? {
        var start = 0
        while start < octets.count {
            let count = octets.withUnsafeBytes {
                Glibc.send(
                    handle, $0.baseAddress! + start, octets.count - start, Int32(MSG_NOSIGNAL))
            }
            if count > 0 {
                start += count
                continue
            }
            guard errno == EAGAIN || errno == EINTR else { return String(cString: strerror(errno)) }
            guard InsideSocket.wait(handle, for: POLLOUT, until: SystemMoment.now + Self.writeTimeout) else {
                return "timed out while sending to the node"
            }
        }
        return nil
    }
}
