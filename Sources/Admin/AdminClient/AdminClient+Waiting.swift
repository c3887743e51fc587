import Glibc
import HTTPClient
import MailValues
import TransportSecurity

/// Tells a node that is stopped, frozen or overloaded from one that works on the request.
extension AdminClient {
    func exchange(_ call: HTTPCall) throws(Failure) -> WebAnswer {
        let (session, start) = (HTTPSession(), ContinuousClock.now)
        while true {  // ends: at the timeout
            let peer = try probe(waiting: min(timeout, frozenAfter))
            let newWatch = {
                SilenceWatch(timeout: timeout, frozenAfter: frozenAfter, cpuTime: peer?.cpuTime)
            }
            var (watch, silentSince, decision) = (newWatch(), ContinuousClock.now, SilenceWatch.Decision.wait)
            do {
                return try session.send(call) { hadTraffic in
                    if hadTraffic { (watch, silentSince) = (newWatch(), .now) }
                    decision =
                        hadTraffic ? .wait : watch.check(waited: .now - silentSince, cpuTime: peer?.cpuTime)
                    if decision == .probe { _ = try? probe(waiting: .zero) }
                    return decision == .wait || decision == .probe
                }
            } catch {
                // The backlog filled up after the probe, or the node stopped.
                if session.couldNotConnect, .now - start < timeout { continue }
                if decision == .frozen, let peer { throw .frozen(path: path, process: peer.id) }
                if session.lostConnection { throw unreachable("it closed the connection without an answer") }
                throw error == .notTried || session.couldNotConnect
                    ? unreachable("it does not answer in time")
                    : .notUnderstood(path: path, detail: "\(error)")
            }
        }
    }

    /// Connects and closes. libcurl does not wait for room in the backlog, and 7.88 cannot adopt a connected socket.
    private func probe(waiting wait: Duration) throws(Failure) -> PeerProcess? {
        let descriptor = socket(AF_UNIX, CInt(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0)
        guard descriptor >= 0 else { throw unreachable() }
        defer { close(descriptor) }
        // connect(2) blocks while the backlog is full, as it is on a node that has been frozen for long.
        // To the kernel a limit of zero means no limit.
        let milliseconds = Int(max(1, wait.wholeMilliseconds))
        var limit = timeval(tv_sec: milliseconds / 1000, tv_usec: milliseconds % 1000 * 1000)
        setsockopt(descriptor, SOL_SOCKET, SO_SNDTIMEO, &limit, socklen_t(MemoryLayout<timeval>.size))
        var address = sockaddr_un()
        address.sun_family = sa_family_t(AF_UNIX)
        guard path.utf8.count < MemoryLayout.size(ofValue: address.sun_path) else {
            throw unreachable("the path is too long for a socket")
        }
        withUnsafeMutableBytes(of: &address.sun_path) { $0.copyBytes(from: path.utf8) }
        let result = withUnsafePointer(to: &address) { pointer in
            pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) {
                Glibc.connect(descriptor, $0, socklen_t(MemoryLayout<sockaddr_un>.size))
            }
        }
        guard result == 0 else { throw errno == EAGAIN ? .backlogFull(path: path) : unreachable() }
        return PeerProcess(socket: descriptor)
    }

    private func unreachable(_ reason: String = String(cString: strerror(errno))) -> Failure {
        .unreachable(path: path, reason: reason)
    }
}
