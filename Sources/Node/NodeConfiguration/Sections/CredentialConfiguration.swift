/// A login at a smarthost.
package struct CredentialConfiguration: Sendable, Equatable {
    package var user: String
    /// Empty if `oauth` is set.
    package var passwordFile: String
    var oauth: OAuthConfiguration?

    package init(user: String, passwordFile: String) {
        self.user = user
        self.passwordFile = passwordFile
    }

    static var settings: SettingTable<Self> {
        SettingTable<Self> {
            Setting(
                "user", \.user, .text, "login name", .required("give the name to log in with"),
                .example("example.org"))
            Setting<Self>(step: { section, _ in
                if !section.has("oauth") {
                    _ = section.require(
                        "password-file", remedy: "give the path of a file that contains only the password")
                } else if section.has("password-file") {
                    section.error("oauth", "cannot be used with `password-file`; remove one of them")
                }
            })
            Setting(
                "password-file", \.passwordFile, .file(isSecret: true).written { $0.isEmpty ? nil : $0 },
                "contains only the password; mode 0600",
                .example("secrets/partner"))
            Setting(
                "oauth", ifPresent: \.oauth, OAuthConfiguration(), OAuthConfiguration.settings,
                "instead of a password; see runbooks/xoauth2.md")
        }
    }

    static var section: Setting<Configuration> {
        let empty = Self(user: "", passwordFile: "")
        let entries = settings.entries(defaults: empty)
        return Setting(
            custom: "credentials", "Logins for smarthosts, which routes refer to by name.", .example(),
            .shownBefore("aliases"),
            showing: [
                ExampleEntry("partner", children: entries.filter { $0.name != "oauth" }),
                ExampleEntry(
                    "cloud", "logs in with XOAUTH2", children: entries.filter { $0.name != "password-file" }),
            ]
        ) { top, name, configuration in
            let table = top.section(name)
            for (name, _) in table.keys(.shortName) {
                // An invalid entry is kept, so that routes do not also report it as missing.
                settings.read(table.section(name), into: &configuration.credentials[name, default: empty])
            }
        }
    }
}
