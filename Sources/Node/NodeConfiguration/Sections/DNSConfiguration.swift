import DNSResolution
package import MailValues

/// How the node resolves names.
package struct DNSConfiguration: Sendable, Equatable {
    package var forwarders: [SocketEndpoint] = []
    package var stubZones: [Domain: [SocketEndpoint]] = [:]
    package var hosts: [Domain: [IPAddress]] = [:]
    package var trustAnchorFile: String? = "/usr/share/dns/root.key"
    package var lookupsInFlight: Int?
    package init() {}

    static var settings: SettingTable<Self> {
        let server = SettingKind.endpoint(defaultPort: 53)
        let lookups = ResolverSettings().limits.promptLookups
        return SettingTable<Self> {
            Setting(
                "forward", list: \.forwarders, server,
                """
                Resolvers to forward queries to, such as [10.0.0.53, 127.0.0.1:5353]. \
                If empty, the node resolves names itself. In both cases it \
                validates DNSSEC itself, so the resolvers must support DNSSEC.
                """)
            Setting<Self>(
                custom: "stub-zones", "Internal zones and their name servers.", .example(),
                showing: [.yaml(#"corp.example: ["10.0.0.53"]"#)]
            ) { section, name, dns in
                let table = section.section(name)
                for (name, zone) in table.keys(.domain) { dns.stubZones[zone] = table.values(name, server) }
            }
            Setting<Self>(
                custom: "hosts", "Fixed addresses for host names, used instead of DNS.", .example(),
                showing: [.yaml("relay.corp.example: 10.0.0.25")]
            ) { section, name, dns in
                let table = section.section(name)
                for (name, host) in table.keys(.domain) { dns.hosts[host] = table.values(name, .address) }
            }
            Setting(
                "lookups", optional: \.lookupsInFlight, .count(16...65_536), default: lookups,
                """
                Concurrent DNS lookups; further ones wait. A lookup stops counting after 1s without an answer. Default: \(lookups), \
                growing to 1024 from 16 to 64 cores.
                """,
                .example("\(lookups)"))
            Setting(
                "trust-anchor", \.trustAnchorFile,
                SettingKind<String>.pathOrNone.checked { path, context in .some(path.map(context.paths.input))
                },
                "File with the DNSSEC root key (Debian package dns-root-data), or none to turn validation off.",
                .perNode)
            Setting<Self>(step: { $1.checkTrustAnchor($0) })
        }
    }

    private func checkTrustAnchor(_ section: Section) {
        guard let file = trustAnchorFile else {
            return section.warning(
                "trust-anchor",
                "is `none`, so DNS answers are not validated; to validate them, remove the setting"
            )
        }
        guard section.paths.files.inspect(file) == nil else { return }
        section.problems.warning(
            at: section.place(of: "trust-anchor"),
            "there is no trust anchor at \(file): DNS answers are not validated; install dns-root-data")
    }
}
