import HostSystem
package import MailValues
import RoutingPolicy

extension PlanReader {
    /// The IP addresses at which the listeners can be reached.
    ///
    /// Without them, a backup MX would deliver mail to itself until the hop limit is reached. So a failure is
    /// an error, unless the operator has listed the addresses.
    package func listenerAddresses(
        reachable: ([IPAddress]) -> Set<IPAddress>? = { InterfaceAddresses.reachable(at: $0) }
    ) -> Set<IPAddress> {
        let bound = configuration.listeners.flatMap(\.endpoints).map(\.address)
        if let addresses = reachable(bound) { return addresses }
        if configuration.delivery.ownAddresses.isEmpty, configuration.relay.ownAddresses.isEmpty {
            note(
                .error, "listeners",
                "chappe cannot list this machine's addresses (getifaddrs failed), so the node could deliver "
                    + "mail to itself; add AF_NETLINK to RestrictAddressFamilies in the systemd unit, or list the addresses "
                    + "in `delivery.own-addresses`")
        }
        return []
    }
}
