/// A login at a smarthost.
package struct CredentialConfiguration: Sendable, Equatable {
    package var user: String
    package var passwordFile: String
    package init(user: String, passwordFile: String) {
        self.user = user
        self.passwordFile = passwordFile
    }

    static var settings: SettingTable<Self> {
        SettingTable<Self> {
            Setting(
                "user", \.user, .text, "login name", .required("give the name to log in with"),
                .example("example.org"))
            Setting(
                "password-file", \.passwordFile, .file(isSecret: true),
                "contains only the password; mode 0600",
                .required("give the path of a file that contains only the password"),
                .example("secrets/partner"))
        }
    }

    static var section: Setting<Configuration> {
        let empty = Self(user: "", passwordFile: "")
        return Setting(
            custom: "credentials", "Logins for smarthosts, which routes refer to by name.", .example(),
            .shownBefore("aliases"),
            showing: [ExampleEntry("partner", children: settings.entries(defaults: empty))]
        ) { top, name, configuration in
            let table = top.section(name)
            for (name, _) in table.keys(.shortName) {
                // An invalid entry is kept, so that routes do not also report it as missing.
                settings.read(table.section(name), into: &configuration.credentials[name, default: empty])
            }
        }
    }
}
