import LDAPClient
import MailValues
import NodeConfiguration
import PeerSockets
import RoutingPolicy
import SMTPProtocol
import SMTPTransport
import Services

/// The result of trying the directory and the smarthost's login in a configuration that `chappe setup` has written.
struct FirstLogins: Sendable {
    private(set) var lines: [String] = []
    /// A server that cannot be reached does not count: the machine may not be in its final network yet.
    private(set) var isRefused = false

    init(of plan: NodePlan) async {
        for settings in plan.configuration.directories.values { await attempt(LDAPClient(settings)) }
        for login in SmarthostLogin.tried(in: plan.configuration.relay.routes) { await attempt(login, plan) }
    }

    private mutating func attempt(_ directory: LDAPClient) async {
        await directory.probe()
        let (settings, health) = (directory.settings, directory.health)
        if health.login.remaining() != nil, let user = settings.user, let file = settings.passwordFile {
            isRefused = true
            lines.append(
                "error: the directory refuses the login of \(user); correct `directories.\(settings.name).user`, or the password in \(file)"
            )
        } else if let failure = health.failure {
            lines.append(
                "warning: the directory has failed (\(failure)); check `directories.\(settings.name)` and the firewall"
            )
        } else {
            lines.append("ok: the node can search the directory")
        }
    }

    private mutating func attempt(_ login: SmarthostLogin, _ plan: NodePlan) async {
        let lanes = EventLoopLanes(count: 1)
        let host = login.host
        let failure = await login.attempt(with: SMTPDialer(lanes: lanes, clientTLS: plan.clientTLS)) {
            // `FirstConfiguration` writes `tls: verify` for each login.
            await systemAddresses(of: host.host).map {
                DialTarget(
                    address: $0, port: host.port, hostName: host.host, tls: .verify(names: [host.host]),
                    implicitTLS: login.route.implicitTLS,
                    credentials: plan.outbound.credentials[login.credentials],
                    helloName: plan.configuration.hostname.name)
            }
        }
        await lanes.stop()
        guard let failure else { return lines.append("ok: \(login.success)") }
        if failure.isRefusal { isRefused = true }
        lines.append("\(failure.isRefusal ? "error" : "warning"): \(failure.what); \(failure.advice)")
    }
}
