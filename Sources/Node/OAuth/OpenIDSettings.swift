package import AdminProtocol

/// The OpenID Connect provider of the web page, and the roles of its users.
package struct OpenIDSettings: Sendable, Equatable {
    package var issuer = ""
    package var client = OAuthClient()
    /// Where the provider sends the browser after the login.
    package var pageURL = ""
    package var scope = "openid profile email"
    package var groupsClaim = "groups"
    package var groups: [String: PageRole] = [:]
    /// By subject, or by verified address.
    package var users: [String: PageRole] = [:]

    package init() {}

    /// The highest role that applies. The name decides nothing, because many providers let users choose it.
    package func role(of user: OpenIDUser) -> PageRole? {
        guard user.issuer == issuer else { return nil }
        let own = users.filter { $0.key == user.subject || $0.key.lowercased() == user.verifiedAddress }
        return (user.groups.compactMap { groups[$0] } + own.values).max()
    }
}
