import AdminProtocol
import Cryptography
import CustomerObjects
import Intake
import MailValues
import NodeConfiguration
import OAuth
import SMTPProtocol
import Synchronization

/// The sessions of the web page on this node. They end with the process.
///
/// Passwords are checked as for SMTP, with the same limits on failed attempts.
final class Logins: Sendable {
    struct Credentials: Decodable {
        var name: String
        var password: String
        var code: String?
    }

    private enum Proof {
        case password(AuthenticationSession, secondFactor: TOTPSecret?)
        case provider(OpenIDUser)
    }

    private struct Session {
        let name: String
        let expires: Timestamp
        var refreshed: Timestamp
        var proof: Proof
    }

    /// A further login ends the oldest session of its account.
    static let sessionsPerAccount = 20
    /// How often a session's user is looked up in the directory again.
    static let refreshInterval = Duration.seconds(60)

    let authenticator: Authenticator
    let customers: CustomerDirectory
    /// By the SHA-256 of the token, so that the time of a lookup says nothing about it.
    private let sessions = Mutex<[[UInt8]: Session]>([:])
    private let secondFactors = Mutex(SecondFactors())

    init(_ authenticator: Authenticator, _ customers: CustomerDirectory) {
        (self.authenticator, self.customers) = (authenticator, customers)
    }

    /// An account has only its own role, because a tenant can choose its name.
    private func caller(_ name: String, _ external: ExternalUser?, _ settings: WebConfiguration) -> Caller? {
        guard external != nil else { return customers.caller(account: name) }
        return settings.role(of: name, external).map { Caller(login: name, role: $0) }
    }

    /// Returns the token of a new session. An account without a role gets the same answer as a wrong password.
    func logIn(
        _ given: Credentials, from facts: ConnectionFacts, lane: any Lane, _ settings: WebConfiguration,
        now: Timestamp
    ) async -> Result<String, LoginRefusal> {
        var login = AuthenticationSession()
        let answer: Answer = await withCheckedContinuation { continuation in
            let step = AuthenticationStep.begin(
                mechanism: "PLAIN", initialResponse: Array("\0\(given.name)\0\(given.password)".utf8))
            let early = authenticator.step(step, session: &login, facts: facts, now: now, lane: lane) {
                continuation.resume(returning: $0)
            }
            if let early { continuation.resume(returning: early) }
        }
        if answer == AuthenticationReplies.sourceFailed { return .failure(.unavailable) }
        if case .refuse(let reply) = answer, reply.isTransient { return .failure(.limited) }
        if case .authenticated(let name) = answer, customers.isSuspended(account: name) {
            return .failure(.suspended)
        }
        guard case .authenticated(let name) = answer, caller(name, login.externalUser, settings) != nil
        else {
            return .failure(.wrong)
        }
        let secret = authenticator.secondFactor(of: name)
        if let secret {
            let refusal = secondFactors.withLock { $0.refusal(of: given.code ?? "", name, secret, now: now) }
            if let refusal { return .failure(refusal) }
        } else if settings.requiresSecondFactor, login.externalUser == nil {
            return .failure(.noSecondFactor)
        }
        return .success(open(name, .password(login, secondFactor: secret), settings, now))
    }

    func logIn(
        _ user: OpenIDUser, _ settings: WebConfiguration, now: Timestamp
    ) -> Result<String, LoginRefusal> {
        guard settings.openID?.role(of: user) != nil else { return .failure(.noRole) }
        return .success(open(user.accountName, .provider(user), settings, now))
    }

    private func open(
        _ name: String, _ proof: Proof, _ settings: WebConfiguration, _ now: Timestamp
    ) -> String {
        var random = SecureRandom()
        let token = random.octets(count: 24).hexDigits
        sessions.withLock { sessions in
            sessions = sessions.filter { $0.value.expires > now }
            let own = sessions.filter { $0.value.name == name }.sorted { $0.value.expires > $1.value.expires }
            for (key, _) in own.dropFirst(Self.sessionsPerAccount - 1) { sessions[key] = nil }
            sessions[Self.key(token)] = Session(
                name: name, expires: now + settings.sessionTime, refreshed: now, proof: proof)
        }
        return token
    }

    /// Nil also if the account has lost its role, was removed, or has another password or second factor now.
    func user(
        for token: String, facts: ConnectionFacts, _ settings: WebConfiguration, now: Timestamp
    ) async -> Caller? {
        let key = Self.key(token)
        await refreshIfDue(key, now: now)
        return sessions.withLock { sessions in
            guard var session = sessions.removeValue(forKey: key), session.expires > now else { return nil }
            let user: Caller?
            switch session.proof {
            case .provider(let known):
                user = settings.openID?.role(of: known).map { Caller(login: session.name, role: $0) }
            case .password(var login, let secret):
                guard authenticator.isGood(login: session.name, &login, facts: facts),
                    authenticator.secondFactor(of: session.name) == secret,
                    secret != nil || login.externalUser != nil || !settings.requiresSecondFactor
                else { return nil }
                session.proof = .password(login, secondFactor: secret)
                user = caller(session.name, login.externalUser, settings)
            }
            sessions[key] = session
            return user
        }
    }

    /// The time is recorded afterwards, so that no parallel request passes with the old groups.
    private func refreshIfDue(_ key: [UInt8], now: Timestamp) async {
        guard let session = sessions.withLock({ $0[key] }), now - session.refreshed >= Self.refreshInterval,
            case .password(let login, _) = session.proof
        else { return }
        await authenticator.refresh(login)
        sessions.withLock { $0[key]?.refreshed = now }
    }

    func logOut(_ token: String) { sessions.withLock { $0[Self.key(token)] = nil } }

    private static func key(_ token: String) -> [UInt8] { SHA256.digest(of: Array(token.utf8)) }
}

extension OpenIDUser {
    /// The prefix keeps the provider's users apart from accounts in the event log.
    var accountName: String { "oidc:\(name)" }
}
