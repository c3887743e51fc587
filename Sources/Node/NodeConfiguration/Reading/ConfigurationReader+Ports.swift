import DNSRecords
import MailValues

/// A part of the node that listens on ports.
struct PortOwner {
    var name: String
    /// Nil if the address is not known yet.
    var address: IPAddress?
    var ports: ClosedRange<UInt16>
    /// False for the default cluster ports: the node may never join a cluster.
    var isCertain = true

    fileprivate func conflicts(with endpoint: SocketEndpoint) -> Bool {
        guard ports.contains(endpoint.port) else { return false }
        guard let address else { return endpoint.address.isUnspecified }
        return address == endpoint.address
            || address.isV4 == endpoint.address.isV4
                && (address.isUnspecified || endpoint.address.isUnspecified)
    }

    fileprivate var place: String {
        guard let address else { return "\(ports.lowerBound) to \(ports.upperBound)" }
        let first = SocketEndpoint(address: address, port: ports.lowerBound)
        return ports.count == 1 ? "\(first)" : "\(first) to \(ports.upperBound)"
    }
}

/// Finds port conflicts. A conflict with a cluster port would otherwise appear only when the node joins.
extension ConfigurationReader {
    /// The number of cluster ports, including the join port.
    private static let clusterPorts: UInt16 = 5

    /// The ports that the node uses besides those of the SMTP listeners.
    func otherPorts(_ configuration: Configuration) -> [PortOwner] {
        let cluster = configuration.cluster
        let isGiven = problems.places["cluster.port"] != nil || problems.places["cluster.address"] != nil
        var owners = [
            PortOwner(
                name: "the cluster (five ports from `cluster.port`)", address: cluster.address,
                ports: cluster.port...cluster.port + Self.clusterPorts - 1, isCertain: isGiven)
        ]
        if let metrics = configuration.admin.metrics {
            checkPort(metrics, of: "`admin.metrics`", at: problems.places["admin.metrics"] ?? .file, &owners)
        }
        if let web = configuration.admin.web.address {
            checkPort(
                web, of: "`admin.web.address`", at: problems.places["admin.web.address"] ?? .file, &owners)
        }
        for (dialect, endpoint) in configuration.filter.serve.endpoints {
            let name = "filter.serve.\(dialect.rawValue)"
            checkPort(endpoint, of: "`\(name)`", at: problems.places[name] ?? .file, &owners)
        }
        return owners
    }

    func checkPort(
        _ endpoint: SocketEndpoint, of name: String, at place: Place, _ owners: inout [PortOwner]
    ) {
        if let other = owners.first(where: { $0.conflicts(with: endpoint) }) {
            let message = "\(name) cannot use \(endpoint), because \(other.name) uses \(other.place)"
            if other.isCertain {
                problems.error(at: place, message + "; change one of the ports")
            } else {
                problems.warning(at: place, message + " after this node joins one; change one of the ports")
            }
        }
        owners.append(
            PortOwner(name: name, address: endpoint.address, ports: endpoint.port...endpoint.port))
    }

    func checkAddress(_ address: IPAddress, _ name: String, _ section: Section) {
        guard address.specialPurpose == .multicast || address == .v4(.max) else { return }
        let kind = address == .v4(.max) ? "the broadcast address" : "a multicast address"
        problems.error(
            at: section.place(of: name),
            "\(section.display(name)): \(address) is \(kind), which cannot accept connections; use an address of this host"
        )
    }
}

extension IPAddress {
    /// Whether this is the wildcard for all addresses of the host.
    var isUnspecified: Bool { self == .v4(0) || self == .v6(high: 0, low: 0) }
}
