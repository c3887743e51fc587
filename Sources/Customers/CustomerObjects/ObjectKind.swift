package import AdminProtocol

/// The kinds of customer objects.
package enum ObjectKind: String, Codable, Sendable, CaseIterable {
    case tenant, source, domain, account, key, token, entry, webhook, mailing

    /// An object refers only to those of earlier kinds. A tenant names a pool, which its source addresses create.
    package static let importOrder: [ObjectKind] = [.source] + allCases.filter { $0 != .source }

    /// Whether each tenant has its own names.
    package var isScoped: Bool { self == .token || self == .entry || self == .webhook || self == .mailing }

    /// Whether other objects can stand in the way of its removal.
    package var hasParts: Bool { self == .tenant || self == .domain }

    /// The most that one tenant may have, unless it has a quota. The provider has no limit.
    var countMost: Int? {
        switch self {
        case .tenant, .source, .domain, .account, .key: nil
        case .token, .mailing: 1000
        case .entry: 10_000
        case .webhook: 10
        }
    }

    static let roles = PageRole.allCases.map(\.rawValue)

    package var outline: ObjectOutline {
        switch self {
        case .tenant: Self.tenantOutline
        case .source: Self.sourceOutline
        case .domain: Self.domainOutline
        case .account: Self.accountOutline
        case .key: Self.keyOutline
        case .token: Self.tokenOutline
        case .entry: Self.entryOutline
        case .webhook: Self.webhookOutline
        case .mailing: Self.mailingOutline
        }
    }
}

/// The kinds of event that a webhook can get.
package enum WebhookEvent: String, Sendable, CaseIterable {
    case accepted, delivered, deferred, bounced, complaint, quarantined
    case dropped
    case senderRestricted = "sender-restricted"
    case addressListed = "address-listed"
}
