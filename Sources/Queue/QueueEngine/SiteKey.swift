import MailValues

/// Identifies the connections that are interchangeable: same hosts, ranks, options and source address.
///
/// The key holds the text and not a digest, because a collision would send mail to the wrong host.
package struct SiteKey: Hashable, Sendable, CustomStringConvertible {
    package let description: String
    package private(set) var source = SourceAddress.standard

    /// - Parameters:
    ///   - hosts: host names in ranks, best first; preferences themselves do not matter, only their order.
    ///   - manner: everything else that must agree: port, language, TLS policy, credentials.
    package init(ranks hosts: [[String]], manner: String) {
        description = hosts.map { $0.sorted().joined(separator: ",") }.joined(separator: ";") + "|" + manner
    }

    /// The key of the same hosts for connections from `source`.
    package func from(_ source: SourceAddress) -> SiteKey {
        var key = self
        key.source = source
        return key
    }
}

/// The connections that share one provider limit: those from one source address to the provider's sites.
package struct ProviderKey: Hashable, Sendable {
    package let name: String
    package let source: SourceAddress

    package init(name: String, source: SourceAddress) {
        self.name = name
        self.source = source
    }
}

/// Groups sites into providers by the names of their MX hosts.
///
/// Each tenant of a large provider has its own MX names, but the provider's limits apply to all together.
package struct ProviderRules: Sendable, Equatable {
    private var providers: [String: String] = [:]

    /// - Parameter rules: an MX suffix (`mail.protection.outlook.com`) and the provider's name (`microsoft`).
    package init(_ rules: [(suffix: String, name: String)] = []) {
        for rule in rules {
            let suffix = rule.suffix.hasPrefix(".") ? String(rule.suffix.dropFirst()) : rule.suffix
            providers[Domain(suffix).name] = rule.name
        }
    }

    /// The provider of a host: by the longest suffix, at label boundaries; nil where no rule fits.
    package func provider(of host: String) -> String? {
        guard !providers.isEmpty else { return nil }
        var rest = host[...]
        while true {
            if let name = providers[String(rest)] { return name }
            guard let dot = rest.firstIndex(of: ".") else { return nil }
            rest = rest[rest.index(after: dot)...]
        }
    }
}
