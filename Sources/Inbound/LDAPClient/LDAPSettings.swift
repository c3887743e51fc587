import CLDAP
import DNSRecords
import MailValues

/// One directory: its servers, and the account with which the node searches it.
package struct LDAPSettings: Sendable, Hashable {
    package enum Kind: String, Sendable, CaseIterable {
        case activeDirectory = "active-directory"
        case openLDAP = "openldap"
    }

    package var name: String
    package var kind = Kind.openLDAP
    /// URLs that `LDAPServer` accepts.
    package var servers: [String] = []
    /// Whether `ldap://` uses STARTTLS.
    package var startsTLS = true
    package var authoritiesFile: String?
    package var base = ""
    package var user: String?
    package var passwordFile: String?
    package var password = ""
    /// For one request at one server, connecting included.
    package var timeout = Duration.seconds(5)

    package init(name: String) { self.name = name }

    package var addressAttributes: [String] { kind.addressAttributes.map(\.name) }

    package static func isDistinguishedName(_ text: String) -> Bool {
        var name: LDAPDN?
        defer { ldap_dnfree(name) }
        return ldap_str2dn(text, &name, LDAP_DN_FORMAT_LDAP) == LDAP_SUCCESS
    }
}

/// The URL of a server, without a path.
package struct LDAPServer: Sendable {
    package let scheme: String
    let host: String
    /// The URL with which libldap connects and does not begin TLS.
    let plainURL: String

    package init?(_ url: String) {
        var parsed: UnsafeMutablePointer<LDAPURLDesc>?
        defer { ldap_free_urldesc(parsed) }
        // libldap reads a space or a comma as the beginning of another URL.
        guard !url.contains(where: " ,?@<".contains), ldap_url_parse(url, &parsed) == LDAP_URL_SUCCESS,
            let parts = parsed?.pointee, parts.lud_dn?.pointee ?? 0 == 0
        else { return nil }
        scheme = String(cString: parts.lud_scheme)
        host = parts.lud_host.map { String(cString: $0) } ?? ""
        if scheme == "ldapi" {
            plainURL = url
            return
        }
        guard ["ldap", "ldaps"].contains(scheme), !host.isEmpty, (1...65_535).contains(parts.lud_port) else {
            return nil
        }
        plainURL = "ldap://\(host.contains(":") ? "[\(host)]" : host):\(parts.lud_port)"
    }

    package var isLocal: Bool {
        scheme == "ldapi" || host == "localhost" || IPAddress(host)?.specialPurpose == .loopback
    }
}
