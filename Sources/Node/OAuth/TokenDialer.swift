import MailValues
package import SMTPProtocol
import Timers

/// Adds the access token to connections that log in with XOAUTH2.
package struct TokenDialer: Dialer {
    private let inner: any Dialer
    private let tokens: AccessTokens

    package init(_ inner: any Dialer, tokens: AccessTokens) { (self.inner, self.tokens) = (inner, tokens) }

    package func dial(_ target: DialTarget) async throws(DialError) -> any ClientConnection {
        guard let key = target.credentials?.tokenGrant else { return try await inner.dial(target) }
        guard let source = tokens[key] else { throw .notConnected(detail: "a reload has changed the login") }
        let token: String
        do { token = try await source.token() } catch {
            throw .notConnected(detail: "no access token for `credentials.\(source.name)`: \(error)")
        }
        do { return try await dial(target, with: token) } catch {
            guard case .refused(let reply, "AUTH") = error, reply.isPermanent else { throw error }
            // The token may have been revoked.
            let other = await source.replacement(for: token)
            tokens.wakeup.request()
            guard let other else { throw error }
            return try await dial(target, with: other)
        }
    }

    private func dial(
        _ target: DialTarget, with token: String
    ) async throws(DialError) -> any ClientConnection {
        var target = target
        target.credentials?.password = token
        do { return try await inner.dial(target) } catch {
            // The error goes into the event log and into delivery reports.
            let sent = Base64.encode(target.credentials?.xoauth2Message ?? [])
            let secrets = [token, String(decoding: sent, as: UTF8.self)]
            switch error {
            case .refused(let reply, "AUTH"):
                throw .refused(Reply(reply.code, reply.enhanced, reply.text.hiding(secrets)), during: "AUTH")
            case .broken(let detail): throw .broken(detail: detail.hiding(secrets))
            default: throw error
            }
        }
    }
}
