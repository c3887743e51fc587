package import MailValues

/// Limits for the mail of one source address, or one tenant, to one provider.
package struct PaceLimits: Sendable, Equatable {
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
}

/// Stricter limits that apply for a while after a provider has given a certain reply.
package struct ReplyRule: Sendable, Equatable {
    package var name: String
    /// Empty means all providers.
    package var providers: [String] = []
    /// The reply must have one of these codes (`421`, `4.7.28`), unless this is empty.
    package var codes: [String] = []
    /// The reply must contain one of these texts, which are in lower case, unless this is empty.
    package var phrases: [String] = []
    /// No mail is sent at all. A pool moves it to its other addresses.
    package var pauses = false
    package var limits = PaceLimits()
    package var duration = Duration.seconds(900)

    package init(name: String) { self.name = name }

    func matches(_ reply: Reply, from provider: String) -> Bool {
        guard providers.isEmpty || providers.contains(provider),
            codes.isEmpty || codes.contains("\(reply.code)")
                || codes.contains(reply.enhanced?.description ?? "")
        else { return false }
        // Hosts break long replies into lines anywhere.
        let text = reply.text.lowercased().split(whereSeparator: \.isWhitespace).joined(separator: " ")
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

    /// The entry of `limits` and of `tenants` that applies if no other does.
    package static let defaultName = "default"

    /// By provider. The default applies to MX hosts, and not to the hosts of routes.
    package var limits: [String: PaceLimits] = [:]
    /// If this is not empty, each account that no entry names is a tenant of its own, with the default's rates.
    package var tenants: [String: Tenant] = [:]
    /// The first one that matches applies.
    package var rules: [ReplyRule] = []
    /// New addresses, which follow `warmUpPlan` at each provider.
    package var warmUpAddresses: [IPAddress] = []
    /// Messages in any 24 hours, for each day since the first message. Then the limit ends.
    package var warmUpPlan = [50, 100, 200, 400, 800, 1_500, 3_000, 6_000, 12_000, 25_000, 50_000, 100_000]

    package init() {}

    package var isEmpty: Bool {
        limits.isEmpty && tenants.isEmpty && rules.isEmpty && warmUpAddresses.isEmpty
    }
}
