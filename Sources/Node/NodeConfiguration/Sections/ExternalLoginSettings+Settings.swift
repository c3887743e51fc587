import DNSRecords
import Intake
import LDAPClient
import MailValues

extension ExternalLoginSettings {
    static var settings: SettingTable<Self> {
        let sender = SettingKind.text.limited(
            "a sender such as \"%u@example.org\", \"@example.org\" or \"*\"", to: isSenderPattern)
        return SettingTable<Self> {
            Setting(
                "ldap", ifPresent: \.ldap, LDAP(), ldapSettings,
                "Check the names that are not in `accounts` in an LDAP directory; see runbooks/logins.md.")
            Setting(
                "dovecot", ifPresent: \.dovecot, Dovecot(), dovecotSettings,
                "Check all other names with Dovecot's authentication service.")
            Setting(
                "senders", list: \.senders, sender,
                """
                Senders that users of `ldap` and `dovecot` may use besides their own addresses. %u is the user's name \
                without its domain, and %d that domain.
                """, .example("[\"%u@example.org\"]"))
            Setting(
                "cache", \.cacheTime, .duration(from: "1s", to: "1h"),
                "how long an answer of `ldap` or `dovecot` is used again")
        }
    }

    private static var ldapSettings: SettingTable<LDAP> {
        let filter = SettingKind.text.limited("an LDAP filter with %s or %u, such as \"(uid=%s)\"") {
            LDAPFilter.isValid($0, placeholders: "sud") && !LDAPFilter.isValid($0, placeholders: "d")
        }
        return SettingTable<LDAP> {
            Setting(
                "directory", \.directory, .shortName, "a name in `directories`",
                .required("name an entry of `directories`"), .example("company"))
            Setting(
                "filter", optional: \.filter, filter, "finds the user; default: by name or address",
                .example("\"(uid=%s)\""))
            Setting(
                "groups", list: \.groups, .group, "Only their members may send mail. Default: every user.",
                .example("[\"cn=senders,dc=example,dc=org\"]"))
        }
    }

    private static var dovecotSettings: SettingTable<Dovecot> {
        let socket = SettingKind<NeighbourAddress>(
            "the full path of a socket, or HOST:PORT", NeighbourAddress.init
        )
        .warning {
            guard case .tcp(let host, _) = $0, host != "localhost",
                IPAddress(host)?.specialPurpose != .loopback
            else { return nil }
            return "passwords go to \(host) without encryption; use a local socket, or a tunnel"
        }
        return SettingTable<Dovecot> {
            Setting(
                "socket", \.socket, socket, "a listener of its `service auth`",
                .required("give the path of Dovecot's socket"), .example("/run/dovecot/auth-chappe"))
            Setting(
                "timeout", \.timeout, .duration(from: "5s", to: "2m"),
                "must be longer than Dovecot's delay after a wrong password")
        }
    }
}

extension SettingKind where Value == GroupName {
    static var group: SettingKind {
        SettingKind("the distinguished name of a group in quotes, such as \"cn=mail,dc=example,dc=org\"") {
            $0.contains("=") && $0.contains(",") ? GroupName($0) : nil
        }
    }
}
