import Dispatch
import Glibc

/// Reports the node's state to systemd (sd_notify(3)), if systemd provides a socket.
package struct ServiceManager: Sendable {
    private let socketPath: String?
    /// How often systemd wants to hear of us, halved; nil without a watchdog.
    package let watchdogInterval: Duration?

    package init(environment: (String) -> String? = { name in getenv(name).map { String(cString: $0) } }) {
        socketPath = environment("NOTIFY_SOCKET")
        let microseconds = environment("WATCHDOG_USEC").flatMap(Int64.init)
        watchdogInterval = microseconds.map { .microseconds($0 / 2) }
    }

    package func ready(_ status: String) { send("READY=1\nSTATUS=\(status)") }
    /// The start takes longer: systemd waits for as long again from now on (EXTEND_TIMEOUT_USEC of sd_notify(3)).
    package func starting(_ status: String, atMost span: Duration) {
        send("EXTEND_TIMEOUT_USEC=\(span.components.seconds * 1_000_000)\nSTATUS=\(status)")
    }
    package func reloading() { send("RELOADING=1\nMONOTONIC_USEC=\(Self.monotonicMicroseconds)") }
    /// systemd waits at least `span` for the end, even if `TimeoutStopSec` of the unit is shorter.
    package func stopping(atMost span: Duration = .seconds(90)) {
        send("STOPPING=1\nEXTEND_TIMEOUT_USEC=\(span.components.seconds * 1_000_000)\nSTATUS=draining")
    }
    package func alive() { send("WATCHDOG=1") }

    private static var monotonicMicroseconds: Int64 {
        // CLOCK_MONOTONIC, as systemd expects.
        Int64(DispatchTime.now().uptimeNanoseconds / 1_000)
    }

    private func send(_ message: String) {
        guard let socketPath, let first = socketPath.utf8.first else { return }
        var address = sockaddr_un()
        address.sun_family = sa_family_t(AF_UNIX)
        let path = Array(socketPath.utf8)
        guard path.count < MemoryLayout.size(ofValue: address.sun_path) else { return }
        withUnsafeMutableBytes(of: &address.sun_path) { buffer in
            buffer.copyBytes(from: path)
            if first == UInt8(ascii: "@") { buffer[0] = 0 }  // an abstract name begins with NUL
        }
        let handle = socket(AF_UNIX, Int32(SOCK_DGRAM.rawValue) | Int32(SOCK_CLOEXEC.rawValue), 0)
        guard handle >= 0 else { return }
        defer { close(handle) }
        let length = socklen_t(MemoryLayout<sa_family_t>.size + path.count)
        let octets = Array(message.utf8)
        _ = withUnsafePointer(to: &address) { pointer in
            pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) {
                sendto(handle, octets, octets.count, Int32(MSG_NOSIGNAL), $0, length)
            }
        }
    }
}
