import Glibc
package import MailValues
import Sockets

/// The addresses of this machine's interfaces, as they are now.
package enum InterfaceAddresses {
    /// What a socket bound to `addresses` can be reached at: a wildcard stands for all addresses of its family.
    ///
    /// Loopback is left out: no stranger's DNS can mean us by it. Nil if there is a wildcard and the system does not
    /// name this machine's addresses.
    package static func reachable(
        at addresses: [IPAddress], listing: () -> [IPAddress]? = { named() ?? routed() }
    ) -> Set<IPAddress>? {
        var reached = Set(addresses)
        let hasWildcardV4 = reached.remove(.v4(0)) != nil
        let hasWildcardV6 = reached.remove(.v6(high: 0, low: 0)) != nil
        if hasWildcardV4 || hasWildcardV6 {
            guard let all = listing(), !all.isEmpty else { return nil }
            reached.formUnion(all.filter { $0.isV4 ? hasWildcardV4 : hasWildcardV6 })
        }
        return reached.filter { !$0.isLoopback }
    }

    /// The address from which this machine reaches another; nil if there is no way to it. Nothing is sent.
    package static func own(towards host: IPAddress) -> IPAddress? {
        withSocket(for: host) { descriptor in
            let code = SocketAddress(host, port: 9).pass { connect(descriptor, $0, $1) }
            return code == 0 ? SocketAddress(localOf: descriptor)?.address : nil
        }
    }

    /// Whether connections can come from this address. A lack of file descriptors does not make it false.
    package static func canBind(_ address: IPAddress) -> Bool {
        withSocket(for: address) { descriptor in
            SocketAddress(address, port: 0).pass { bind(descriptor, $0, $1) } != EADDRNOTAVAIL
        } ?? (errno != EAFNOSUPPORT)
    }

    private static func withSocket<Value>(for host: IPAddress, _ body: (CInt) -> Value?) -> Value? {
        let descriptor = socket(host.isV4 ? AF_INET : AF_INET6, Int32(SOCK_DGRAM.rawValue), 0)
        guard descriptor >= 0 else { return nil }
        defer { close(descriptor) }
        return body(descriptor)
    }

    /// What the interfaces are called by, as netlink tells; nil where a process may not ask it.
    static func named() -> [IPAddress]? {
        var list: UnsafeMutablePointer<ifaddrs>?
        guard getifaddrs(&list) == 0 else { return nil }
        defer { freeifaddrs(list) }
        return sequence(first: list, next: { $0?.pointee.ifa_next }).compactMap { interface in
            interface?.pointee.ifa_addr.flatMap(address)
        }
    }

    private static func address(_ name: UnsafeMutablePointer<sockaddr>) -> IPAddress? {
        let raw = UnsafeRawPointer(name)
        switch CInt(name.pointee.sa_family) {
        case AF_INET:
            return .v4(UInt32(bigEndian: raw.load(as: sockaddr_in.self).sin_addr.s_addr))
        case AF_INET6:
            var octets = raw.load(as: sockaddr_in6.self).sin6_addr
            return withUnsafeBytes(of: &octets) { IPAddress(octets: $0) }
        default:
            return nil
        }
    }
}

extension IPAddress {
    fileprivate var isLoopback: Bool {
        switch self {
        case .v4(let bits): bits >> 24 == 127
        case .v6(let high, let low): high == 0 && low == 1
        }
    }
}
