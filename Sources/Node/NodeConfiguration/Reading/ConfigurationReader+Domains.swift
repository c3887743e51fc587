import RoutingPolicy
import Yams

extension ConfigurationReader {
    /// Reads `relay.domains`.
    func readDomains(_ domains: Section, into configuration: inout Configuration) {
        var patterns: Set<String> = []
        for (name, key, value) in domains.freeEntries() {
            guard let pattern = domains.key(name, at: key, .domainPattern) else { continue }
            if !patterns.insert(pattern).inserted {
                problems.error(at: key, "`\(pattern)` appears twice in `relay.domains`; merge the entries")
            }
            let section = Section(value, path: "\(domains.path).\(name)", paths: paths)
            let domain = String(pattern.drop { $0 == "." })
            let isCovered = pattern.first != "." || domains.place(of: domain) != domains.place
            // `AddressMapReader` reads these two, when all domains are known.
            let (hasAliases, isAlias) = (section.has("aliases"), section.has("alias-of"))
            if isAlias, section.has("recipients") {
                section.error("recipients", "cannot be used with `alias-of`; remove one of them")
            }
            let recipients =
                (hasAliases || isAlias) && !section.has("recipients")
                ? .listed(RecipientSet([String]()))
                : readRecipients(section, pattern, above: isCovered ? nil : domain)
            if let route = section.node("route") {
                readRoute(route, name: "\(section.path).route", pattern: pattern, into: &configuration)
            }
            section.finish()
            if let recipients {
                configuration.relay.relayDomains.append(RelayDomain(pattern, recipients: recipients))
            }
        }
    }
}
