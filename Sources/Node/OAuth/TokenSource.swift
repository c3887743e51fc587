import MailValues
import Services
import SmallFiles
import Synchronization
import Timers

/// The access token of one grant. At most one request runs at a time, because a refresh token may work only once.
final class TokenSource: Sendable {
    private struct State {
        var token: (text: String, expires: Timestamp)?
        var renewal: Timestamp
        var retryDelay = TokenSource.retryDelayFirst
        var failure: OAuthFailure?
        var lastReplacement: Timestamp?
        /// How the server last took the secret.
        var usesBasic = false
        var unsavedRefreshToken: String?
    }

    static let retryDelayFirst = Duration.seconds(1)
    static let retryDelayLongest = Duration.seconds(60)
    /// A smarthost that refuses every token causes one request in this time.
    static let replacementPause = Duration.seconds(30)
    static let lifetimeSecondsDefault = 600.0
    static let lifetimeSeconds = 2.0...86_400

    let name: String
    let health: SourceHealth
    private let grant: TokenGrant
    private let file: SmallFile
    private let send: OAuthRequest.Sender
    private let clock: @Sendable () -> Timestamp
    private let state: Mutex<State>
    private let requests = SerialTasks<Void>()

    init(
        _ name: String, _ grant: TokenGrant, folder: String, send: @escaping OAuthRequest.Sender,
        clock: @escaping @Sendable () -> Timestamp
    ) {
        (self.name, self.grant, self.send, self.clock) = (name, grant, send, clock)
        file = SmallFile("\(folder)/\(grant.fileName)")
        state = Mutex(State(renewal: clock()))
        health = SourceHealth(
            "the token server of `credentials.\(name)`",
            advice:
                "mail for this smarthost waits in the queue once the token has expired; see runbooks/xoauth2.md"
        )
    }

    var renewal: Timestamp {
        let planned = state.withLock { $0.renewal }
        guard let pause = health.login.remaining(), pause > .zero else { return planned }
        return clock() + pause
    }

    private var validToken: String? {
        state.withLock { $0.token }.flatMap { $0.expires > clock() ? $0.text : nil }
    }

    /// Waits for the server only if there is no valid token.
    func token() async throws(OAuthFailure) -> String {
        if let validToken { return validToken }
        await awaitRenewal()
        if let validToken { return validToken }
        throw state.withLock { $0.failure } ?? OAuthFailure("the token server did not answer in time")
    }

    /// Another token than the one that the smarthost refused, if there is one.
    func replacement(for refused: String) async -> String? {
        let now = clock()
        state.withLock { state in
            guard state.token?.text == refused,
                state.lastReplacement.map({ now - $0 >= Self.replacementPause }) ?? true
            else { return }
            (state.renewal, state.lastReplacement) = (now, now)
        }
        await awaitRenewal()
        return validToken.flatMap { $0 == refused ? nil : $0 }
    }

    /// Cancelling ends the wait, but not the request: its answer may contain the next refresh token.
    private func awaitRenewal() async {
        _ = await Timeout.answer(within: OAuthRequest.timeout * 2) { await self.renewIfDue() }
    }

    func renewIfDue() async {
        await requests.run { [self] in
            guard renewal <= clock() else { return }
            do throws(OAuthFailure) {
                try await renew()
                state.withLock { ($0.failure, $0.retryDelay) = (nil, Self.retryDelayFirst) }
                health.succeeded()
                health.login.accepted()
            } catch {
                if error.refusesClient || error.code == "invalid_grant" || error.code == "access_denied" {
                    health.login.refused(error.description)
                }
                state.withLock { state in
                    (state.failure, state.renewal) = (error, clock() + state.retryDelay)
                    state.retryDelay = min(state.retryDelay * 2, Self.retryDelayLongest)
                }
                health.failed(error.description)
            }
        }
    }

    private func renew() async throws(OAuthFailure) {
        let refreshToken = grant.refreshToken == nil ? nil : try newestRefreshToken() ?? grant.refreshToken
        let form = [
            "grant_type": refreshToken == nil ? "client_credentials" : "refresh_token",
            "refresh_token": refreshToken, "scope": grant.scope,
        ]
        let asked = clock()
        let answer = try await request(form)
        guard let token = answer.token("access_token") else {
            throw OAuthFailure("the answer contains no usable access token")
        }
        let seconds = answer.number("expires_in") ?? Self.lifetimeSecondsDefault
        let lifetime = Duration.seconds(
            min(max(seconds, Self.lifetimeSeconds.lowerBound), Self.lifetimeSeconds.upperBound))
        state.withLock { state in
            // The last tenth is left for connecting and logging in.
            (state.token, state.renewal) = ((token, asked + lifetime * 0.9), clock() + lifetime / 2)
            // RFC 6749 §6: a new refresh token replaces the old one.
            if let refreshToken, let next = answer.token("refresh_token"), next != refreshToken {
                state.unsavedRefreshToken = next
            }
        }
        try saveRefreshToken()
    }

    /// Microsoft and Google document the secret in the form. Other servers may accept only Basic (RFC 6749 §2.3.1).
    private func request(_ form: [String: String?]) async throws(OAuthFailure) -> JSONObject {
        let usesBasic = state.withLock { $0.usesBasic }
        let refusal: OAuthFailure
        do {
            let answer = try await request(form, usesBasic: usesBasic)
            return answer
        } catch { refusal = error }
        guard refusal.refusesClient, grant.client.secret != nil else { throw refusal }
        do {
            let answer = try await request(form, usesBasic: !usesBasic)
            state.withLock { $0.usesBasic = !usesBasic }
            return answer
        } catch {
            // An outage leaves open whether the secret is right.
            throw error.isOutage || error.code == "invalid_grant" ? error : refusal
        }
    }

    private func request(_ form: [String: String?], usesBasic: Bool) async throws(OAuthFailure) -> JSONObject
    {
        try await grant.client.tokenRequest(grant.url, form, usesBasic: usesBasic).answer(from: send)
    }

    /// Throws if the stored one cannot be read, because a server may revoke the grant if it gets a used token.
    private func newestRefreshToken() throws(OAuthFailure) -> String? {
        if let unsaved = state.withLock({ $0.unsavedRefreshToken }) { return unsaved }
        do {
            return String(decoding: try file.read(limitOctets: JSONObject.tokenOctetsLongest), as: UTF8.self)
        } catch {
            if error.isMissing { return nil }
            throw OAuthFailure("the node cannot read the refresh token in \(file.path): \(error)")
        }
    }

    private func saveRefreshToken() throws(OAuthFailure) {
        guard let token = state.withLock({ $0.unsavedRefreshToken }) else { return }
        do { try file.replace(with: Array(token.utf8)) } catch {
            throw OAuthFailure("the node cannot store the new refresh token in \(file.path): \(error)")
        }
        state.withLock { $0.unsavedRefreshToken = nil }
    }
}
