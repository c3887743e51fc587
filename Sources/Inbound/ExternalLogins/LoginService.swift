package import Intake
package import LDAPClient
package import Services
import Synchronization
import Timers

/// Gives the authenticator the login sources of the current configuration, and checks that Dovecot answers.
package final class LoginService: Service {
    private static let probeInterval = Duration.seconds(30)

    private let authenticator: Authenticator
    private let current = Mutex<LoginChain?>(nil)
    private let wakeup = Wakeup()

    package init(_ authenticator: Authenticator) { self.authenticator = authenticator }

    private var chain: LoginChain? { current.withLock { $0 } }

    /// If nothing has changed, users stay logged in.
    package func adopt(_ settings: ExternalLoginSettings, directory: LDAPClient?, pageUsesGroups: Bool) {
        let needsGroups = pageUsesGroups || settings.ldap?.groups.isEmpty == false
        let new = settings.isUsed ? LoginChain(settings, directory: directory, needsGroups: needsGroups) : nil
        let isSame =
            new?.settings == chain?.settings && new?.users?.needsGroups == chain?.users?.needsGroups
            && directory === chain?.users?.directory as? LDAPClient
        if !isSame { current.withLock { $0 = new } }
        authenticator.adopt(source: chain)
        wakeup.request()
    }

    package var sources: [SourceHealth] { chain?.dovecot.map { [$0.health] } ?? [] }

    package func run() async {
        func interval() -> Duration? { chain?.dovecot == nil ? nil : Self.probeInterval }
        await wakeup.run(pause: .zero, timeout: interval) {
            _ = await chain?.dovecot?.ask(nil)
        }
    }
}
