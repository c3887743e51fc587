package import DNSRecords
import MailValues
import QueueEngine
package import RoutingPolicy
package import SMTPProtocol

extension Dispatcher {
    /// Where a delivery by this route would log in. Empty if its hosts have no address.
    ///
    /// - Parameter resolver: Nil uses that of the deliveries.
    package func loginTargets(of route: SmarthostRoute, resolver: (any DNSResolver)?) async -> [DialTarget] {
        var settings = state.withLock { $0.settings }
        settings.routes = RouteTable(defaultRoute: .smarthost(route))
        let search = DestinationSearch(
            settings: settings, resolver: resolver ?? seams.resolver, hostsFile: seams.hostsFile,
            serviceAddresses: seams.serviceAddresses, policies: seams.policies, requirement: .standard)
        let answer = await search.hosts(of: Domain("any.invalid"))
        guard case .found(let destination, _) = answer else { return [] }
        var random = SystemRandomNumberGenerator()
        return DialPlan(destination, settings: settings, using: &random).targets
    }
}
