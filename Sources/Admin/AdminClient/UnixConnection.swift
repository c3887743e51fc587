import Glibc
import MailValues

/// One exchange over a Unix socket: sends the request, then reads until the node closes the connection.
struct UnixConnection {
    /// Largest answer. It is above the largest message, and keeps a broken peer from filling the memory.
    private static let answerOctets = 1 << 30
    /// How often a silent node's CPU time is read.
    private static let checkInterval: Duration = .milliseconds(250)
    private static let socketType = CInt(SOCK_STREAM.rawValue) | CInt(SOCK_CLOEXEC.rawValue)

    let path: String
    let timeout: Duration
    let frozenAfter: Duration

    func exchange(_ request: [UInt8]) throws(AdminClient.Failure) -> [UInt8] {
        let descriptor = socket(AF_UNIX, Self.socketType, 0)
        guard descriptor >= 0 else { throw unreachable(errno) }
        defer { close(descriptor) }
        // connect(2) blocks while the backlog is full, as it is on a node that has been frozen for long.
        // To the kernel a limit of zero means no limit.
        let milliseconds = Int(max(1, min(timeout, frozenAfter).wholeMilliseconds))
        var limit = timeval(tv_sec: milliseconds / 1000, tv_usec: milliseconds % 1000 * 1000)
        setsockopt(descriptor, SOL_SOCKET, SO_SNDTIMEO, &limit, socklen_t(MemoryLayout<timeval>.size))
        try connect(descriptor)
        try send(request, descriptor)
        return try receive(descriptor)
    }

    private func connect(_ descriptor: CInt) throws(AdminClient.Failure) {
        var address = sockaddr_un()
        address.sun_family = sa_family_t(AF_UNIX)
        guard path.utf8.count < MemoryLayout.size(ofValue: address.sun_path) else {
            throw .unreachable(path: path, reason: "the path is too long for a socket")
        }
        withUnsafeMutableBytes(of: &address.sun_path) { $0.copyBytes(from: path.utf8) }
        let result = withUnsafePointer(to: &address) { pointer in
            pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) {
                Glibc.connect(descriptor, $0, socklen_t(MemoryLayout<sockaddr_un>.size))
            }
        }
        guard result == 0 else { throw errno == EAGAIN ? .backlogFull(path: path) : unreachable(errno) }
    }

    private func send(_ octets: [UInt8], _ descriptor: CInt) throws(AdminClient.Failure) {
        var rest = octets[...]
        while !rest.isEmpty {
            try wait(descriptor, for: POLLOUT)
            let count = rest.withUnsafeBytes {
                Glibc.send(descriptor, $0.baseAddress, $0.count, CInt(MSG_NOSIGNAL) | CInt(MSG_DONTWAIT))
            }
            if count < 0 && (errno == EINTR || errno == EAGAIN) { continue }
            // The node may refuse a request and close before it has read all of it. Its answer gives the reason.
            if count < 0 && (errno == EPIPE || errno == ECONNRESET) { return }
            guard count > 0 else { throw unreachable(errno) }
            rest = rest.dropFirst(count)
        }
    }

    private func receive(_ descriptor: CInt) throws(AdminClient.Failure) -> [UInt8] {
        var received: [UInt8] = []
        var buffer = [UInt8](repeating: 0, count: 65_536)
        while true {
            try wait(descriptor, for: POLLIN)
            let count = recv(descriptor, &buffer, buffer.count, CInt(MSG_DONTWAIT))
            if count < 0 && (errno == EINTR || errno == EAGAIN) { continue }
            if count == 0 || (count < 0 && errno == ECONNRESET && !received.isEmpty) { return received }
            guard count > 0 else { throw unreachable(errno) }
            guard received.count + count <= Self.answerOctets else {
                throw .notUnderstood(
                    path: path, detail: "the answer is longer than \(Self.answerOctets) bytes")
            }
            received.append(contentsOf: buffer[..<count])
        }
    }

    /// Returns when the socket is ready. Throws if the node is frozen or the timeout passes.
    private func wait(_ descriptor: CInt, for events: CInt) throws(AdminClient.Failure) {
        let peer = PeerProcess(socket: descriptor)
        var watch = SilenceWatch(timeout: timeout, frozenAfter: frozenAfter, cpuTime: peer?.cpuTime)
        var entry = pollfd(fd: descriptor, events: Int16(events), revents: 0)
        let start = ContinuousClock.now
        while poll(&entry, 1, CInt(Self.checkInterval.wholeMilliseconds)) <= 0 {
            switch (watch.check(waited: ContinuousClock.now - start, cpuTime: peer?.cpuTime), peer) {
            case (.wait, _): break
            case (.probe, _): probe()
            case (.frozen, let peer?): throw .frozen(path: path, process: peer.id)
            case (.frozen, nil), (.timedOut, _):
                throw .unreachable(path: path, reason: "it does not answer in time")
            }
        }
    }

    private func probe() {
        let descriptor = socket(AF_UNIX, Self.socketType | CInt(SOCK_NONBLOCK.rawValue), 0)
        guard descriptor >= 0 else { return }
        try? connect(descriptor)
        close(descriptor)
    }

    private func unreachable(_ code: CInt) -> AdminClient.Failure {
        .unreachable(path: path, reason: String(cString: strerror(code)))
    }
}
