package import MailValues

/// Whether a node blocks a host as an open relay.
package enum RelayBlockState: Sendable, Equatable {
    case free
    /// The host is protected, or the operator has released it.
    case exempt
    /// Another member blocks the host. That alone does not block it on this node.
    case reported
    /// At least two other members block the host.
    case blockedByOthers
    /// This node has its own evidence.
    case blockedHere

    package var isBlocked: Bool { self == .blockedHere || self == .blockedByOthers }
}

/// The node's blocked hosts, as the filter uses them. The methods only touch memory, from any thread.
package protocol RelayBlocks: Sendable {
    func relayState(of host: IPAddress) -> RelayBlockState

    /// Blocks the host (for IPv6, its /64) on this node and reports it to the other members.
    func blockRelay(_ host: IPAddress, reason: String, since: Timestamp, lifetime: Duration)

    /// Sets the one callback for the open relays that other members report. It must not wait.
    func watchRelays(_ watcher: @escaping @Sendable (_ host: IPAddress, _ remaining: Duration) -> Void)
}
