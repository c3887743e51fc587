import Cryptography
import Intake
import MailValues
import SMTPProtocol
import Synchronization

/// The sessions of the web page on this node. They end with the process.
///
/// Passwords are checked as for SMTP, with the same limits on failed attempts.
final class Logins: Sendable {
    enum Outcome: Equatable {
        case session(token: String, name: String)
        case wrong
        /// Too many attempts have failed, or the node is busy.
        case later
    }

    private struct Session {
        let name: String
        let expires: Timestamp
        var proof: AuthenticationSession
    }

    /// A further login ends the oldest session of its account.
    static let sessionsPerAccount = 20

    private let authenticator: Authenticator
    /// By the SHA-256 of the token, so that the time of a lookup says nothing about it.
    private let sessions = Mutex<[[UInt8]: Session]>([:])

    init(_ authenticator: Authenticator) { self.authenticator = authenticator }

    /// - Parameter hasRole: an account without a role gets the same answer as a wrong password.
    func logIn(
        _ name: String, password: String, from facts: ConnectionFacts, lane: any Lane,
        until expires: Timestamp, now: Timestamp,
        hasRole: (String) -> Bool
    ) async -> Outcome {
        var proof = AuthenticationSession()
        let answer: Answer = await withCheckedContinuation { continuation in
            let step = AuthenticationStep.begin(
                mechanism: "PLAIN", initialResponse: Array("\0\(name)\0\(password)".utf8))
            let early = authenticator.step(step, session: &proof, facts: facts, now: now, lane: lane) {
                continuation.resume(returning: $0)
            }
            if let early { continuation.resume(returning: early) }
        }
        if case .refuse(let reply) = answer, reply.isTransient { return .later }
        guard case .authenticated(let account) = answer, hasRole(account) else { return .wrong }
        var random = SecureRandom()
        let token = random.octets(count: 48).map { String($0 & 15, radix: 16) }.joined()
        sessions.withLock { [proof] sessions in
            let own = sessions.filter { $0.value.name == account }.sorted {
                $0.value.expires > $1.value.expires
            }
            for (key, _) in own.dropFirst(Self.sessionsPerAccount - 1) { sessions[key] = nil }
            sessions[Self.key(token)] = Session(name: account, expires: expires, proof: proof)
        }
        return .session(token: token, name: account)
    }

    /// Nil also if the account was removed, or has another password now.
    func name(for token: String, facts: ConnectionFacts, now: Timestamp) -> String? {
        let key = Self.key(token)
        return sessions.withLock { sessions in
            guard var session = sessions.removeValue(forKey: key), session.expires > now,
                authenticator.isGood(login: session.name, &session.proof, facts: facts)
            else { return nil }
            sessions[key] = session
            return session.name
        }
    }

    func logOut(_ token: String) { sessions.withLock { $0[Self.key(token)] = nil } }

    private static func key(_ token: String) -> [UInt8] { SHA256.digest(of: Array(token.utf8)) }
}
