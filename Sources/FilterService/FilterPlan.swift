import FilterPolicy
import FilterValues
package import MailValues
package import NodeConfiguration
import RoutingPolicy

/// What the filter derives from one configuration. A message keeps the plan that it started with.
final class FilterPlan: Sendable {
    let filter: FilterConfiguration
    let policy: DecisionPolicy
    let contact: String
    let relayNetworks: NetworkSet
    /// Nil if authentication is off, or without DNS.
    let senderCheck: SenderCheck?
    let senderRules: SenderRules
    /// In watch mode the filter adds Authentication-Results only if the configuration asks for it.
    let addsAuthenticationResults: Bool
    /// A good message with this score is a false positive for `GoodMailCount`.
    let lowestRejecting: Double
    let usesFeatures: Bool

    init(_ configuration: Configuration, _ environment: FilterEnvironment) {
        filter = configuration.filter
        var policy = filter.decision.policy
        policy.thresholds = filter.thresholdsInPoints
        let contact = filter.decision.contact ?? configuration.postmaster
        policy.contacts = [contact, configuration.postmaster]
        self.policy = policy
        self.contact = contact.description.printable(limit: 254)
        relayNetworks = configuration.relay.networks
        senderCheck = SenderCheck(configuration, environment)
        senderRules = SenderRules(configuration)
        addsAuthenticationResults =
            filter.mode == .on || configuration.isGiven("filter.authentication.enabled")
        lowestRejecting = policy.thresholds.lowestRejecting ?? .infinity
        usesFeatures =
            filter.model.mode != .off || filter.learning.mode != .off || filter.campaigns.mode != .off
    }
}

extension FilterConfiguration {
    /// The score from which a message counts as spam, whatever its direction is.
    package var spamPoints: Double {
        let incoming = thresholdsInPoints.incoming
        return [.tag, .hold, .quarantine, .reject, .discard].compactMap(incoming.points).min() ?? 5
    }
}

extension MailFilter {
    package func isInRelayNetworks(_ client: IPAddress) -> Bool { plan.relayNetworks.contains(client) }
}
