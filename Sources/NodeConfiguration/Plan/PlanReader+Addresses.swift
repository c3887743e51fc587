import HostSystem
package import MailValues
import RoutingPolicy

extension PlanReader {
    /// Where the listeners can be reached.
    ///
    /// A node that does not know this, and is a backup MX of a domain, would deliver the domain's mail to itself until the
    /// limit of hops ends it. So it is an error, unless the operator has named the addresses.
    package func listenerAddresses(
        reachable: ([IPAddress]) -> Set<IPAddress>? = { InterfaceAddresses.reachable(at: $0) }
    ) -> Set<IPAddress> {
        let bound = configuration.listeners.flatMap(\.endpoints).map(\.address)
        if let addresses = reachable(bound) { return addresses }
        if configuration.delivery.ownAddresses.isEmpty, configuration.relay.ownAddresses.isEmpty {
            note(
                .error, "listeners",
                "the system does not tell chappe this machine's addresses (getifaddrs failed), so the node could deliver "
                    + "mail to itself; add AF_NETLINK to RestrictAddressFamilies in the systemd unit, or list the addresses "
                    + "in `delivery.own-addresses`")
        }
        return []
    }
}
