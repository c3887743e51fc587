import MailValues

/// Postfix's tables that are looked up by address; see canonical(5) and virtual(5).
struct AddressTables {
    struct Entry {
        /// An address, or `@domain`. It is empty for a `static:` table.
        let key: String
        /// Nil if one of them is neither an address nor `@domain`.
        let targets: [String]?
        let place: Place

        var name: String { key.cut(at: "@")?.head ?? "" }
        var domain: String { key.cut(at: "@")?.tail ?? "" }
    }

    /// Postfix accepts their addresses also if no recipient table has them.
    static let forRecipients = ["virtual_alias_maps", "canonical_maps", "recipient_canonical_maps"]

    private unowned let source: PostfixImport
    private let origin: String
    /// Where a name without a domain applies: at `myorigin` and `mydestination`.
    var localDomains: Set<String>

    init(_ source: PostfixImport) {
        self.source = source
        var origin = source.parameters["myorigin"]
        // Debian's Postfix reads the name from a file.
        if origin.hasPrefix("/") {
            origin = (try? source.machine.read(origin).text())?.text.words().first ?? ""
        }
        self.origin = origin.domainName ?? source.parameters["myhostname"].domainName ?? "localhost"
        localDomains = [self.origin]
    }

    /// The entries with a domain in each key and target. What cannot be read becomes a step for the operator.
    func entries(of parameter: String) -> [Entry] {
        let (table, obstacle) = source.entries(of: parameter)
        if let obstacle { source.leaveOut(parameter, obstacle.description) }
        let written = Set(table.map(\.key))
        let domains = Set(written.compactMap { $0.cut(at: "@")?.tail })
        var seen: Set<String> = []
        return table.flatMap { entry -> [Entry] in
            // A line such as `example.org anything` declares a virtual alias domain, but `first.last user` is an alias.
            if parameter == "virtual_alias_maps", domains.contains(entry.key),
                !(entry.key + entry.value).contains("@")
            {
                return []
            }
            guard let keys = keys(for: entry.key, besides: written) else {
                source.leaveOut(parameter, "\(entry.key.shown) is not a plain address", at: entry.place)
                return []
            }
            return keys.filter { seen.insert($0).inserted }.map {
                Entry(key: $0, targets: targets(in: entry.value), place: entry.place)
            }
        }
    }

    func targets(in value: String) -> [String]? {
        let words = value.words()
        let targets = words.compactMap { $0.isLocalPart ? "\($0)@\(origin)" : $0.addressPattern }
        return targets.count == words.count && !words.isEmpty ? targets : nil
    }

    private func keys(for key: String, besides written: Set<String>) -> [String]? {
        guard key.isLocalPart else { return key.isEmpty ? [""] : key.addressPattern.map { [$0] } }
        return localDomains.sorted().map { "\(key)@\($0)" }.filter { !written.contains($0) }
    }
}

extension String {
    /// An address or `@domain`, as the configuration writes it.
    var addressPattern: String? {
        hasPrefix("@") ? String(dropFirst()).domainName.map { "@" + $0 } : mailbox
    }
}
