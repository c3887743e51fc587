/// The etcd that grants the limits. All nodes with the same etcd and prefix share them.
package struct EtcdSettings: Sendable, Equatable {
    /// Each is a scheme, a host and a port.
    package var endpoints: [String] = []
    package var prefix = "chappe"
    /// How long the connections of a node stay claimed after its last contact with etcd.
    package var linger = Duration.seconds(300)
    package var authoritiesFile: String?
    package var certificateFile: String?
    package var keyFile: String?

    package init() {}
}
