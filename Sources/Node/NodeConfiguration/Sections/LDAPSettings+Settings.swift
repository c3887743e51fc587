import HostSystem
import LDAPClient

extension LDAPSettings {
    static var section: Setting<Configuration> {
        Setting(
            custom: "directories",
            "LDAP directories, which recipients and logins refer to by name; see runbooks/directories.md.",
            .example(),
            showing: [
                ExampleEntry("company", "any name", children: settings.entries(defaults: Self(name: "")))
            ]
        ) { top, name, configuration in
            let table = top.section(name)
            for (name, _) in table.keys(.shortName) {
                settings.read(
                    table.section(name), into: &configuration.directories[name, default: Self(name: name)])
            }
        }
    }

    private static var settings: SettingTable<Self> {
        let server = SettingKind.text.limited("a URL such as `ldaps://dc1.example.org`, without a path") {
            LDAPServer($0) != nil
        }
        let base = SettingKind.text.limited("a name such as `dc=example,dc=org`", to: isDistinguishedName)
        return SettingTable<Self> {
            Setting("kind", \.kind, .choice, "active-directory or openldap")
            Setting(
                "servers", list: \.servers, server, "tried in this order",
                .required("give a URL such as `ldaps://dc1.example.org`"),
                .example("[ldaps://dc1.example.org]"))
            Setting(
                "tls", \.startsTLS, .words(["verify": true, "none": false]),
                "for ldap://: verify (with STARTTLS) or none")
            Setting(
                "authorities", optional: \.authoritiesFile, .authorities,
                "CA certificates; default: the system's", .example("company-ca.pem"))
            Setting(
                "base", \.base, base, "where searches begin",
                .required("give a name such as `dc=example,dc=org`"), .example("dc=example,dc=org"))
            Setting(
                "user", optional: \.user, .text, "bind DN or login; default: anonymous",
                .example("chappe@example.org"))
            Setting(
                "password-file", optional: \.passwordFile, .file(isSecret: true),
                "contains only the password; mode 0600", .example("secrets/ldap"))
            Setting("timeout", \.timeout, .duration(from: "100ms", to: "1m"), "for one request at one server")
            Setting<Self>(step: { $1.complete(from: $0) })
        }
    }

    private mutating func complete(from section: Section) {
        if servers.isEmpty, section.has("servers"), !section.problems.hasErrors {
            section.error("servers", "is empty: give a URL such as `ldaps://dc1.example.org`")
        }
        if section.has("user") {
            _ = section.require(
                "password-file", remedy: "give the path of a file with the password of `user`")
        } else if section.has("password-file") || kind == .activeDirectory {
            section.error("user", "is missing: give the account with which the node searches the directory")
        }
        password = passwordFile.flatMap { section.secret("password-file", at: $0) } ?? ""
        if !startsTLS,
            servers.compactMap(LDAPServer.init).contains(where: { $0.scheme == "ldap" && !$0.isLocal })
        {
            section.warning("tls", "is `none`, so passwords and addresses cross the network unencrypted")
        }
    }
}

extension Section {
    /// Reads the secret in the file that a setting names. Reports an error if there is none.
    func secret(_ name: String, at path: String) -> String? {
        guard let secret = paths.files.secret(path), !secret.isEmpty else {
            error(
                name,
                "names \(path), which is empty, not UTF-8, or unreadable for the user \(Privileges.userName)")
            return nil
        }
        if let doubt = SecretText.doubt(about: secret) { warning(name, "names \(path): \(doubt)") }
        return secret
    }
}

extension SettingKind where Value == String {
    /// CA certificates that a C library reads itself, so they must be plain PEM.
    static var authorities: SettingKind {
        file().checked { path, context in
            guard let octets = context.paths.files.read(path, 4 << 20) else {
                context.error("the user \(Privileges.userName) cannot read \(path); check its permissions")
                return nil
            }
            guard octets.firstRange(of: "-----BEGIN CERTIFICATE-----".utf8) == nil else { return path }
            context.error(
                "\(path) has no certificate in PEM format; save it as ASCII text, or convert a binary file: "
                    + "openssl x509 -inform der -in \(path) -out ca.pem")
            return nil
        }
    }
}
