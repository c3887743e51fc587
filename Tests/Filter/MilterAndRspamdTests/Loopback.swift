import Glibc
import MailValues
import MilterAndSpamdProtocols

@testable import MilterAndRspamd

/// A listening socket on a free port of 127.0.0.1. Its user closes it.
struct Loopback {
    let descriptor = socket(AF_INET, CInt(SOCK_STREAM.rawValue), 0)
    let address: NeighbourAddress

    init() {
        var name = sockaddr_in()
        (name.sin_family, name.sin_addr.s_addr) = (sa_family_t(AF_INET), INADDR_LOOPBACK.bigEndian)
        var length = socklen_t(MemoryLayout<sockaddr_in>.size)
        withUnsafeMutableBytes(of: &name) { [descriptor] in
            let pointer = $0.assumingMemoryBound(to: sockaddr.self).baseAddress
            precondition(bind(descriptor, pointer, length) == 0 && listen(descriptor, 8) == 0)
            precondition(getsockname(descriptor, pointer, &length) == 0)
        }
        address = .tcp(host: "127.0.0.1", port: UInt16(bigEndian: name.sin_port))
    }
}
