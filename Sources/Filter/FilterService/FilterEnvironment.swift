package import Campaigns
package import ClusterInterface
package import ClusterSharing
package import CustomerObjects
package import DNSRecords
package import FilterValues
package import MailValues
package import QueueEngine
package import Reputation
package import Telemetry
package import TransportSecurity

/// What the parts of the filter may use of the program that runs them.
package struct FilterEnvironment: Sendable {
    /// Nil in `chappe score --offline`: then no part uses the network or a virus scanner.
    package var resolver: (any DNSResolver)?
    /// Whether so many lookups wait that further messages should not start theirs.
    package var resolverHasBacklog: @Sendable () -> Bool = { false }
    /// Messages whose lookups run at once. With more, the lookups would time out in the resolver's queue.
    package var queryingMost = 100
    /// For the downloads of local lists. Nil in `chappe score`.
    package var web: (any WebClient)?
    /// The addresses of a Service of Kubernetes or Docker Compose. Empty for other names.
    package var serviceAddresses: @Sendable (String) async -> [IPAddress] = { _ in [] }
    /// Nil in `chappe score`: then no part stores or shares anything.
    package var cluster: (any ClusterAccess)?
    /// Nil in `chappe score`.
    package var relayBlocks: (any RelayBlocks)?
    /// Nil in `chappe score`.
    package var campaigns: (any CampaignRegister)?
    /// For what the filter learns. Nil in `chappe score`.
    package var store: (any QueueStore)?
    package var events: (any EventSink)?
    /// Nil in `chappe score`.
    package var customers: CustomerDirectory?
    /// Whether the mail of this own client is held. The filter learns nothing from it then.
    package var isRestricted: @Sendable (MailContext) -> Bool = { _ in false }
    package var metrics = MetricRegistry()
    package var clock: @Sendable () -> Timestamp
    /// Decides what has expired while the node was stopped. It may wait for the clocks of the other members.
    package var settledTime: @Sendable () async -> Timestamp

    package init(clock: @escaping @Sendable () -> Timestamp) {
        self.clock = clock
        settledTime = { clock() }
    }

    /// Nil without a node.
    package func table(_ name: String, capacity: Int, check: ReplicatedTable.Check? = nil) -> ReplicatedTable?
    {
        guard let cluster, let store else { return nil }
        return ReplicatedTable(
            name, capacity: capacity, cluster: cluster, store: store, clock: clock, check: check)
    }
}
