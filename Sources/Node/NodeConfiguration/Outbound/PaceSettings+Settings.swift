import Cryptography
import CustomerObjects
import MailValues
import Pacing
import SourceAddresses
import SourceWatch

extension PaceSettings {
    private static let ratesMost = PaceLimits.ratesMost

    /// The owner is the whole configuration, because limits refer to providers and addresses.
    static var settings: SettingTable<Configuration> {
        SettingTable<Configuration> {
            Setting<Configuration>(
                custom: "limits",
                """
                Limits for each source address at a provider. A key is a name from `delivery.providers`, a suffix of MX \
                host names, the host of a route, or `default` for all other MX hosts. A rate such as 10/s, 100/10m or \
                5000/d holds in any period of that length.
                """, .example(),
                showing: [
                    .yaml("google: {connections: 10, rates: [20/s, 50000/d]}"),
                    .yaml(
                        "orange.fr: {connections: 2, messages-per-connection: 100, connection-rates: [30/m]}"),
                ]
            ) { section, name, configuration in
                let table = section.section(name)
                for (name, _) in table.keys(.text) {
                    let entry = table.section(name)
                    let provider = configuration.provider(name, in: table, at: name)
                    configuration.pace.limits[provider] = limits(in: entry)
                    entry.finish()
                }
            }
            Setting<Configuration>(
                custom: "rules",
                """
                Stricter limits for a source address after a provider's refusal. A rule matches if the reply has one of \
                its `codes` and contains one of its `texts`; the first match applies. With a `threshold`, a rule \
                begins only after so many matches. During a pause, a pool uses its other addresses. \
                With `blames: domain` or `link`, it limits the sender's domain or the mailing instead, on all nodes.
                """, .example(),
                showing: [
                    .yaml(
                        "too-fast: {providers: [google], codes: [4.7.28], connections: 1, rates: [1/s], for: 30m}"
                    ),
                    .yaml("complaints: {texts: [user complaints], threshold: 5/h, pause: true, for: 2h}"),
                    .yaml("bad-domain: {texts: [domain reputation], blames: domain, rates: [10/m]}"),
                ]
            ) { section, name, configuration in
                let table = section.section(name)
                for (name, _) in table.keys(.listName) {
                    let rule = rule(name, in: table.section(name), &configuration)
                    configuration.pace.rules.append(rule)
                }
            }
            Setting(
                "shipped-rules", \.usesShippedPaceRules, .flag,
                "Slow down after the replies in /usr/share/chappe/replies.yaml, unless one of `rules` matches."
            )
            Setting<Configuration>(
                custom: "tenants",
                """
                Tenants take turns at each provider. An entry gives one its rates there, and counts other senders with it. \
                If this is set, each account without a tenant is a tenant too. `default` has the rates of the others.
                """, .example(),
                showing: [
                    .yaml("shop: {accounts: [shop], sender-domains: [shop.example.org], rates: [5/s]}"),
                    .yaml("default: {rates: [1000/h]}"),
                ]
            ) { readTenants($0.section($1), into: &$2) }
            Setting<Configuration>(
                "warm-up", group: warmUpSettings,
                "New addresses of a pool. Mail beyond the plan leaves from the others.")
            Setting<Configuration>(
                "unknown-recipients", group: unknownRecipientSettings,
                "Slows a tenant down at a provider that does not know many of its recipients.")
            Setting(
                "per-node", \.pace.isPerNode, .flag,
                "true: each node has a public address of its own, so mail without a pool is counted on each node alone."
            )
        }
    }

    private static var unknownRecipientSettings: SettingTable<Configuration> {
        SettingTable<Configuration> {
            Setting(
                "count", \.pace.unknownRecipients.count, .count(0...UnknownRecipients.window),
                "Unknown ones among its last \(UnknownRecipients.window) recipients. 0: never slow it down.")
            Setting("rates", list: \.pace.unknownRecipients.rates, rateKind, "its rates from then on")
            Setting(
                "for", \.pace.unknownRecipients.duration, .duration(from: "1s", to: "7d"),
                "Time after the last unknown recipient.")
            Setting<Configuration>(step: { section, configuration in
                // Only a warning, because earlier versions accepted this.
                if configuration.pace.unknownRecipients.rates.count > ratesMost {
                    section.warning("rates", tooManyRates)
                }
            })
        }
    }

    private static var rateKind: SettingKind<Rate> {
        SettingKind("a rate such as 10/s, 100/10m or 5000/d, with a period of 1s to 31d") { Rate($0) }
    }

    private static var warmUpSettings: SettingTable<Configuration> {
        SettingTable<Configuration> {
            Setting(
                "addresses", list: \.pace.warmUpAddresses, .address, "addresses from `outbound.addresses`")
            Setting(
                "plan", list: \.pace.warmUpPlan, .count(1...Rate.countMost),
                "messages in 24 hours to each provider, for each day since the first one")
            Setting<Configuration>(step: { section, configuration in
                for address in configuration.pace.warmUpAddresses
                where configuration.outbound.sources.addresses[address] == nil {
                    section.error("addresses", "names \(address), which is not in `outbound.addresses`")
                }
                for address in configuration.pace.warmUpAddresses {
                    configuration.objects.amend(.source, "\(address)", with: ["warmUp": ["true"]])
                }
                if configuration.pace.warmUpPlan.isEmpty { section.error("plan", "needs at least one day") }
            })
        }
    }

    static func limits(in section: Section) -> PaceLimits {
        var limits = PaceLimits(
            connections: section.value("connections", .count(1...100_000)), rates: rates("rates", in: section)
        )
        limits.messagesPerConnection = section.value("messages-per-connection", .count(1...1_000_000))
        limits.connectionRates = rates("connection-rates", in: section)
        return limits
    }

    private static func rates(_ name: String, in section: Section) -> [Rate] {
        let rates = section.values(name, rateKind)
        if rates.count > ratesMost { section.error(name, tooManyRates) }
        return rates
    }

    private static let tooManyRates = "has more than \(ratesMost) rates; remove some"

    static func rule(
        _ name: String, in section: Section, _ configuration: inout Configuration
    ) -> ReplyRule {
        let code = SettingKind<String>.text.limited("a code such as 421 or 4.7.28") { text in
            let parts = text.split(separator: ".", omittingEmptySubsequences: false).map { UInt16($0) }
            return parts.count == 1
                ? (400...599).contains(parts[0] ?? 0) : parts.count == 3 && !parts.contains(nil)
        }
        var rule = ReplyRule(name: name)
        rule.providers = section.values("providers", .text).map {
            configuration.provider($0, in: section, at: "providers")
        }
        rule.codes = section.values("codes", code)
        rule.phrases = section.values("texts", .text).map {
            $0.lowercased().split(whereSeparator: \.isWhitespace).joined(separator: " ")
        }
        rule.threshold = section.value(
            "threshold", SettingKind<Rate>("matches in a period of 1s to 31d, such as 5/h") { Rate($0) })
        rule.blames =
            section.value(
                "blames", SettingKind<ReplyRule.Blame>("address, domain or link") { .init(rawValue: $0) })
            ?? rule.blames
        rule.pauses = section.value("pause", .flag) ?? false
        rule.limits = limits(in: section)
        rule.duration = section.value("for", .duration(from: "1s", to: "7d")) ?? rule.duration
        if rule.providers.contains(defaultName) {
            section.error("providers", "names `default`; leave `providers` out to match all providers")
        }
        if rule.phrases.contains("") || (rule.codes.isEmpty && rule.phrases.isEmpty) {
            section.error(
                "texts", "is missing, so the rule would match every refusal; give `texts` or `codes`")
        }
        if rule.blames != .address, rule.limits != PaceLimits(rates: rule.limits.rates) {
            section.error(
                "blames",
                "allows no limit for connections, because all senders share them; give `rates` or `pause`")
        }
        if !rule.pauses, rule.limits.isEmpty {
            section.error(
                "pause", "is missing, and the rule has no limit; give `pause: true`, `connections` or `rates`"
            )
        }
        section.finish()
        return rule
    }

    private static func readTenants(_ table: Section, into configuration: inout Configuration) {
        var taken: Set<String> = []
        for (name, _) in table.keys(.listName) {
            let section = table.section(name)
            var tenant = Tenant()
            tenant.accounts = section.values("accounts", .text).map { PreparedName($0)?.text ?? $0 }
            tenant.senderDomains = section.values("sender-domains", .domain)
            tenant.rates = rates("rates", in: section)
            for member in tenant.accounts + tenant.senderDomains.map({ "@\($0)" })
            where !taken.insert(member).inserted {
                table.error(name, "names `\(member)`, which already has a tenant")
            }
            let isDeclared = configuration.objects.record(.tenant, name) != nil
            if name != defaultName, !isDeclared, tenant.accounts.isEmpty, tenant.senderDomains.isEmpty {
                table.warning(
                    name,
                    "has no `accounts` and no `sender-domains`, so it applies only to an account of that name, or to such a tenant"
                )
            }
            section.finish()
            configuration.pace.tenants[name] = tenant
            guard name != defaultName else { continue }
            if !isDeclared {
                let origin = ObjectOrigin(file: section.origin.file, line: section.origin.line, yields: true)
                configuration.objects.add(ObjectRecord(.tenant, name, tenant: name, [:], origin: origin))
            }
            if !tenant.rates.isEmpty {
                configuration.objects.amend(.tenant, name, with: ["rates": tenant.rates.map(\.description)])
            }
        }
    }
}

extension Configuration {
    /// Well-known domains whose mail hosts are in another domain.
    private static let hostSuffixes = [
        "gmail.com": "google.com", "googlemail.com": "google.com", "yahoo.com": "yahoodns.net",
        "aol.com": "yahoodns.net",
        "hotmail.com": "olc.protection.outlook.com", "live.com": "olc.protection.outlook.com",
        "msn.com": "olc.protection.outlook.com", "att.net": "yahoodns.net", "me.com": "icloud.com",
    ]

    /// The name under which delivery knows a provider. A suffix of host names becomes a provider of its own.
    fileprivate mutating func provider(_ text: String, in section: Section, at setting: String) -> String {
        let name = String(text.lowercased().drop { $0 == "." })
        let isKnown = delivery.providers.values.contains { $0.lowercased() == name }
        guard name != PaceSettings.defaultName, !isKnown else { return name }
        guard name.contains(".") || name.contains(":") || name == "localhost" else {
            section.error(
                setting,
                "names the unknown provider `\(name)`; add it to `delivery.providers`, or write a suffix of MX host names"
            )
            return name
        }
        if let suffix = Self.hostSuffixes[name] {
            section.warning(
                setting,
                "names \(name), which is a recipient domain; its MX hosts end in \(suffix), so write that")
        }
        // The hosts keep the provider that they already belong to.
        let owner = delivery.providers.filter { name == $0.key || name.hasSuffix("." + $0.key) }.max {
            $0.key.count < $1.key.count
        }
        if let owner, owner.value != name {
            section.error(
                setting, "names \(name), which belongs to the provider `\(owner.value)`; write that name")
        } else {
            delivery.providers[name] = name
        }
        return SourceTable.Target.name(name)
    }
}
