import BlockLists
import FilterValues
import MailValues
package import RoutingPolicy
import SMTPProtocol
import SourceAddresses
package import SourceWatch

/// Source addresses, their pools, and the watch over them.
package struct OutboundConfiguration: Sendable {
    package var sources = SourceSettings()
    package internal(set) var choice = PoolChoice()
    private var listNames: [String] = []
    /// The lists to watch, also those that cover none of the configured addresses.
    private(set) var watchLists: [DNSList] = []

    package init() {}

    /// The owner is the whole configuration, because pools refer to listeners and the watch to the filter's lists.
    static var settings: SettingTable<Configuration> {
        SettingTable<Configuration> {
            Setting<Configuration>(
                custom: "addresses",
                """
                The source addresses of all nodes. `node` is the `hostname` of the node that uses the address; without \
                it, every node does. `via` names a proxy on the host that has the address. Behind NAT, list the public \
                address, and give the private one in `local`. The fields are those of `chappe source add`.
                """, .example(),
                showing: [
                    .yaml(
                        "192.0.2.10: {node: mx.example.org, hello-name: out1.example.org, floating: false}"),
                    .yaml("192.0.2.11: {via: \"socks5://10.0.0.9:1080\", credentials: partner}"),
                    .yaml("192.0.2.12: {via: \"proxy-v2://10.0.0.9:2526\"}"),
                    .yaml("192.0.2.13: {pool: bulk, weight: 2, warm-up: true}"),
                    .yaml("192.0.2.14: {node: mx.example.org, local: 10.0.5.1}"),
                ]
            ) { $2.readAddresses($0, $1) }
            Setting<Configuration>(
                "bind-command", optional: \.outbound.sources.bindCommand,
                SettingKind("the full path of a program, without arguments") {
                    $0.hasPrefix("/") && !$0.contains(" ") ? $0 : nil
                },
                "The program that binds an address with `floating: true`. It gets `add` or `remove`, and the address.",
                .example("/usr/local/bin/chappe-bind"))
            Setting<Configuration>(
                custom: "pools",
                """
                Groups of addresses with weights, and the mail that uses each. Other mail uses the pool `default`, \
                which has all remaining addresses unless you define it. If all addresses of a pool are listed, \
                `if-all-listed` applies: hold (the mail waits), or least-bad.
                """, .example(),
                showing: [
                    .yaml("bulk:"), .yaml("  addresses: {192.0.2.11: 3, 192.0.2.12: 1}"),
                    .yaml("  accounts: [news]"),
                    .yaml("  sender-domains: [news.example.org]"), .yaml("  listeners: [inside]"),
                    .yaml("  if-all-listed: hold"),
                ]
            ) { $2.readPools($0.section($1)) }
            Setting<Configuration>(
                "header", group: headerSettings.embedded(at: \Configuration.outbound.choice),
                "A header field in which trusted clients may name the pool. The node removes it from all mail."
            )
            Setting<Configuration>(
                "watch", group: watchSettings,
                "Lookups of the source addresses in DNS lists. No node uses a listed address.")
        }
    }

    private static var headerSettings: SettingTable<PoolChoice> {
        SettingTable<PoolChoice> {
            Setting("name", optional: \.header, .headerName, "name of the field", .example("X-Pool"))
            Setting("accounts", list: \.headerAccounts, .text, "accounts that may use it")
            Setting(
                "networks", list: \.headerNetworks, .network,
                "networks that may use it, if they may also relay", .example("[10.0.5.0/24]"))
            Setting<PoolChoice>(step: { section, choice in
                let hasClients = !choice.headerAccounts.isEmpty || !choice.headerNetworks.isEmpty
                if hasClients, choice.header == nil {
                    section.error("name", "is missing: give the name of the field")
                }
                if !hasClients, choice.header != nil {
                    section.warning("name", "has no effect, because `accounts` and `networks` are empty")
                }
            })
        }
    }

    private static var watchSettings: SettingTable<Configuration> {
        let times = SettingTable<SourceSettings> {
            Setting(
                "domains", list: \.domains, .domain,
                "sending domains to look up, besides the `sender-domains` of the pools")
            Setting(
                "domain-limit", \.domainsMost, .count(1...50_000),
                "how many are looked up at most; each costs a query per list and interval")
            Setting("interval", \.interval, .duration(from: "1s", to: "1d"), "time between two lookups")
            Setting(
                "confirm-after", \.confirmAfter, .duration(from: "1s", to: "10m"),
                "a listing begins or ends only if a second lookup after this time agrees")
            Setting(
                "jump-wait", \.jumpWait, .duration(from: "0s", to: "7d"),
                "how long a list is distrusted if it suddenly lists most addresses")
            Setting(
                "return-over", \.returnOver, .duration(from: "0s", to: "30d"),
                "after a listing, the weight rises in steps during this time")
            Setting(
                "refusal-pause", \.refusalPause, .duration(from: "5s", to: "7d"),
                "how long an address is not used for a provider that replies that it is blocked")
        }
        return SettingTable<Configuration> {
            Setting<Configuration>(
                "lists", list: \.outbound.listNames, .listName,
                "shipped lists, or names from `filter.lists.dns`; default: the lists that the filter uses",
                .example("[zen, dbl]"))
            times.embedded(at: \Configuration.outbound.sources)
            Setting<Configuration>(step: { section, configuration in
                let known = configuration.filter.lists
                configuration.outbound.chooseDomains(section)
                configuration.outbound.chooseLists(section, known: known)
            })
        }
    }

    private mutating func chooseDomains(_ section: Section) {
        var known = Set(sources.domains)
        for (pattern, _) in choice.senderDomains.entries.sorted(by: { $0.pattern < $1.pattern }) {
            let domain = Domain(pattern.drop { $0 == "." })
            if known.insert(domain).inserted { sources.domains.append(domain) }
        }
        sources.limitDomains()
        if let shortage = sources.domainShortage {
            section.warning("domains", "and the pools name \(shortage); raise `domain-limit`")
        }
    }

    private mutating func chooseLists(_ section: Section, known: ListConfiguration) {
        if section.has("lists") {
            let all = known.dns.isEmpty && !listNames.isEmpty ? ListCatalogue(for: section).lists : known.dns
            watchLists = all.filter { listNames.contains($0.name) }
            for name in listNames where !sources.isEmpty && !all.contains(where: { $0.name == name }) {
                section.error("lists", "names the unknown list `\(name)`; define it in `filter.lists.dns`")
            }
        } else {
            watchLists = known.mode == .on ? known.dns.filter { $0.mode == .on } : []
            if watchLists.isEmpty, !sources.isEmpty {
                section.warning(
                    "lists",
                    "is missing and the filter uses no DNS list, so no address is watched; write `[zen]`, or `[]`"
                )
            }
        }
        sources.lists = watchLists.filter { !sources.subjects(of: $0).isEmpty }
        for list in sources.lists {
            let queries = Int(
                Double(sources.subjects(of: list).count + 3) * (.seconds(86_400) / sources.interval))
            guard let limit = list.dailyLimit, queries > limit / 2 else { continue }
            section.warning(
                "interval",
                "causes \(queries) queries a day in \(list.name), which allows \(limit) including the filter's; raise it"
            )
        }
    }
}
