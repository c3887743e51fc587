import AdminProtocol
import DNSResolution
import Delivery
import LDAPClient
import NodeConfiguration
import RoutingPolicy
import Timers

extension RelayNode {
    /// Tries the node's own logins, unless they pause after a refusal.
    ///
    /// The status then has the directories and the refused logins, so the findings leave them out.
    func loginFindings() async -> [Checkup.Finding] {
        async let probed: Void = Timeout.run(within: SmarthostLogin.timeout) {
            await self.directories.probe()
        }
        let routes = configuration.relay.routes
        let usual = SmarthostLogin.tried(in: RouteTable(defaultRoute: routes.defaultRoute))
        let logins = SmarthostLogin.tried(in: routes)
        let findings = await Timeout.map(logins, within: SmarthostLogin.timeout) {
            await self.finding(of: $0, isDefault: usual.contains($0))
        }
        await probed
        return findings.compactMap { $0 }
    }

    /// Any route but the default may be unused, and out of this node's reach. So only a refusal is a fault there, and its lookup
    /// stays away from the resolver whose failures the status reports.
    private func finding(of login: SmarthostLogin, isDefault: Bool) async -> Checkup.Finding? {
        let failure = await login.attempt(with: dispatcher) {
            await self.dispatcher.loginTargets(
                of: login.route, resolver: isDefault ? nil : self.uncachedResolver)
        }
        guard let failure else { return Checkup.Finding(.ok, login.success) }
        let isInStatus = dispatcher.status.refusedLogins.contains {
            $0.host == login.host.description && $0.credentials == login.credentials
        }
        let isFault = isDefault || failure.isRefusal
        return isInStatus
            ? nil : Checkup.Finding(isFault ? .degraded : .ok, failure.what, advice: failure.advice)
    }
}
