package import Intake

/// How clients log in.
package struct AuthenticationConfiguration: Sendable, Equatable {
    /// For new installations. Debian's mutt chooses -PLUS, has no channel binding, and tries nothing else.
    package static let mechanismsWithoutBinding = ["SCRAM-SHA-256", "EXTERNAL", "PLAIN", "LOGIN"]

    package var accountsFile: String?
    var tokensFile: String?
    var sendsAsAliases = false
    package var mechanisms = ["SCRAM-SHA-256-PLUS"] + mechanismsWithoutBinding
    package var external = ExternalLoginSettings()
    package init() {}

    /// Whether names outside the account file can log in.
    var hasOtherUsers: Bool { external.isUsed }

    /// Also if the list is written out, with or without -PLUS.
    package var hasDefaultMechanisms: Bool {
        mechanisms == Self().mechanisms || mechanisms == Self.mechanismsWithoutBinding
    }

    /// LDAP and Dovecot need the password itself, and a client that fails with SCRAM seldom tries PLAIN.
    var offeredMechanisms: [String] {
        external.isUsed && hasDefaultMechanisms
            ? mechanisms.filter { !$0.hasPrefix("SCRAM") } : mechanisms
    }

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
                """
                SASL mechanisms, in the order offered. PLAIN and LOGIN need TLS; EXTERNAL needs a client certificate. \
                With `ldap` or `dovecot`, the node leaves SCRAM out of the default list. While an account has an imported \
                hash, it does so for most clients. Debian's mutt fails with -PLUS, so the file of a new installation leaves that out.
                """,
                .needsRestartIf("-PLUS is added or removed") { $0.bindsChannel != $1.bindsChannel })
            Setting(
                "send-as-aliases", \.sendsAsAliases, .flag,
                "A login may also send as each alias that leads to one of its senders. `chappe setup` turns it on."
            )
            ExternalLoginSettings.settings.embedded(at: \Self.external)
            Setting<Self>(step: { $1.check($0) })
        }
    }

    private func check(_ section: Section) {
        if external.isUsed, offeredMechanisms.contains(where: { $0.hasPrefix("SCRAM") }) {
            section.warning(
                "mechanisms",
                "offers SCRAM, which fails for users of `ldap` and `dovecot`; remove it, or set their clients to PLAIN"
            )
        }
        if !external.isUsed, !external.senders.isEmpty {
            section.warning(
                "senders", "applies only to `ldap` and `dovecot`; use `chappe account add --sender`")
        }
    }

    private var bindsChannel: Bool { mechanisms.contains("SCRAM-SHA-256-PLUS") }
}
