import Cryptography
import Intake
import SMTPProtocol

/// Asks the LDAP directory, and Dovecot for the names that the directory does not have.
final class LoginChain: LoginSource {
    let settings: ExternalLoginSettings
    let users: DirectoryUsers?
    let dovecot: DovecotClient?

    init(_ settings: ExternalLoginSettings, directory: (any UserDirectory)?, needsGroups: Bool) {
        self.settings = settings
        users = directory.map { DirectoryUsers(directory: $0, settings: settings, needsGroups: needsGroups) }
        dovecot = settings.dovecot.map(DovecotClient.init)
    }

    var cacheTime: Duration { settings.cacheTime }

    func check(_ name: PreparedName, password: String, from facts: ConnectionFacts) async -> LoginResult {
        if let result = await users?.check(name.text, password: password) { return result }
        guard let dovecot else { return .wrong }
        switch await dovecot.ask(DovecotExchange.request(name, password: password, from: facts)) {
        case .accepted(let account):
            // Dovecot can change the name, also into that of a user whom the directory restricts.
            if account != name, let other = await users?.lookUp(account.text) {
                return other == .unavailable ? other : .wrong
            }
            var user = ExternalUser(name: account)
            user.senders = settings.senders(of: account, addresses: [account.text])
            return .user(user)
        case .refused: return .wrong
        case .ready, nil: return .unavailable
        }
    }

    func refresh(_ user: ExternalUser) async -> LoginResult {
        // Dovecot's client socket answers only with a password.
        guard let name = user.searchName else { return .user(user) }
        return await users?.lookUp(name) ?? .wrong
    }
}
