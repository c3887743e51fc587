import Cryptography
import MailValues

/// How to get access tokens for a smarthost.
package struct TokenGrant: Sendable, Equatable {
    package var url = ""
    package var client = OAuthClient()
    package var scope: String?
    /// Without it, the client logs in as itself (RFC 6749 §4.4).
    package var refreshToken: String?

    package init() {}

    /// Changes with every setting and secret, so a reload retries the mail that waits for this login.
    package var key: String {
        Self.digest([url, client.id, client.secret, client.authoritiesFile, scope, refreshToken])
    }

    /// The file for the successor of `refreshToken`. It stays the same if the client's secret changes.
    var fileName: String { "refresh-token-" + Self.digest([url, client.id, refreshToken]) }

    private static func digest(_ parts: [String?]) -> String {
        Array(SHA256.digest(of: parts.flatMap { Array(($0 ?? "").utf8) + [0] }).prefix(12)).hexDigits
    }
}
