package import MailValues
import RoutingPolicy
import SMTPProtocol

/// A host that refuses the user or the password with which a route logs in.
package struct RefusedLogin: Sendable, Hashable {
    /// `mail.example.org:587`
    package var host: String
    /// Their name in the configuration.
    package var credentials: String
    package var code: UInt16
    package var enhanced: EnhancedStatus?

    package init(host: String, credentials: String, code: UInt16, enhanced: EnhancedStatus?) {
        self.host = host
        self.credentials = credentials
        self.code = code
        self.enhanced = enhanced
    }
}

extension DispatchState {
    /// Remembers a refused login until one succeeds at the same host, or the settings change.
    ///
    /// The reply's text is left out: a host may repeat there what it was sent.
    ///
    /// - Parameters:
    ///   - failure: nil: the host accepted the login.
    ///   - settingsNumber: the settings under which the connection was begun.
    mutating func noteLogin(
        at target: DialTarget, with credentials: String, _ failure: DialError?, settingsNumber: Int
    ) {
        guard settingsNumber == self.settingsNumber else { return }
        let host = HostPort(host: target.hostName, port: target.port).description
        let known = refusedLogins.firstIndex { $0.host == host && $0.credentials == credentials }
        switch failure {
        case nil:
            if let known { refusedLogins.remove(at: known) }
        case .refused(let reply, "AUTH") where reply.isPermanent:
            let refused = RefusedLogin(
                host: host, credentials: credentials, code: reply.code, enhanced: reply.enhanced)
            if let known { refusedLogins[known] = refused } else { refusedLogins.append(refused) }
        default: break
        }
    }
}
