import AdminProtocol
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
        // Other routes may be unused, and out of this node's reach. Their faults show when mail waits for them.
        let smarthost = RouteTable(defaultRoute: configuration.relay.routes.defaultRoute)
        let logins = SmarthostLogin.tried(in: smarthost)
        let findings = await Timeout.map(logins, within: SmarthostLogin.timeout) {
            await self.finding(of: $0)
        }
        await probed
        return findings.compactMap { $0 }
    }

    private func finding(of login: SmarthostLogin) async -> Checkup.Finding? {
        let failure = await login.attempt(with: dispatcher) {
            await self.dispatcher.loginTargets(of: login.route)
        }
        guard let failure else { return Checkup.Finding(.ok, login.success) }
        let isInStatus = dispatcher.status.refusedLogins.contains {
            $0.host == login.host.description && $0.credentials == login.credentials
        }
        return isInStatus ? nil : Checkup.Finding(.degraded, failure.what, advice: failure.advice)
    }
}
