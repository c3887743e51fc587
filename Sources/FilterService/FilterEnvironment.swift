package import DNSRecords
package import FilterValues
package import MailValues
package import Reputation
package import Telemetry

/// What the parts of the filter may use of the program that runs them.
package struct FilterEnvironment: Sendable {
    /// Nil in `chappe score --offline`: then no part uses the network or a virus scanner.
    package var resolver: (any DNSResolver)?
    /// Nil in `chappe score`: then no part stores or shares anything.
    package var cluster: (any ClusterAccess)?
    /// Nil in `chappe score`.
    package var relayBlocks: (any RelayBlocks)?
    package var events: (any EventSink)?
    package var metrics = MetricRegistry()
    package var clock: @Sendable () -> Timestamp

    package init(clock: @escaping @Sendable () -> Timestamp) { self.clock = clock }
}
