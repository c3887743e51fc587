package import FilterPolicy
package import FilterValues
package import MailValues

/// How findings become an action.
package struct DecisionConfiguration: Sendable, Equatable {
    package var policy = DecisionPolicy()
    package var forwarders = NetworkSet()
    package var wellKnownSenders = SenderFinding.wellKnownSenders.map { Domain($0) }
    package var contact: Mailbox?
    package var timeout = Duration.seconds(300)

    package init() {}

    package var findingKinds: [FindingKind] { SenderFinding.allCases.map(\.kind) }

    /// The keys that this part adds to the section `filter`.
    static var settings: SettingTable<FilterConfiguration> {
        SettingTable<FilterConfiguration> {
            ownSettings.embedded(at: \FilterConfiguration.decision)
            Setting<FilterConfiguration>(
                custom: "findings",
                """
                Changes to findings, by the names that `chappe rules ls` prints: a weight, on, watch or off. \
                `spf.*` stands for all names that begin with `spf.`.
                """, .example(),
                showing: [.yaml("spf.softfail: 1.5"), .yaml("dkim.*: watch")]
            ) { section, name, filter in
                guard section.has(name) else { return }  // listing the kinds reads the rule files
                filter.decision.policy.scoring.changes = changes(
                    section.section(name), kinds: filter.findingKinds)
            }
        }
    }

    private static var ownSettings: SettingTable<Self> {
        SettingTable<Self> {
            Setting(
                "thresholds", section: \.policy.thresholds, ThresholdTable.settings,
                """
                The score from which each action applies: points such as 6.5, off, or a rate such as 0.2%, which is \
                the score that 0.2% of good mail reached when the model was tested. The most severe action wins.
                """)
            Setting(
                "reject-by-score", \.policy.rejectByScore, .choice,
                """
                Whether the thresholds reject and discard apply; otherwise they mean quarantine. on, off, or auto: \
                after the cluster has received 30,000 good messages without a known false positive.
                """)
            Setting(
                "hard-reasons", group: hardReasons,
                """
                Actions that apply whatever the score is, also to allowed senders: tag, hold, quarantine, reject, \
                discard, or score to only add the finding's points.
                """)
            Setting(
                "forwarders", list: \.forwarders, .network(ifAll: "every client can forge its origin"),
                """
                Addresses of servers that forward mail to you, such as a backup MX. The filter checks the host that \
                sent the message to them, and trusts their Authentication-Results.
                """)
            Setting(
                "well-known-senders", list: \.wellKnownSenders, .domain,
                "Domains, with their subdomains, for which the result of DMARC weighs more.",
                .example("[paypal.com, bank.example]"))
            Setting(
                "contact", optional: \.contact, .mailbox,
                "Address that a refusal names. Default: `postmaster`.",
                .example("help@example.org"))
            Setting(
                "timeout", \.timeout, .duration(from: "1s", to: "8m"),
                "limit for all checks of a message; each also has its own")
        }
    }

    private static var hardReasons: SettingTable<Self> {
        func setting(_ reason: Finding.HardReason, _ help: String) -> Setting<Self> {
            let kind: SettingKind<FilterAction?> =
                SettingKind.action(.tag, .hold, .quarantine, .reject, .discard).or("score")
            let forVirus = kind.limited("`quarantine`, `reject` or `discard`") {
                [.quarantine, .reject, .discard].contains($0)
            }
            return Setting(
                reason.rawValue, \.policy.hardActions[reason], reason == .virus ? forVirus : kind, help)
        }
        return SettingTable<Self> {
            setting(.virus, "only quarantine, reject or discard")
            setting(.program, "an attachment that a computer would run")
            setting(.forgedOwnDomain, "From has a relay domain and fails its DMARC or SPF policy")
            setting(.criminalNetwork, "the client is on a list such as Spamhaus DROP")
            setting(.openRelay, "the client relays for strangers")
            setting(.test, "the GTUBE test text")
        }
    }

    private static func changes(_ section: Section, kinds: [FindingKind]) -> [String: Scoring.Change] {
        let kind = SettingKind<String>.text.limited("a weight from -1000 to 1000, `on`, `watch` or `off`") {
            Scoring.Change($0, standard: 1) != nil
        }
        func specificity(_ name: String) -> Int { name.hasSuffix("*") ? name.count : Int.max }
        let names: [String] = section.keys(.text).map(\.name)
        var changes: [String: Scoring.Change] = [:]
        for name in names.sorted(by: { specificity($0) < specificity($1) }) {
            let matching = kinds.filter {
                name.hasSuffix("*") ? $0.name.hasPrefix(name.dropLast()) : $0.name == name
            }
            if matching.isEmpty { reportUnknown(name, in: section, known: kinds.map(\.name)) }
            guard let text = section.value(name, kind) else { continue }
            for each in matching { changes[each.name] = Scoring.Change(text, standard: each.weight) }
        }
        return changes
    }

    /// Only a likely typo is an error: the name may belong to a part that is off, or to a rule that an upgrade removed.
    private static func reportUnknown(_ name: String, in section: Section, known: [String]) {
        let lowered = name.lowercased()
        if let meant = NearestName.of(lowered, in: known),
            NearestName.distance(Array(meant), Array(lowered)) < 3
        {
            section.error(name, "is not a finding; did you mean `\(meant)`?")
        } else {
            section.warning(name, "has no effect: no active check has this finding; see `chappe rules ls`")
        }
    }
}

extension ThresholdTable {
    fileprivate static var settings: SettingTable<Self> {
        SettingTable<Self> {
            Setting(
                "incoming", section: \.incoming, Thresholds.settings(), "mail from clients that may not relay"
            )
            Setting(
                "submission", section: \.submission, Thresholds.settings(), "mail from clients that log in")
            Setting(
                "outgoing", section: \.outgoing, Thresholds.settings(),
                "mail from other clients that may relay")
            Setting<Self>(
                custom: "recipients",
                "Changes to `incoming` for a domain, its subdomains (.example.org) or an address.",
                .example(),
                showing: [
                    .yaml("example.org: {reject-means: quarantine}"),
                    .yaml("sales@example.org: {tag: 8, quarantine: 12}"),
                ]
            ) { $2.recipients = table($0.section($1)) }
            Setting<Self>(
                custom: "senders",
                "Changes to `submission` and `outgoing` by envelope sender, in the same form.", .example(),
                showing: [.yaml("news@example.org: {hold: off}")]
            ) { $2.senders = table($0.section($1)) }
        }
    }

    private static func table(_ section: Section) -> [String: Thresholds] {
        let kind = SettingKind<String>("an address, a domain, or .example.org for all subdomains") { text in
            (SettingKind.mailbox.parse(text)?.description ?? SettingKind.domainPattern.parse(text)).map(key)
        }
        var table: [String: Thresholds] = [:]
        for (name, key) in section.keys(kind) {
            Thresholds.settings(inherits: true).read(
                section.section(name), into: &table[key, default: Thresholds()])
        }
        return table
    }
}

extension Thresholds {
    fileprivate static func settings(inherits: Bool = false) -> SettingTable<Self> {
        func setting(_ action: FilterAction, _ help: String) -> Setting<Self> {
            let kind = SettingKind<Threshold>("points such as 6.5, a rate from 0.001% to 10%, or `off`") {
                Threshold($0)
            }
            return Setting(action.rawValue, optional: \.[action], kind, default: inherits ? nil : .off, help)
        }
        return SettingTable<Self> {
            setting(.greylist, "defer unknown senders once; incoming mail only")
            setting(.tag, "deliver with X-Spam-Flag: YES")
            setting(.hold, "keep in the queue until `chappe queue release`")
            setting(.quarantine, "keep until `chappe quarantine release`")
            setting(.reject, "refuse with 550; see reject-by-score")
            setting(.discard, "accept and delete; see reject-by-score")
            Setting(
                "reject-means", optional: \.rejectMeans, .action(.reject, .quarantine),
                default: inherits ? nil : .reject,
                "or quarantine; also for hard reasons")
        }
    }
}

extension SettingKind where Value == FilterAction {
    fileprivate static func action(_ allowed: FilterAction...) -> SettingKind {
        choice.limited(allowed.map { "`\($0.rawValue)`" }.joined(separator: " or "), to: allowed.contains)
    }
}
