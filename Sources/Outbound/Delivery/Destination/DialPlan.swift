import MailValues
import QueueEngine
import RoutingPolicy
import SMTPProtocol
import SourceAddresses

/// The addresses to dial, one after another, for one connection to a site.
struct DialPlan: Sendable {
    private(set) var targets: [DialTarget] = []
    /// For each target.
    private(set) var policies: [HostPolicy] = []

    /// Shuffles the hosts of equal rank (RFC 5321 §5.1) and takes the addresses of each as they come; the
    /// first address of every host of a rank before the second of any, since a host's addresses often fail
    /// together.
    init(
        _ destination: Destination, from source: SourceAddress = .standard, settings: DeliverySettings,
        using random: inout some RandomNumberGenerator
    ) {
        let pooled = source.address.flatMap { settings.pools.sources[$0] }
        for rank in destination.ranks {
            let hosts = rank.shuffled(using: &random)
            let most = hosts.reduce(0) { max($0, $1.addresses.count) }
            for turn in 0..<most {
                for host in hosts where turn < host.addresses.count {
                    guard targets.count < settings.addressLimit else { return }
                    let address = host.addresses[turn]
                    var local = address.isV4 ? settings.sourceV4 : settings.sourceV6
                    if case .fixed(let fixed) = source {
                        guard fixed.isV4 == address.isV4 else { continue }
                        local = pooled?.local ?? fixed
                    }
                    targets.append(
                        DialTarget(
                            address: address, port: host.port, hostName: host.name,
                            source: local,
                            language: destination.language, tls: destination.mode(for: host),
                            implicitTLS: destination.implicitTLS, credentials: destination.credentials,
                            allowsClearCredentials: destination.tls == .none
                                && destination.allowsClearCredentials,
                            helloName: pooled?.helloName ?? settings.helloName))
                    targets[targets.count - 1].proxy = pooled?.proxy
                    policies.append(host.policy)
                }
            }
        }
    }

    func hasEveryHost(of destination: Destination) -> Bool {
        destination.isComplete
            && destination.ranks.joined().allSatisfy { host in targets.contains { $0.hostName == host.name } }
    }
}
