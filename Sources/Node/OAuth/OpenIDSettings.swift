package import AdminProtocol
import MailValues

/// The OpenID Connect provider of the web page, and the roles of its users.
package struct OpenIDSettings: Sendable, Equatable {
    private static let shownOctetsMost = 500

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
        return (user.groups.compactMap(role(ofGroup:)) + own.values).max()
    }

    /// For the user and the event log. It shows only what the provider has sent, and no name from the settings.
    package func causeOfNoRole(for user: OpenIDUser) -> String {
        var causes = groups.isEmpty ? [] : [causeInGroups(of: user)]
        if !users.isEmpty { causes.append(causeInAddress(of: user)) }
        return causes.isEmpty ? "No group and no user has a role." : causes.joined(separator: " ")
    }

    /// Keycloak sends paths. The last name alone must not match, because any subgroup could have it.
    private func role(ofGroup name: String) -> PageRole? {
        let isPath = issuer.contains("/realms/") && name.hasPrefix("/")
        return groups[name] ?? (isPath ? groups[String(name.dropFirst())] : nil)
    }

    private func causeInGroups(of user: OpenIDUser) -> String {
        guard user.groups.isEmpty else {
            let names = Set(user.groups).sorted().joined(separator: ", ")
            return "None of these groups has a role: \(names.printable(limit: Self.shownOctetsMost))."
        }
        return user.hasOmittedClaims && groupsClaim == "groups"
            ? "The provider left out the groups, because there are too many. It must send only those of this application."
            : "The provider sent no claim \"\(groupsClaim)\"."
    }

    private func causeInAddress(of user: OpenIDUser) -> String {
        if user.verifiedAddress != nil { return "The address \(user.name) has no role." }
        return user.hasAddress
            ? "The provider has not marked the address as verified (email_verified, or xms_edov at Entra)."
            : "The provider sent no address."
    }
}
