/// The addresses that Postfix rewrote. It accepted them also if no recipient table had them; see
/// `smtpd_reject_unlisted_recipient` in postconf(5).
struct VirtualAliases {
    private static let parameters = ["virtual_alias_maps", "canonical_maps", "recipient_canonical_maps"]

    private unowned let source: PostfixImport
    private var entries: [(parameter: String, entry: PostfixTable.Entry)] = []
    /// The names by domain. Names without a domain have the key "".
    private var names: [String: [String]] = [:]
    /// Where a name without a domain applies: at `myorigin` and `mydestination`; see virtual(5).
    var localDomains: Set<String>

    var domains: [String] { Array(names.keys) }

    init(_ source: PostfixImport) {
        self.source = source
        localDomains = [source.parameters["myorigin"].lowercased()]
        for parameter in Self.parameters {
            for entry in source.entries(of: parameter).entries {
                // A line such as `example.org anything` declares a virtual alias domain.
                guard entry.key.contains("@") || !entry.key.contains(".") || entry.value.contains("@") else {
                    continue
                }
                entries.append((parameter, entry))
                // For `@domain`, the next hop would have to accept every name.
                let (name, domain) = Self.parts(of: entry.key)
                if name.isLocalPart { names[domain, default: []].append(name) }
            }
        }
    }

    func names(at domain: String) -> [String] {
        (names[domain] ?? []) + (localDomains.contains(domain) ? names[""] ?? [] : [])
    }

    /// Names the aliases at the server's own domains, and whether the node accepts them.
    ///
    /// - Parameter aliasDomains: own domains that need not be in `domains`.
    func report(domains: [YAMLEntry], aliasDomains: Set<String>) {
        let byKey = Dictionary(domains.map { ($0.key, $0) }) { first, _ in first }
        let lists = byKey.compactMapValues(Self.listed)
        let hostname = source.parameters["myhostname"].domainName
        let forwarded = Set(source.entries(of: "alias_maps", keyEnd: ":").entries.map(\.key) + ["root"])
        var (accepted, refused): ([String], [String]) = ([], [])
        for (parameter, entry) in entries {
            let (name, written) = Self.parts(of: entry.key)
            for domain in written.isEmpty ? localDomains.sorted() : [written] {
                let own = ([domain] + domain.parentPatterns).lazy.compactMap { byKey[$0] }.first
                let address = "\(name)@\(domain)"
                guard own != nil || aliasDomains.contains(domain), entry.value.lowercased() != address,
                    !PostfixImport.roles.contains(name), domain != hostname || !forwarded.contains(name)
                else { continue }
                let isAccepted = own.map { $0.isActive && lists[$0.key]?.contains(name) != false } ?? false
                if isAccepted { accepted.append(address) } else { refused.append(address) }
                let outcome =
                    isAccepted ? "sends its mail to the next hop with this address" : "refuses its mail"
                source.items.append(
                    ImportItem(
                        entry.place, parameter, isAccepted ? .changed : .notTaken,
                        "\(address.shown): the node \(outcome)"))
            }
        }
        if !accepted.isEmpty {
            source.steps.append(
                "Create the aliases \(accepted.withoutRepeats.shown) on the next hop. The node accepts their mail, but does not rewrite the address."
            )
        }
        if !refused.isEmpty {
            source.steps.append(
                "The node refuses mail for the aliases \(refused.withoutRepeats.shown). Create them on the next hop, and add them to `relay.domains`."
            )
        }
    }

    private static func parts(of key: String) -> (name: String, domain: String) {
        let (name, domain) = key.cut(at: "@") ?? (key, "")
        return (name, domain.domainName ?? domain)
    }

    /// Nil if the domain has no list of names.
    private static func listed(in domain: YAMLEntry) -> Set<String>? {
        guard case .section(let settings) = domain.value, case .list(let names) = settings.first?.value else {
            return nil
        }
        return Set(names)
    }
}
