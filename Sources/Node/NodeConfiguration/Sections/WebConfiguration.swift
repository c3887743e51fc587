package import AdminProtocol
import Cryptography
import DNSRecords
package import Intake
package import MailValues
package import OAuth

/// The web page of a node.
package struct WebConfiguration: Sendable, Equatable {
    package typealias Role = PageRole

    package var address: SocketEndpoint?
    private var tls: Bool?
    package var proxies = NetworkSet()
    package var roles: [String: Role] = [:]
    package var groups: [GroupName: Role] = [:]
    package var requiresSecondFactor = false
    package var openID: OpenIDSettings?
    /// Names by the SHA-256 of the certificate, in lower case and without colons.
    package var certificates: [String: String] = [:]
    package var sessionTime = Duration.seconds(12 * 3600)
    private var subjects: Bool?
    package var name = "Chappe"
    private var logoPath: String?
    package private(set) var logo: PageLogo?
    package var mailHosts: [Domain] = []
    package var spfInclude: Domain?

    package init() {}

    package var usesTLS: Bool { tls ?? (address?.address.specialPurpose != .loopback) }
    package var recordsSubjects: Bool { subjects ?? (address != nil) }

    /// The highest role of a login with a password.
    package func role(of name: String, _ external: ExternalUser?) -> Role? {
        guard let external else { return roles[name] }
        // The role of a certificate is not for a user of the directory that has the same name.
        let own = certificates.values.contains(name) ? nil : roles[name]
        return ([own] + external.groups.map { groups[$0] }).compactMap { $0 }.max()
    }

    /// Whether the change needs a new listener.
    func needsRestart(since old: Self) -> Bool {
        address != old.address || address != nil && usesTLS != old.usesTLS
    }

    static var settings: SettingTable<Self> {
        SettingTable<Self> {
            Setting(
                "address", optional: \.address, .endpoint(), "Without it, the node serves no page.",
                .example("127.0.0.1:8025"))
            Setting(
                "tls", optional: \.tls, .flag,
                "HTTPS with `tls.certificates`. Default: true, unless the address is loopback.",
                .example("true"))
            Setting(
                "proxies", list: \.proxies, .network(ifAll: "every client can forge its address"),
                "reverse proxies that set X-Forwarded-For")
            Setting(
                "roles", roles: \.roles,
                by: SettingKind<String>("an account name") { PreparedName($0)?.text },
                "Who may log in: accounts, or users of LDAP or Dovecot, as view, help-desk or administrator.",
                example: "anna: administrator", "ben: help-desk")
            Setting(
                "groups", roles: \.groups, by: .group, "Roles for the groups of `authentication.ldap`.",
                example: "\"cn=mail-admins,dc=example,dc=org\": administrator")
            Setting(
                "require-totp", \.requiresSecondFactor, .flag,
                "refuse accounts that have no key from `chappe account totp`")
            Setting(
                "oidc", ifPresent: \.openID, OpenIDSettings(), OpenIDSettings.settings,
                "Single sign-on with OpenID Connect; see runbooks/logins.md.")
            Setting<Self>(
                custom: "certificates",
                "Client certificates that log in without a password: a name from `roles`, and its SHA-256.",
                .example(),
                showing: [.yaml("anna: " + String(repeating: "0123abcd", count: 8))]
            ) { section, name, web in
                let table = section.section(name)
                for (name, key) in table.keys(SettingKind<String>("a name") { PreparedName($0)?.text }) {
                    if web.roles[key] == nil { table.error(name, "has no role; add it to `admin.web.roles`") }
                    for fingerprint in table.values(name, .fingerprint) {
                        web.certificates[fingerprint.filter { $0 != ":" }.lowercased()] = key
                    }
                }
            }
            Setting("session", \.sessionTime, .duration(from: "1m", to: "30d"), "how long a login lasts")
            Setting(
                "subjects", optional: \.subjects, .flag,
                "Record subjects in the history and the event log, for the search. Default: true if `address` is set.",
                .example("true"))
            Setting("name", \.name, .text, "the name at the top of the page")
            Setting(
                "logo", optional: \.logoPath, .file(), "an SVG, PNG, JPEG or WebP file beside the name",
                .example("logo.svg"))
            Setting(
                "mail-hosts", list: \.mailHosts, .domain,
                "names that customers get for MX and SMTP; default: each `hostname`")
            Setting(
                "spf-include", optional: \.spfInclude, .domain,
                "Your SPF record, which customers include in theirs. Default: they get the addresses.",
                .example("spf.example.org"))
            Setting<Self>(step: { $1.readLogo($0) })
            Setting<Self>(step: { $1.check($0) })
        }
    }

    private mutating func readLogo(_ section: Section) {
        guard let logoPath else { return }
        logo = PageLogo(path: logoPath, files: section.paths.files)
        guard logo == nil else { return }
        section.error(
            "logo",
            "must be a readable .svg, .png, .jpg or .webp file of at most \(PageLogo.octetsLongest >> 10) KiB"
        )
    }

    private func check(_ section: Section) {
        guard let address = address?.address else { return }
        section.reader.checkAddress(address, "address", section)
        if !usesTLS, address.specialPurpose != .loopback, proxies.isEmpty {
            section.error(
                "tls",
                "is off, so passwords would cross the network in clear; turn it on, or name the proxy in `proxies`"
            )
        }
        if !usesTLS, !certificates.isEmpty { section.error("certificates", "needs `tls: true`") }
    }
}
