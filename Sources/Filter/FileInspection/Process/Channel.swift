import Glibc

/// One end of the socket pair between a node and a worker process. A frame is a 32-bit length and that many octets.
struct Channel {
    let descriptor: Int32
    /// Nil waits without a limit.
    var deadline: ContinuousClock.Instant?

    func send(number: Int) throws(InspectionFailure) {
        try send([UInt8](number: number))
    }

    func send(frame: [UInt8]) throws(InspectionFailure) {
        try send(number: frame.count)
        try send(frame)
    }

    func send(_ octets: [UInt8]) throws(InspectionFailure) {
        try transfer(octets.count, when: POLLOUT) { done in
            octets[done...].withUnsafeBytes {
                Glibc.send(descriptor, $0.baseAddress, $0.count, Int32(MSG_NOSIGNAL | MSG_DONTWAIT))
            }
        }
    }

    func receiveNumber() throws(InspectionFailure) -> Int { try receive(4).number(at: 0) }

    func receiveFrame(limit: Int) throws(InspectionFailure) -> [UInt8] {
        let count = try receiveNumber()
        guard count <= limit else { throw .crashed }
        return try receive(count)
    }

    /// The other end is open and has sent nothing.
    var isQuiet: Bool { !isReady(for: POLLIN, milliseconds: 0) }

    private func receive(_ count: Int) throws(InspectionFailure) -> [UInt8] {
        var octets = [UInt8](repeating: 0, count: count)
        try transfer(count, when: POLLIN) { done in
            octets.withUnsafeMutableBytes {
                recv(descriptor, $0.baseAddress! + done, count - done, Int32(MSG_DONTWAIT))
            }
        }
        return octets
    }

    private func transfer(_ count: Int, when event: Int32, _ step: (Int) -> Int) throws(InspectionFailure) {
        var done = 0
        while done < count {
            let left = deadline.map { ($0 - .now) / .milliseconds(1) }
            if let left, left <= 0 { throw .timedOut }
            guard isReady(for: event, milliseconds: left.map { Int32($0) + 1 } ?? -1) else { continue }
            let moved = step(done)
            guard moved > 0 || moved < 0 && (errno == EAGAIN || errno == EINTR) else { throw .crashed }
            done += max(0, moved)
        }
    }

    private func isReady(for event: Int32, milliseconds: Int32) -> Bool {
        var watch = pollfd(fd: descriptor, events: Int16(event), revents: 0)
        return poll(&watch, 1, milliseconds) > 0
    }
}
