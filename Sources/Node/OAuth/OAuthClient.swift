import Foundation
import MailValues

/// This node's registration at an authorization server.
package struct OAuthClient: Sendable, Equatable {
    package var id = ""
    package var secretFile: String?
    /// Nil for a public client, and until `secretFile` is read.
    package var secret: String?
    package var authoritiesFile: String?

    package init() {}

    /// Whether secrets may go to this URL: it uses HTTPS, or does not leave the machine.
    package static func isProtected(_ url: String) -> Bool {
        guard url.utf8.allSatisfy({ $0 > 0x20 && $0 < 0x7F && $0 != 0x5C }),
            let parts = URLComponents(string: url), parts.user == nil, parts.fragment == nil,
            let host = parts.host, !host.isEmpty
        else { return false }
        return parts.scheme == "https"
            || parts.scheme == "http" && ["127.0.0.1", "[::1]", "localhost"].contains(host)
    }

    func request(_ url: String) -> OAuthRequest { OAuthRequest(url: url, authoritiesFile: authoritiesFile) }

    /// RFC 6749 §2.3.1: the secret is in the Authorization field or in the form, never in both.
    func tokenRequest(_ url: String, _ form: [String: String?], usesBasic: Bool = false) -> OAuthRequest {
        var (request, form) = (request(url), form.compactMapValues { $0 })
        request.secrets = [secret, form["refresh_token"], form["code"]].compactMap { $0 }
        if usesBasic, let secret {
            let login = Base64.encode("\(id.percentEncoded):\(secret.percentEncoded)".utf8)
            request.authorization = "Basic " + String(decoding: login, as: UTF8.self)
        } else {
            (form["client_id"], form["client_secret"]) = (id, secret)
        }
        request.form = form.formEncoded
        return request
    }
}

extension [String: String] {
    var formEncoded: String { map { "\($0)=\($1.percentEncoded)" }.sorted().joined(separator: "&") }
}
