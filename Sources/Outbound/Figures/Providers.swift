import MailValues
import PublicSuffixes

/// Finds the name under which mail for a host or a domain is counted.
package struct Providers: Sendable {
    /// Hosts and domains that it remembers. Then it starts again.
    static let namesMost = 20_000

    /// For a complaint that reaches a node before it has delivered to the domain.
    private static let usualHosts = [
        "gmail.com": "gmail-smtp-in.l.google.com", "yahoo.com": "mta5.am0.yahoodns.net",
        "aol.com": "mx-aol.mail.gm0.yahoodns.net", "icloud.com": "mx01.mail.icloud.com",
        "outlook.com": "outlook-com.olc.protection.outlook.com",
        "hotmail.com": "hotmail-com.olc.protection.outlook.com",
    ]

    private let configured: @Sendable (_ host: String) -> String?
    private var byHost: [String: String] = [:]
    private var byDomain: [String: String] = [:]

    /// - Parameter configured: The name from `delivery.providers` or `replies.yaml`.
    package init(configured: @escaping @Sendable (_ host: String) -> String? = { _ in nil }) {
        self.configured = configured
    }

    /// Whether the operator or `replies.yaml` has chosen the name. A stranger can choose any number of the others.
    package static func isShortName(_ name: String) -> Bool { !name.utf8.contains(0x2E) }

    /// Without a host, it is the provider of the last attempt for the domain.
    package mutating func name(host: String?, domain: String) -> String {
        guard let host, !host.isEmpty else {
            return byDomain[domain] ?? Self.usualHosts[domain].map { self.name(of: $0) }
                ?? Self.owner(of: domain)
        }
        if byHost.count + byDomain.count >= Self.namesMost { (byHost, byDomain) = ([:], [:]) }
        let known = byHost[host]
        let name = known ?? self.name(of: host)
        if known == nil { byHost[host] = name }
        byDomain[domain] = name
        return name
    }

    private func name(of text: String) -> String {
        let host = text.lowercased()
        return configured(host)?.lowercased() ?? Self.owner(of: host)
    }

    private static func owner(of host: String) -> String {
        let name = IPAddress(host) == nil ? PublicSuffixList.registrableDomain(of: host) : host
        let text = name.printable(limit: 100)
        return isShortName(text) ? Row.other : text
    }
}
