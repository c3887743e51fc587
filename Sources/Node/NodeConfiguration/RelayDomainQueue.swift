package import AdminProtocol
import MailValues
import RoutingPolicy

/// How much mail a node has queued for the relay domains that it has in force.
package struct RelayDomainQueue: Codable, Sendable {
    /// A subdomain pattern can cover very many domains.
    private static let findingsMost = 20

    package var schema = AdminAPI.schema
    /// The number of messages, by domain.
    package var messages: [String: Int]

    package init(messages: [String: Int]) { self.messages = messages }

    /// A warning for each of these domains that the configuration no longer has.
    package func warnings(for configuration: Configuration) -> [ConfigurationReport.Finding] {
        let own = configuration.relay.domains
        let removed = messages.filter { !own.accepts(Domain($0.key)) }
            .sorted { ($1.value, $0.key) < ($0.value, $1.key) }
        var texts = removed.prefix(Self.findingsMost).map { domain, count in
            "\(domain) is removed, and has \(count.counted("queued message")). The node holds "
                + "this mail until you add the domain again, or release, bounce or delete it: "
                + "`chappe queue ls --domain \(domain)`"
        }
        let rest = removed.dropFirst(Self.findingsMost)
        if !rest.isEmpty {
            texts.append(
                "\(rest.count) more removed domains have \(rest.map(\.value).reduce(0, &+)) queued messages")
        }
        return texts.map { ConfigurationReport.Finding(.warning, "`relay.domains`: \($0)") }
    }
}

extension Routes {
    package static let relayDomains = Get<RelayDomainQueue>(
        "configuration/relay-domains", "Count the queued mail of each relay domain.")
}
