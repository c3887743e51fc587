package import MailValues

/// Another host that opens outgoing connections for this node, from an address of its own.
package struct OutboundProxy: Sendable, Equatable, CustomStringConvertible {
    package enum Kind: String, Sendable, CaseIterable {
        /// RFC 1928. The proxy chooses the source address, so each address needs its own endpoint.
        case socks5
        /// HAProxy's PROXY protocol, version 2. Its header names the source address.
        case proxyV2 = "proxy-v2"
    }

    /// Octets of a user name or a password (RFC 1929 §2).
    package static let loginOctetsLongest = 255

    package var kind: Kind
    package var address: IPAddress
    package var port: UInt16
    package var credentials: DialTarget.Credentials?

    package init(_ kind: Kind, address: IPAddress, port: UInt16) {
        self.kind = kind
        self.address = address
        self.port = port
    }

    /// Without the credentials.
    package var description: String {
        "\(kind.rawValue)://\(address.isV4 ? "\(address)" : "[\(address)]"):\(port)"
    }
}
