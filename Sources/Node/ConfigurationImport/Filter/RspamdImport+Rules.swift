extension RspamdImport {
    /// A named section of a module.
    struct Rule {
        var name: String
        var origin: FilterDraft.Origin
        var settings: [(key: String, setting: UCLSetting)]

        /// `depth` is the number of keys up to and including the name.
        static func all(in settings: [UCLSetting], depth: Int) -> [Rule] {
            let groups = Dictionary(grouping: settings) { $0.path.prefix(depth) }
            return settings.map { $0.path.prefix(depth) }.withoutRepeats.compactMap { path in
                guard let group = groups[path], let name = path.last else { return nil }
                return Rule(
                    name: name, origin: .init(group[0].place, path.joined(separator: ".")),
                    settings: group.map { ($0.path.dropFirst(depth).first ?? "", $0) })
            }
        }

        subscript(key: String) -> UCLSetting? { settings.first { $0.key == key }?.setting }
        func flag(_ key: String) -> Bool? { self[key]?.value?.flag }
        var isOff: Bool { flag("enabled") == false || flag("disabled") == true }

        /// An option that the import does not know could narrow the rule, so the rule is then left out.
        func obstacle(known: [String]) -> String? {
            if isOff { return "it is turned off" }
            let others = settings.map(\.key).filter {
                !(known + ["enabled", "disabled", "description"]).contains($0)
            }
            if others.contains("") { return FilterDraft.unknownReason }
            return others.isEmpty
                ? nil : "the import cannot convert a rule with \(others.withoutRepeats.shown)"
        }
    }

    func dnsLists(_ settings: [UCLSetting]) {
        let checks = ["from", "received", "urls", "emails", "dkim", "helo", "rdns", "replyto"]
        for rule in Rule.all(in: settings, depth: 2) {
            let path = rule.settings[0].setting.path
            if path == ["enabled"], rule[""]?.value?.flag == false {
                draft.set(["lists", "defaults"], "false", rule.origin, .taken)
                continue
            }
            guard path.count > 2, ["rbls", "rules"].contains(path[0]) else {
                draft.leave(rule.origin, FilterDraft.unknownReason)
                continue
            }
            if rule.isOff, let list = KnownSymbols.rspamdLists[rule.name] {
                draft.turnOff([list], rule.origin)
                continue
            }
            let uses = (rule["checks"]?.values ?? []) + checks.filter { rule.flag($0) == true }
            let hasHosts = uses.contains("from") || uses.contains("received")
            let known =
                checks + [
                    "rbl", "symbol", "checks", "returncodes", "returnbits", "ipv4", "ipv6", "is_whitelist",
                ]
            let minor = [
                "ignore_defaults", "no_ip", "emails_domainonly", "exclude_users", "unknown",
                "symbols_prefixes",
            ]
            guard let zone = rule["rbl"]?.value else {
                draft.leave(
                    rule.origin, "it names no zone, and changes to rspamd's shipped lists are not imported")
                continue
            }
            if let cause = rule.obstacle(known: known + minor) {
                draft.leave(rule.origin, cause)
            } else if hasHosts || uses.contains("urls") || PostfixImport.shippedLists[zone] != nil {
                draft.dnsList(
                    zone, hasDomains: !hasHosts,
                    hasCodes: rule["returncodes"] != nil || rule["returnbits"] != nil,
                    symbol: rule["symbol"]?.value ?? rule.name.uppercased(), standard: nil, rule.origin)
                for (key, setting) in rule.settings
                where (minor + ["ipv4", "ipv6", "is_whitelist"]).contains(key) {
                    draft.leave(
                        setting.origin,
                        "this option of a DNS list is not imported; see runbooks/filter-lists.md")
                }
            } else {
                draft.leave(
                    rule.origin, "it checks neither the client nor links; add it to `filter.lists.dns`")
            }
        }
    }

    /// A rule of settings.conf.
    func recipientRule(_ rule: Rule) {
        func subject(_ text: String) -> String? {
            if text.hasPrefix("/") || text.hasPrefix("map:") { return nil }
            return text.hasPrefix("@") ? String(text.dropFirst()).domainName : text.lowercased().mailbox
        }
        if let cause = rule.obstacle(known: [
            "id", "priority", "rcpt", "from", "apply", "want_spam", "whitelist",
        ]) {
            return draft.leave(rule.origin, cause)
        }
        let named = rule["rcpt"]?.values ?? []
        let recipients = named.compactMap(subject)
        let skips = rule.flag("want_spam") == true || rule.flag("whitelist") == true
        if let setting = rule["rcpt"], recipients.count < named.count || named.isEmpty {
            draft.leave(setting.origin, "a recipient is left out: " + FilterDraft.patternReason)
            guard !recipients.isEmpty else {
                return draft.leave(rule.origin, "none of its recipients was taken over")
            }
        }
        guard rule["from"] == nil ? !recipients.isEmpty && (skips || rule["apply"] != nil) : skips else {
            return draft.leave(
                rule.origin, "only thresholds by recipient, and rules that skip the filter, are imported")
        }
        var actions: [UCLSetting] = []
        for (key, setting) in rule.settings {
            if key == "priority" { draft.leave(setting.origin, "in Chappe, the narrowest recipient wins") }
            guard key == "apply" else { continue }
            if !skips, setting.path.dropLast().dropFirst(2).contains("actions") {
                actions.append(setting)
            } else {
                draft.leave(
                    setting.origin,
                    skips ? "the rule skips the filter" : "only thresholds can differ by recipient")
            }
        }
        if let from = rule["from"] {
            for sender in from.values { draft.add(.allow, subject(sender), to: recipients, from.origin) }
            if from.values.isEmpty { draft.leave(from.origin, "it is empty") }
            return
        }
        for recipient in recipients where !draft.isFull {
            if skips { draft.exempt(recipient, rule.origin) } else { _ = thresholds(actions, for: recipient) }
        }
    }
}
