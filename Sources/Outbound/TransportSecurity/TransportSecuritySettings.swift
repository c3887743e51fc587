package import MailValues

/// Which TLS policies of recipient domains the node follows, and whether it reports on them.
package struct TransportSecuritySettings: Sendable, Equatable {
    package var usesDANE = true
    package var usesSTS = true
    /// Domains whose policies are ignored. `.example.org` means all subdomains.
    package var ignored: [String] = []
    /// Domains that get mail only with DANE (RFC 7672 §6), in the same form.
    package var daneOnly: [String] = []
    /// The sender of TLS reports. Nil: the node sends none.
    package var reportSender: Mailbox?
    /// The name in reports; nil means the domain of `reportSender`.
    package var organization: String?

    package init() {}

    package func ignores(_ domain: Domain) -> Bool { Self.contains(ignored, domain) }

    package func requiresDANE(_ domain: Domain) -> Bool { Self.contains(daneOnly, domain) }

    private static func contains(_ patterns: [String], _ domain: Domain) -> Bool {
        patterns.contains { pattern in
            let (name, wanted) = (
                (domain.aLabel ?? domain).name, Domain(pattern.drop { $0 == "." }).aLabel?.name ?? ""
            )
            return pattern.hasPrefix(".") ? name.hasSuffix("." + wanted) : name == wanted
        }
    }
}
