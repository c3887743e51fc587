/// The short configuration that `chappe setup` writes from the operator's answers.
package struct FirstConfiguration {
    package enum Role: String, CaseIterable, Sendable {
        case gateway, smarthost, bulk, provider
    }

    package typealias Login = (user: String, passwordFile: String)
    package typealias Directory = (
        kind: String, servers: [String], base: String, authorities: String?, login: Login?
    )

    /// One suffix is enough for each, because the node knows the provider's other hosts.
    private static let providers = [
        "mail.protection.outlook.com": "microsoft", "google.com": "google", "yahoodns.net": "yahoo",
        "mail.icloud.com": "apple",
    ]

    private static let webPort = 8025

    package let role: Role
    package var hostname = ""
    package var postmaster = ""
    package var user = "chappe"
    package var domains: [String] = []
    package var networks: [String] = []
    package var mailServers: [String] = []
    package var certificate: PostfixMachine.Certificate?
    package var directory: Directory?
    package var scanner: String?
    package var smarthost: (host: String, login: Login?)?
    package var bounceSecretFile: String?
    package var srsSecretFile: String?
    private let mechanisms: [String]

    package init(_ role: Role, mechanisms: [String]) { (self.role, self.mechanisms) = (role, mechanisms) }

    package var yaml: String {
        let files = certificate.map { [YAMLEntry("certificate", $0.certificate), YAMLEntry("key", $0.key)] }
        let names = [
            YAMLEntry("hostname", hostname), YAMLEntry("postmaster", postmaster),
            YAMLEntry("check-records", list: domains + (srsDomain.map { [$0] } ?? [])),
        ]
        let owner = user == "chappe" ? [] : [YAMLEntry("user", user), YAMLEntry("group", user)]
        let providers = Self.providers.sorted { $0.value < $1.value }.map { YAMLEntry($0, $1) }
        let sections =
            [
                listeners,
                YAMLEntry("tls", files.map { [YAMLEntry("certificates", value: .sections([$0]))] } ?? []),
            ]
            + logins + [
                admin, filter, srs, bounces, provider,
                YAMLEntry("delivery", [YAMLEntry("providers", smarthost == nil ? providers : [])]),
            ]
            + routes + [relay]
        let head = YAMLEntry.comment(
            "`man chappe.yaml` explains all settings. After a change, run `chappe reload`, or `chappe config apply` in a cluster."
        )
        return
            (head + (names + owner).flatMap(\.lines) + sections.flatMap { $0.isEmpty ? [] : [""] + $0.lines })
            .map { $0 + "\n" }.joined()
    }

    private var listeners: YAMLEntry {
        func listener(_ kind: String, _ addresses: String...) -> [YAMLEntry] {
            [YAMLEntry("kind", kind), YAMLEntry("address", list: addresses)]
        }
        var submission = certificate == nil ? [] : [listener("submission", "0.0.0.0:587", "[::]:587")]
        // Customers who move in keep the settings of their mail programs.
        if role == .provider, certificate != nil {
            submission.append(
                [YAMLEntry("name", "submissions")] + listener("submission", "0.0.0.0:465", "[::]:465") + [
                    YAMLEntry("tls", "implicit")
                ])
        }
        let others =
            role == .smarthost
            ? [listener("inside", "0.0.0.0:25", "[::]:25", "127.0.0.1:2525")]
            : [listener("mx", "0.0.0.0:25", "[::]:25"), listener("inside", "127.0.0.1:2525")]
        return YAMLEntry("listeners", value: .sections(others + submission))
    }

    private var logins: [YAMLEntry] {
        let usual = [YAMLEntry("accounts", "accounts"), YAMLEntry("send-as-aliases", "true")]
        guard let directory else {
            // With a directory, the node offers no SCRAM, so the default list will do.
            return [YAMLEntry("authentication", usual + [YAMLEntry("mechanisms", list: mechanisms)])]
        }
        var settings = [
            YAMLEntry("kind", directory.kind), YAMLEntry("servers", list: directory.servers),
            YAMLEntry("base", directory.base),
        ]
        settings += directory.authorities.map { [YAMLEntry("authorities", $0)] } ?? []
        return [
            YAMLEntry("directories", [YAMLEntry("company", settings + Self.settings(of: directory.login))]),
            YAMLEntry("authentication", usual + [YAMLEntry("ldap", [YAMLEntry("directory", "company")])]),
        ]
    }

    private var filter: YAMLEntry {
        let on = YAMLEntry("mode", "on")
        let engines = scanner.map { [YAMLEntry("clamav", [YAMLEntry("servers", list: [$0])])] } ?? []
        // The first mailing of a bulk sender looks like a host that has started to send spam.
        let hosts = role == .bulk ? YAMLEntry("mode", "watch") : on
        return YAMLEntry(
            "filter",
            [
                on, YAMLEntry("hosts", [hosts]), YAMLEntry("campaigns", [on]),
                YAMLEntry("viruses", [YAMLEntry("engines", engines)]),
                YAMLEntry("quarantine", [YAMLEntry("digest", role == .provider ? digest : [])]),
            ])
    }

    private var digest: [YAMLEntry] {
        [
            YAMLEntry("from", "quarantine@" + hostname),
            YAMLEntry("link", "https://\(hostname):\(Self.webPort)"),
        ]
    }

    private var admin: YAMLEntry {
        let web = YAMLEntry("web", [YAMLEntry("address", "0.0.0.0:\(Self.webPort)")])
        return YAMLEntry("admin", role == .provider ? [web] : [])
    }

    private var srsDomain: String? { srsSecretFile == nil ? nil : domains.first.map { "srs." + $0 } }

    private var srs: YAMLEntry {
        guard let srsDomain, let srsSecretFile else { return YAMLEntry("srs", []) }
        return YAMLEntry("srs", [YAMLEntry("domain", srsDomain), YAMLEntry("secret-file", srsSecretFile)])
    }

    private var bounces: YAMLEntry {
        let settings = bounceSecretFile.map {
            [
                YAMLEntry("suppress", "true"), YAMLEntry("secret-file", $0),
                YAMLEntry("addresses", list: domains.map { "bounces@" + $0 }),
                YAMLEntry("feedback-addresses", list: domains.map { "fbl@" + $0 }),
            ]
        }
        return YAMLEntry("bounces", settings ?? [])
    }

    private var provider: YAMLEntry {
        guard bounceSecretFile != nil, let domain = domains.first else { return YAMLEntry("provider", []) }
        return YAMLEntry(
            "provider", [YAMLEntry("domain", domain), YAMLEntry("return-path", "bounces@" + domain)])
    }

    private var routes: [YAMLEntry] {
        guard let (host, login) = smarthost else { return [] }
        var route = [YAMLEntry("smarthost", host)]
        if host.hasSuffix(":465") { route.append(YAMLEntry("implicit-tls", "true")) }
        if login != nil { route += [YAMLEntry("tls", "verify"), YAMLEntry("credentials", "provider")] }
        return [
            YAMLEntry("routes", [YAMLEntry("default", route)]),
            YAMLEntry("credentials", [YAMLEntry("provider", Self.settings(of: login))]),
        ]
    }

    private var relay: YAMLEntry {
        let recipients =
            directory == nil
            ? YAMLEntry("recipients", "verify") : YAMLEntry("recipients", [YAMLEntry("ldap", "company")])
        let settings = [recipients, YAMLEntry("route", [YAMLEntry("smarthost", list: mailServers)])]
        return YAMLEntry(
            "relay",
            [
                YAMLEntry("networks", list: (["127.0.0.1", "::1"] + networks).withoutRepeats),
                YAMLEntry("domains", role == .gateway ? domains.map { YAMLEntry($0, settings) } : []),
            ])
    }

    private static func settings(of login: Login?) -> [YAMLEntry] {
        login.map { [YAMLEntry("user", $0.user), YAMLEntry("password-file", $0.passwordFile)] } ?? []
    }
}
