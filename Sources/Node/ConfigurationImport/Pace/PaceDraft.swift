/// Collects providers, limits and rules, and writes them as `delivery.providers` and `pace`.
struct PaceDraft {
    /// What a rule does while it is in force.
    struct Reaction: Hashable {
        var pauses = false
        var limits: [PaceLimit] = []
        var seconds = 0
        /// A rate of matches. Nil: the rule begins at the first one.
        var threshold: String?
        var differences: [String] = []
    }

    private struct Rule {
        let provider: String
        let reaction: Reaction
        let place: Place
        let code: String?
        var phrases: [String]
    }

    /// The key for all providers without limits of their own.
    static let everybody = "default"
    private static let ruleSecondsMost = 7 * 86_400
    /// The default of `delivery.concurrency.per-site`.
    private static let connectionsPerSite = 20

    var items: [ImportItem] = []
    var steps: [String] = []
    private var names: Set = [everybody]
    private var owners: [String: String] = [:]
    private var limits: [String: [PaceLimit]] = [:]
    private var rules: [Rule] = []
    private var matches: [String: [(match: ReplyPattern.Match, place: Place)]] = [:]
    private var entryCount = 0

    mutating func report(_ place: Place, _ setting: String, _ state: ImportItem.State, _ reason: String) {
        items.append(ImportItem(place, setting, state, reason))
    }

    /// Counts a provider, a domain or a pattern.
    mutating func count(at place: Place) throws(ImportError) {
        entryCount += 1
        guard entryCount <= ImportLimits.paceEntries else {
            throw ImportError(
                place,
                "there are more than \(ImportLimits.paceEntries) providers, domains and patterns; remove some"
            )
        }
    }

    // MARK: Providers

    func owner(of suffix: String) -> String? { owners[suffix] }

    mutating func addProvider(_ name: String, suffixes: [String]) -> String {
        let name = name.freeName(in: &names)
        for suffix in suffixes { owners[suffix] = name }
        return name
    }

    /// Chappe names providers by their MX hosts. The import asks no DNS, so it knows those of a few large domains only.
    mutating func provider(ofDomain domain: String) -> (name: String, reason: String) {
        let known = KnownProviders.provider(of: domain)
        let suffix = known?.suffix ?? domain
        let name = owners[suffix] ?? addProvider(known?.name ?? domain, suffixes: [suffix])
        steps.append(
            "Chappe finds a provider by its MX hosts, not by the recipient's domain. Compare `delivery.providers` with `dig MX DOMAIN`."
        )
        let reason = "the provider `\(name)`: all domains whose MX hosts end in \(suffix)"
        return (name, known == nil ? reason + "; correct that if \(domain) has other MX hosts" : reason)
    }

    // MARK: Limits

    /// Sets all limits of a provider; Chappe does not fill them in from `default`. Of equal fields the strictest counts.
    mutating func setLimits(_ all: [PaceLimit], own: [PaceLimit], for provider: String) {
        let chosen = PaceLimit.strictest(of: all)
        if !own.isEmpty { limits[provider] = chosen }
        for limit in own {
            guard let winner = chosen.first(where: { $0.field == limit.field }) else { continue }
            let result = "pace.limits.\(provider).\(limit.field.rawValue): \(winner.text)"
            if winner.text != limit.text {
                report(
                    limit.place, limit.setting, .notTaken,
                    "\(winner.place) applies to the same provider instead; \(result)")
            } else if limit.setting.hasSuffix("provider_connection_limit")
                || limit.setting.hasSuffix("provider_max_message_rate")
            {
                report(
                    limit.place, limit.setting, .changed,
                    "\(result), but for each source address, not for all together")
            } else {
                report(limit.place, limit.setting, .taken, result)
            }
            if limit.field == .connections, winner.count ?? 0 > Self.connectionsPerSite {
                steps.append(
                    "For more than \(Self.connectionsPerSite) connections to one site, also raise `delivery.concurrency.per-site`."
                )
            }
        }
    }

    // MARK: Rules

    /// Add the rules of single providers first, because only the first matching rule applies.
    mutating func addRule(
        _ expression: String, _ reaction: Reaction, for provider: String, at place: Place, setting: String
    ) throws(ImportError) {
        try count(at: place)
        let pattern: ReplyPattern
        do { pattern = try ReplyPattern(expression) } catch {
            return report(place, setting, .notTaken, error.description)
        }
        let earlier = matches[provider] ?? []
        let hiding = pattern.matches.map { match in earlier.first { $0.match.covers(match) }?.place }
        if !hiding.contains(nil), let first = hiding[0] {
            return report(
                place, setting, .notTaken,
                "the pattern at \(first) matches first, and Chappe applies one rule to a reply")
        }
        var differences = pattern.differences + reaction.differences
        var reaction = reaction
        reaction.differences = []
        if !(1...Self.ruleSecondsMost).contains(reaction.seconds) {
            reaction.seconds = min(max(reaction.seconds, 1), Self.ruleSecondsMost)
            differences.append(
                "it lasts \(String(seconds: reaction.seconds)), the nearest time that Chappe allows")
        }
        var numbers: [Int] = []
        for match in pattern.matches {
            // Below its threshold, a rule leaves the reply to the later rules.
            if reaction.threshold == nil { matches[provider, default: []].append((match, place)) }
            numbers.append(add(match, reaction, for: provider, at: place))
        }
        let names = numbers.withoutRepeats.map { "\(provider)-\($0)" }.joined(separator: ", ")
        report(
            place, setting, differences.isEmpty ? .taken : .changed,
            (["pace.rules: \(names)"] + differences).joined(separator: "; "))
    }

    /// Returns the number of the rule. Phrases share a rule if that does not change which reaction a reply gets.
    private mutating func add(
        _ match: ReplyPattern.Match, _ reaction: Reaction, for provider: String, at place: Place
    ) -> Int {
        for index in rules.indices.suffix(ImportLimits.phrases).reversed() {
            guard rules[index].provider == provider, rules[index].reaction == reaction else { break }
            // The matches of different rules must not add up to one threshold.
            guard reaction.threshold == nil || rules[index].place == place, rules[index].code == match.code,
                !rules[index].phrases.isEmpty, !match.phrase.isEmpty
            else {
                continue
            }
            rules[index].phrases.append(match.phrase)
            return index + 1
        }
        rules.append(
            Rule(
                provider: provider, reaction: reaction, place: place, code: match.code,
                phrases: match.phrase.isEmpty ? [] : [match.phrase]))
        return rules.count
    }

    // MARK: Result

    func result(from files: [SourceFile]) -> ImportResult {
        let providers = owners.sorted { ($0.value, $0.key) < ($1.value, $1.key) }.map {
            YAMLEntry($0.key, $0.value)
        }
        let limits = limits.sorted { $0.key < $1.key }.map { provider, limits in
            // An entry without limits still keeps `default` from applying.
            let entries = limits.compactMap(\.entry)
            return YAMLEntry(
                provider,
                entries.isEmpty && provider != Self.everybody ? [YAMLEntry("rates", list: [])] : entries)
        }
        let settings = [
            YAMLEntry("delivery", [YAMLEntry("providers", providers)]),
            YAMLEntry(
                "pace",
                [
                    YAMLEntry("limits", limits),
                    YAMLEntry("rules", rules.enumerated().map { Self.entry(for: $1, number: $0 + 1) }),
                ]),
        ]
        return ImportResult(
            title: "Imported from \(files.map(\.path).joined(separator: ", ")).", settings: settings,
            items: items,
            steps: [
                "Merge these sections into chappe.yaml on every node. The limits hold for all nodes together."
            ] + steps)
    }

    private static func entry(for rule: Rule, number: Int) -> YAMLEntry {
        let lists = [
            ("providers", rule.provider == everybody ? [] : [rule.provider]),
            ("codes", rule.code.map { [$0] } ?? []), ("texts", rule.phrases.withoutRepeats),
        ]
        var entries = lists.filter { !$0.1.isEmpty }.map { YAMLEntry($0, list: $1) }
        if let threshold = rule.reaction.threshold { entries.append(YAMLEntry("threshold", threshold)) }
        entries +=
            rule.reaction.pauses
            ? [YAMLEntry("pause", "true")] : PaceLimit.strictest(of: rule.reaction.limits).compactMap(\.entry)
        return YAMLEntry(
            "\(rule.provider)-\(number)", entries + [YAMLEntry("for", String(seconds: rule.reaction.seconds))]
        )
    }
}
