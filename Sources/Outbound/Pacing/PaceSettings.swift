package import MailValues

/// Limits for the mail of one source address, or one tenant, to one provider.
package struct PaceLimits: Sendable, Equatable {
    /// In one list. More than a few periods tell nothing new, and each costs time for every message.
    package static let ratesMost = 8

    package var connections: Int?
    package var messagesPerConnection: Int?
    /// Of messages.
    package var rates: [Rate] = []
    package var connectionRates: [Rate] = []

    package init(connections: Int? = nil, rates: [Rate] = []) {
        self.connections = connections
        self.rates = rates
    }

    package var isEmpty: Bool { self == PaceLimits() }

    /// Of the limits that nodes can share. Nil if there is none.
    var countSmallest: Int? {
        let smallest = min(
            connections ?? .max, rates.lazy.map(\.count).min() ?? .max,
            connectionRates.lazy.map(\.count).min() ?? .max)
        return smallest == .max ? nil : smallest
    }
}

/// Stricter limits that apply for a while after a provider has given a certain reply.
package struct ReplyRule: Sendable, Equatable {
    /// What a reply objects to. The rule limits only that.
    package enum Blame: String, Sendable, CaseIterable {
        case address, domain, link
    }

    package var name: String
    package var blames = Blame.address
    /// Empty means all providers.
    package var providers: [String] = []
    /// The reply must have one of these codes (`421`, `4.7.28`), unless this is empty.
    package var codes: [String] = []
    /// The reply must contain one of these texts, which are in lower case, unless this is empty.
    package var phrases: [String] = []
    /// The rule begins when so many replies have matched in the period. Nil: at the first one.
    package var threshold: Rate?
    /// No mail is sent at all. A pool moves it to its other addresses.
    package var pauses = false
    package var limits = PaceLimits()
    package var duration = Duration.seconds(900)

    package init(name: String) { self.name = name }

    /// In lower case, with single spaces, because hosts break long replies into lines anywhere.
    static func searchedText(of reply: Reply) -> String {
        reply.text.lowercased().split(whereSeparator: \.isWhitespace).joined(separator: " ")
    }

    /// - Parameter text: The reply's `searchedText`.
    func matches(_ reply: Reply, text: String, from provider: String) -> Bool {
        guard providers.isEmpty || providers.contains(provider),
            codes.isEmpty || codes.contains("\(reply.code)")
                || codes.contains(reply.enhanced?.description ?? "")
        else { return false }
        return phrases.isEmpty || phrases.contains { text.utf8.contains($0.utf8) }
    }
}

/// How fast mail may go to each provider. The default is no limit.
package struct PaceSettings: Sendable, Equatable {
    package struct Tenant: Sendable, Equatable {
        package var accounts: [String] = []
        package var senderDomains: [Domain] = []
        package var rates: [Rate] = []

        package init() {}
    }

    /// Slows a tenant down at a provider that does not know many of its recipients. Providers take that for a sign of
    /// spam, and defer the mail of all tenants from the address.
    package struct UnknownRecipients: Sendable, Equatable {
        /// The recipients that are remembered.
        package static let window = UInt32.bitWidth

        /// Of the last `window` recipients. 0 switches the rule off.
        package var count = 16
        package var rates = [Rate(6, milliseconds: 60_000)]
        package var duration = Duration.seconds(1800)

        var rule: ReplyRule {
            var rule = ReplyRule(name: "unknown-recipients")
            (rule.limits.rates, rule.duration) = (rates, duration)
            return rule
        }
    }

    /// The entry of `limits` and of `tenants` that applies if no other does.
    package static let defaultName = "default"

    /// By provider. The default applies to MX hosts, and not to the hosts of routes.
    package var limits: [String: PaceLimits] = [:]
    /// The shipped limits of smarthosts, by `provider(ofLogin:at:)`. Each holds for all nodes and addresses together.
    package var loginLimits: [String: PaceLimits] = [:]
    /// If this is not empty, each account without a tenant is a tenant of its own, with the default's rates.
    package var tenants: [String: Tenant] = [:]
    /// The field `rates` of the directory's tenants. Rates in `tenants` override it.
    package var tenantRates: [String: [Rate]] = [:]
    /// The first one that matches, and has reached its threshold, applies.
    package var rules: [ReplyRule] = []
    /// For the replies of MX hosts that none of `rules` matches.
    package var shippedRules: [ReplyRule] = []
    /// New addresses, which follow `warmUpPlan` at each provider.
    package var warmUpAddresses: [IPAddress] = []
    /// Messages in any 24 hours, for each day since the first message. Then the limit ends.
    package var warmUpPlan = [50, 100, 200, 400, 800, 1_500, 3_000, 6_000, 12_000, 25_000, 50_000, 100_000]
    package var unknownRecipients = UnknownRecipients()
    /// Each node has a public address of its own, so mail without a pool is counted on each node alone.
    package var isPerNode = false
    /// The source addresses that belong to one node.
    package var nodeAddresses: Set<IPAddress> = []

    package init() {}

    package static func provider(ofLogin credentials: String, at host: String) -> String {
        "\(credentials)@\(host)".lowercased()
    }

    /// Nothing needs to be counted.
    package var isEmpty: Bool {
        limits.isEmpty && loginLimits.isEmpty && tenants.isEmpty && tenantRates.isEmpty && rules.isEmpty
            && warmUpAddresses.isEmpty
    }

    /// The first rule that matches decides whom the reply blames. Rules that blame something else are left out.
    package func rules(matching reply: Reply, _ key: PaceKey) -> [ReplyRule] {
        guard !rules.isEmpty || !shippedRules.isEmpty else { return [] }
        let text = ReplyRule.searchedText(of: reply)
        func matches(_ rule: ReplyRule) -> Bool { rule.matches(reply, text: text, from: key.provider) }
        let own = rules.filter(matches)
        let all = own.isEmpty && !key.isRoute ? shippedRules.filter(matches) : own
        return all.filter { $0.blames == all[0].blames }
    }

    /// False for a tenant that only takes turns, because the operator has set no pace for it.
    package func watchesRecipients(of key: PaceKey) -> Bool {
        guard case .tenant(let name) = key.origin else { return false }
        return !tenants.isEmpty || tenantRates[name] != nil
    }

    /// For all nodes together.
    func limits(for key: PaceKey) -> PaceLimits {
        if key.origin.isBlamed { return PaceLimits() }
        if case .tenant(let name) = key.origin {
            let listed = tenants[name]?.rates
            let own = listed?.isEmpty == false ? listed : tenantRates[name] ?? listed
            return PaceLimits(rates: own ?? tenants[Self.defaultName]?.rates ?? [])
        }
        return limits[key.provider] ?? (key.isRoute ? loginLimits[key.provider] : limits[Self.defaultName])
            ?? PaceLimits()
    }

    /// Whether the key has limits, and several nodes may send its mail.
    func isShared(_ key: PaceKey) -> Bool {
        let isOwn =
            switch key.origin {
            case .standard: isPerNode && loginLimits[key.provider] == nil
            case .address(let address): nodeAddresses.contains(address)
            case .tenant, .blamed: false
            }
        return !isOwn && limits(for: key).countSmallest != nil
    }

    /// Of all configured rates, in milliseconds.
    var periods: [Int64] {
        let all = Array(limits.values) + loginLimits.values
        let rates = all.flatMap { $0.rates + $0.connectionRates } + tenants.values.flatMap(\.rates)
        return (rates + tenantRates.values.joined()).map(\.milliseconds)
    }
}
