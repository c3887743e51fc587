package import MailValues

/// The local address of an outgoing connection.
///
/// Receivers limit and block by client address, so each source address has its own limits and site health.
package enum SourceAddress: Hashable, Sendable {
    /// The node's configured address of the host's address family, or else the one that the kernel chooses.
    case standard
    /// Only this address. It cannot connect to hosts of the other address family.
    case fixed(IPAddress)

    /// The address of a pool; nil for the standard source.
    package var address: IPAddress? { if case .fixed(let address) = self { address } else { nil } }
}
