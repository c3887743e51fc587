import Glibc

/// The process that listens at the other end of a Unix socket.
struct PeerProcess {
    let id: pid_t
    private let clock: clockid_t

    /// Nil if the process is not visible, for example from inside another PID namespace.
    init?(socket: CInt) {
        // `struct ucred`: pid, uid, gid. The kernel records them at listen(2), so the peer need not accept first.
        var credentials: [Int32] = [0, 0, 0]
        var size = socklen_t(credentials.count * MemoryLayout<Int32>.size)
        var clock = clockid_t()
        guard getsockopt(socket, SOL_SOCKET, SO_PEERCRED, &credentials, &size) == 0, credentials[0] > 0,
            clock_getcpuclockid(credentials[0], &clock) == 0
        else { return nil }
        id = credentials[0]
        self.clock = clock
    }

    /// CPU time of all its threads, which every user may read. Nil after the process has exited.
    var cpuTime: Duration? {
        var time = timespec()
        guard clock_gettime(clock, &time) == 0 else { return nil }
        return .seconds(time.tv_sec) + .nanoseconds(time.tv_nsec)
    }
}
