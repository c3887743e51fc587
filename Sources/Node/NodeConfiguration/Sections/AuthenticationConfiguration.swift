/// How clients log in.
package struct AuthenticationConfiguration: Sendable, Equatable {
    package var accountsFile: String?
    var tokensFile: String?
    package var mechanisms = ["SCRAM-SHA-256-PLUS", "SCRAM-SHA-256", "EXTERNAL", "PLAIN", "LOGIN"]
    package init() {}

    static var settings: SettingTable<Self> {
        let file = SettingKind.file(isSecret: true) { path in
            "create it with `chappe account add NAME --file \(path)`, or remove the setting if no client logs in"
        }
        let mechanism = SettingKind<String>("SCRAM-SHA-256-PLUS, SCRAM-SHA-256, EXTERNAL, PLAIN or LOGIN") {
            Self().mechanisms.contains($0) ? $0 : nil
        }
        return SettingTable<Self> {
            Setting(
                "accounts", optional: \.accountsFile, file,
                """
                Account file, written by `chappe account add`; mode 0600. It must exist, and the Debian package \
                creates an empty one. Without this setting there are no accounts.
                """, .preset("accounts"), .comparedByContent)
            Setting(
                "tokens", optional: \.tokensFile, .file(isSecret: true),
                "File with an account and a token per line, for HTTP listeners; mode 0600. See runbooks/inject.md.",
                .example("tokens"), .comparedByContent)
            Setting<Self>(
                "mechanisms", list: \.mechanisms, mechanism,
                "SASL mechanisms, in the order offered. PLAIN and LOGIN need TLS; EXTERNAL needs a client certificate.",
                .needsRestartIf("-PLUS is added or removed") { $0.bindsChannel != $1.bindsChannel })
        }
    }

    private var bindsChannel: Bool { mechanisms.contains("SCRAM-SHA-256-PLUS") }
}
