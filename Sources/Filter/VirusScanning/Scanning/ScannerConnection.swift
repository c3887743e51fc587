import Glibc
import VirusProtocols

/// A socket to a scanner. Its methods block, and one thread uses it at a time.
final class ScannerConnection: Sendable {
    private static let connectTimeout = Duration.seconds(5)

    private let descriptor: CInt

    private init(descriptor: CInt) { self.descriptor = descriptor }

    deinit { close(descriptor) }

    static func open(_ address: ScannerAddress, _ cancellation: Cancellation) throws -> ScannerConnection {
        switch address.socket {
        case .unix(let path):
            var unix = sockaddr_un()
            unix.sun_family = sa_family_t(AF_UNIX)
            withUnsafeMutableBytes(of: &unix.sun_path) { $0.copyBytes(from: path.utf8) }
            return try withUnsafePointer(to: unix) {
                try $0.withMemoryRebound(to: sockaddr.self, capacity: 1) {
                    try open($0, size: socklen_t(MemoryLayout<sockaddr_un>.size), cancellation)
                }
            }
        case .tcp(let host, let port): return try open(host: host, port: port, cancellation)
        }
    }

    /// False if the scanner has closed the connection, or has sent something that nobody asked for.
    var isQuiet: Bool {
        var entry = pollfd(fd: descriptor, events: Int16(POLLIN), revents: 0)
        return poll(&entry, 1, 0) == 0
    }

    /// Sends `head` and then the pieces of `body`, until `receive` returns true. Returns whether all was sent.
    ///
    /// It reads while it sends, because a scanner may answer early or return the message as it arrives.
    @discardableResult
    func exchange(
        _ head: [UInt8], body: () throws -> [UInt8]? = { nil }, _ cancellation: Cancellation,
        receive: (ArraySlice<UInt8>) throws -> Bool
    ) throws -> Bool {
        var unsent: ArraySlice<UInt8>? = head[...]
        var canSend = true
        var buffer = [UInt8](repeating: 0, count: 16 * 1024)
        while true {
            let events = canSend && unsent != nil ? POLLIN | POLLOUT : POLLIN
            guard try cancellation.poll(descriptor, for: events) else { continue }
            let received = recv(descriptor, &buffer, buffer.count, 0)
            guard received > 0 || received < 0 && errno == EAGAIN else {
                throw ScannerFailure("the scanner closed the connection", kind: .closed)
            }
            if received > 0, try receive(buffer[..<received]) { return unsent == nil }
            guard canSend, let octets = unsent else { continue }
            let sent = octets.withUnsafeBytes {
                send(descriptor, $0.baseAddress, $0.count, CInt(MSG_NOSIGNAL))
            }
            // After an error, a reply with the reason may still be readable.
            canSend = sent >= 0 || errno == EAGAIN
            unsent = try sent == octets.count ? body()?[...] : octets.dropFirst(max(sent, 0))
        }
    }

    /// Scanners have internal names, so this uses the system's resolver and not the one for mail.
    private static func open(
        host: String, port: UInt16, _ cancellation: Cancellation
    ) throws -> ScannerConnection {
        var hints = addrinfo()
        hints.ai_socktype = CInt(SOCK_STREAM.rawValue)
        var list: UnsafeMutablePointer<addrinfo>?
        let code = getaddrinfo(host, String(port), &hints, &list)
        guard code == 0, var entry = list?.pointee else {
            let reason = String(cString: gai_strerror(code))
            throw ScannerFailure(
                "cannot resolve \(host): \(reason)", kind: code == EAI_AGAIN ? .timedOut : .unreachable)
        }
        defer { freeaddrinfo(list) }
        while let next = entry.ai_next {
            if let connection = try? open(entry.ai_addr, size: entry.ai_addrlen, cancellation) {
                return connection
            }
            entry = next.pointee
        }
        return try open(entry.ai_addr, size: entry.ai_addrlen, cancellation)
    }

    private static func open(
        _ address: UnsafePointer<sockaddr>, size: socklen_t, _ cancellation: Cancellation
    ) throws -> ScannerConnection {
        let family = CInt(address.pointee.sa_family)
        let descriptor = socket(
            family, CInt(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue | SOCK_NONBLOCK.rawValue), 0)
        guard descriptor >= 0 else { throw ScannerFailure.system("open a socket", kind: .unreachable) }
        let connection = ScannerConnection(descriptor: descriptor)
        var optionSize = socklen_t(MemoryLayout<CInt>.size)
        if family != AF_UNIX { setsockopt(descriptor, CInt(IPPROTO_TCP), TCP_NODELAY, [CInt(1)], optionSize) }
        var code = connect(descriptor, address, size) == 0 ? 0 : errno
        let deadline = ContinuousClock.now + connectTimeout
        while code == EINPROGRESS, ContinuousClock.now < deadline {
            if try cancellation.poll(descriptor, for: POLLOUT) {
                getsockopt(descriptor, SOL_SOCKET, SO_ERROR, &code, &optionSize)
            }
        }
        // EAGAIN: the backlog of a Unix socket is full, so the scanner hangs.
        if code == EINPROGRESS || code == EAGAIN { throw ScannerFailure.timedOut }
        guard code == 0 else { throw ScannerFailure.system("connect", code: code, kind: .unreachable) }
        return connection
    }
}
