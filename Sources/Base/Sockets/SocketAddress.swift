package import Glibc
package import MailValues

/// An IP address and a port, convertible to and from the C structures.
package struct SocketAddress: Equatable {
    package var address: IPAddress
    package var port: UInt16

    package init(_ address: IPAddress, port: UInt16) {
        self.address = address
        self.port = port
    }

    /// The address that a call such as accept(2) writes. Nil if the call returns a negative number.
    package init?(from call: (UnsafeMutablePointer<sockaddr>, UnsafeMutablePointer<socklen_t>) -> CInt) {
        var raw = sockaddr_in6()
        var size = socklen_t(MemoryLayout<sockaddr_in6>.size)
        let result = withUnsafeMutableBytes(of: &raw) {
            call($0.baseAddress!.assumingMemoryBound(to: sockaddr.self), &size)
        }
        guard result >= 0 else { return nil }
        port = raw.sin6_port.bigEndian
        if raw.sin6_family == AF_INET {
            address = .v4(
                withUnsafeBytes(of: raw) { $0.load(as: sockaddr_in.self) }.sin_addr.s_addr.bigEndian)
        } else {
            address = IPAddress(octets: withUnsafeBytes(of: raw.sin6_addr) { Array($0) })!
        }
    }

    package init?(localOf descriptor: CInt) { self.init { getsockname(descriptor, $0, $1) } }

    /// A non-blocking TCP socket of this address's family, or -1.
    package func makeSocket() -> CInt {
        let type = CInt(SOCK_STREAM.rawValue | SOCK_NONBLOCK.rawValue | SOCK_CLOEXEC.rawValue)
        return socket(address.isV4 ? AF_INET : AF_INET6, type, 0)
    }

    /// Passes the address to a call such as bind(2). Returns 0, or the call's `errno`.
    package func pass(to call: (UnsafePointer<sockaddr>, socklen_t) -> CInt) -> CInt {
        func pass(_ raw: UnsafeRawBufferPointer) -> CInt {
            call(raw.baseAddress!.assumingMemoryBound(to: sockaddr.self), socklen_t(raw.count)) == 0
                ? 0 : errno
        }
        if address.isV4 {
            var raw = sockaddr_in()
            (raw.sin_family, raw.sin_port) = (sa_family_t(AF_INET), port.bigEndian)
            withUnsafeMutableBytes(of: &raw.sin_addr) { $0.copyBytes(from: address.octets) }
            return withUnsafeBytes(of: raw, pass)
        }
        var raw = sockaddr_in6()
        (raw.sin6_family, raw.sin6_port) = (sa_family_t(AF_INET6), port.bigEndian)
        withUnsafeMutableBytes(of: &raw.sin6_addr) { $0.copyBytes(from: address.octets) }
        return withUnsafeBytes(of: raw, pass)
    }
}
