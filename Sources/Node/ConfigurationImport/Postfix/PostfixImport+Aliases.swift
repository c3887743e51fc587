extension PostfixImport {
    struct Aliases {
        var settings: [YAMLEntry] = []
        /// The names at `hostname` that have a reader.
        var names: Set<String> = []
        var postmaster: String?
        var abuse: String?
    }

    static let roles = ["postmaster", "abuse"]

    /// The aliases are copied, because the node's user often may not read Postfix's files.
    func aliases() -> Aliases {
        let (table, obstacle) = entries(of: "alias_maps", keyEnd: ":")
        let targets = Dictionary(table.map { ($0.key, Self.targets(in: $0.value)) }) { first, _ in first }
        var entries: [YAMLEntry] = []
        for entry in table {
            let all = targets[entry.key] ?? []
            guard entry.key.isLocalPart, entry.key != "*" else {
                items.append(
                    ImportItem(
                        entry.place, "alias_maps", .notTaken,
                        "the name of the alias is not a plain local name"))
                continue
            }
            let usable = all.filter {
                $0.mailbox != nil
                    || $0 != entry.key && $0.isLocalPart
                        && (targets[$0] != nil || (Self.roles + ["root"]).contains($0))
            }
            if usable.count < all.count {
                // A command is not shown, because its arguments can contain a password.
                let reason =
                    "\(entry.key.shown): Chappe does not deliver to local users, commands, files or `:include:` lists"
                items.append(
                    ImportItem(entry.place, "alias_maps", usable.isEmpty ? .notTaken : .changed, reason))
            }
            if !usable.isEmpty, !Self.roles.contains(entry.key) {
                entries.append(YAMLEntry(entry.key, list: usable))
            }
        }
        if let obstacle { report(ifSet: "alias_maps", as: .notTaken, obstacle.description) }
        if !table.isEmpty {
            report(
                "alias_maps", .taken,
                "\(entries.count) of them in `aliases`; those for postmaster and abuse have settings of their own"
            )
        }
        let file = table.isEmpty ? [] : [YAMLEntry("aliases-file", "none")]
        return Aliases(
            settings: [YAMLEntry("aliases", entries)] + file,
            names: Set(entries.map(\.key) + Self.roles + ["root"]),
            postmaster: Self.address(of: "postmaster", in: targets) ?? Self.address(of: "root", in: targets),
            abuse: Self.address(of: "abuse", in: targets))
    }

    /// A quoted target, such as a command, stays one word that is no address.
    private static func targets(in value: String) -> [String] {
        var isQuoted = false
        let words = value.octets.split { octet in
            if octet == 0x22 { isQuoted.toggle() }
            return !isQuoted && octet == 0x2C
        }
        return words.map(\.trimmed.text).filter { !$0.isEmpty }.map { word in
            word.hasPrefix("|") || word.hasPrefix("/") ? "\"\(word)\"" : word.mailbox ?? word.lowercased()
        }
    }

    private static func address(of name: String, in targets: [String: [String]]) -> String? {
        var name = name
        for _ in 0..<ImportLimits.nesting {
            guard let found = targets[name], found.count == 1 else { return nil }
            if let mailbox = found[0].mailbox { return mailbox }
            name = found[0]
        }
        return nil
    }
}
