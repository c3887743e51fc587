import MailValues
import QueueEngine
package import RoutingPolicy
package import SMTPProtocol

extension Dispatcher {
    /// Where a delivery by this route would log in. Empty if its hosts have no address.
    package func loginTargets(of route: SmarthostRoute) async -> [DialTarget] {
        var settings = state.withLock { $0.settings }
        settings.routes = RouteTable(defaultRoute: .smarthost(route))
        let answer = await search(under: settings, .standard).hosts(of: Domain("any.invalid"))
        guard case .found(let destination, _) = answer else { return [] }
        var random = SystemRandomNumberGenerator()
        return DialPlan(destination, settings: settings, using: &random).targets
    }
}
