import Glibc

/// The node's log lines on standard error, which systemd stores. Everything else is an event.
package enum NodeLog {
    package static func say(_ line: String) {
        let octets = Array("chapped: \(line)\n".utf8)
        _ = write(STDERR_FILENO, octets, octets.count)
    }
}
