extension PostfixImport {
    /// One of Postfix's address classes, by the names of its parameters.
    private struct AddressClass {
        let domains: String
        let recipients: String
        let transport: String
    }

    private typealias Recipients = [String: [String]]

    /// The entries of `relay.domains`, and the sections that change addresses.
    ///
    /// A domain whose recipients or next hop are unknown becomes a comment.
    func domains(
        routes: inout PostfixRoutes, aliases: Set<String>
    ) -> (domains: [YAMLEntry], rewriting: [YAMLEntry]) {
        // In this order Postfix decides which class a domain belongs to.
        let classes = [
            AddressClass(
                domains: "mydestination", recipients: "local_recipient_maps", transport: "local_transport"),
            AddressClass(domains: "virtual_alias_domains", recipients: "virtual_alias_maps", transport: ""),
            AddressClass(
                domains: "virtual_mailbox_domains", recipients: "virtual_mailbox_maps",
                transport: "virtual_transport"),
            AddressClass(
                domains: "relay_domains", recipients: "relay_recipient_maps", transport: "relay_transport"),
        ]
        // Chappe has aliases for its own host name.
        var seen: Set = [
            "localhost", "localhost.localdomain", "localhost.\(parameters["mydomain"].lowercased())",
        ]
        var entries: [YAMLEntry] = []
        var access = DomainRecipients(recipientAccess)
        var tables = AddressTables(self)
        var aliasDomains: [String] = []
        for kind in classes {
            let patterns = patterns(in: kind.domains, except: seen).filter { seen.insert($0).inserted }
            if kind.domains == "mydestination" { tables.localDomains.formUnion(patterns) }
            if kind.transport.isEmpty {
                // A key without a dot is a local name.
                aliasDomains = patterns.filter { $0.contains(".") }
                entries += aliasDomains.map { YAMLEntry($0, [YAMLEntry("recipients", list: [])]) }
                report(ifSet: kind.domains, as: .taken, "relay.domains that have only aliases")
            } else if patterns.isEmpty {
                for name in [kind.domains, kind.recipients, kind.transport] where !reported.contains(name) {
                    report(
                        ifSet: name, as: .notTaken, "\(kind.domains) names no domain that can be taken over")
                }
            } else {
                entries += domains(patterns, of: kind, tables: tables, routes: &routes, access: &access)
            }
        }
        if !entries.isEmpty { steps += access.steps }
        // The node would accept the mail of an alias that leads to one of these, and then have to bounce it.
        let unserved = seen.subtracting(entries.filter(\.isActive).map(\.key)).union(aliasDomains)
        let hostname = parameters["myhostname"].domainName ?? ""
        let known = Set(
            tables.entries(of: "virtual_alias_maps").map(\.key) + aliases.map { "\($0)@\(hostname)" })
        let rewriting = rewriting(tables) { entry in
            if access.isRestricted(entry.name, entry.domain) {
                return
                    "`check_recipient_access` restricted who may send to \(entry.key.shown), so it is in a comment"
            }
            let isStranded = entry.targets?.contains { target in
                let (name, domain) = target.cut(at: "@") ?? ("", "")
                return !name.isEmpty && unserved.contains(domain)
                    && known.isDisjoint(with: lookupKeys(of: target.lowercased()))
            }
            return isStranded == true
                ? "entries that lead to a domain without a next hop are in a comment" : nil
        }
        return (entries, rewriting)
    }

    private func patterns(in name: String, except earlier: Set<String>) -> [String] {
        let coversSubdomains =
            name == "relay_domains" && parameters.words("parent_domain_matches_subdomains").contains(name)
        var (patterns, excluded): ([String], [String]) = ([], [])
        func leaveOut(_ cause: String) {
            report(name, .notTaken, cause)
            steps.append("Add the missing domains of `\(name)` to `relay.domains`: \(cause).")
        }
        for (pattern, isNegated) in MatchList(
            parameters[name], at: parameters.place(of: name), machine: machine
        ).entries {
            var words: [String] = []
            switch pattern {
            case .word(let word): words = [word]
            case .table(let table) where table.kind == .indexed:
                words = table.entries.map(\.key).filter { !$0.contains("@") }
            case .table:
                leaveOut("a table does not list its domains")
                if isNegated { return patterns }
            case .unknown(let obstacle, let mayExclude):
                leaveOut(obstacle.description)
                if mayExclude { return patterns }
            }
            for word in words {
                // In `routes`, `default` is no domain.
                guard let domain = word.domainPattern, domain != "default",
                    !domain.hasPrefix(".") || name == "relay_domains" && !coversSubdomains
                else {
                    report(name, .notTaken, "\(word.shown) matches no domain name with these settings")
                    continue
                }
                let covered =
                    coversSubdomains && !earlier.contains(domain) ? [domain, "." + domain] : [domain]
                for pattern in covered {
                    if isNegated {
                        excluded.append(pattern)
                    } else if let hole = excluded.first(where: { $0.covers(pattern) || pattern.covers($0) }) {
                        report(name, .changed, "\(pattern) is left out, because the list excludes \(hole)")
                    } else {
                        patterns.append(pattern)
                    }
                }
            }
        }
        return patterns
    }

    private func domains(
        _ patterns: [String], of kind: AddressClass, tables: AddressTables, routes: inout PostfixRoutes,
        access: inout DomainRecipients
    ) -> [YAMLEntry] {
        var (table, obstacle) = entries(of: kind.recipients)
        var directory: YAMLEntry?
        do {
            directory = try recipientsInLDAP(kind.recipients)
            if directory != nil { obstacle = nil }
        } catch { obstacle = error }
        let acceptsAll =
            parameters[kind.recipients].isEmpty && kind.domains != "virtual_mailbox_domains"
            || table.contains { $0.key.isEmpty } || directory != nil
        let recipients = acceptsAll ? [:] : recipients(in: table, of: kind.recipients)
        let own = Set(patterns)
        var entries: [YAMLEntry] = []
        var causes: [String] = []
        // Postfix looks up the whole address, so only the subdomains in the table have recipients.
        let rewritten = AddressTables.forRecipients.flatMap(tables.entries).map(\.domain)
        let subdomains = Set(recipients.keys).union(rewritten).filter {
            !own.contains($0) && $0.parentPatterns.contains(where: own.contains)
        }
        for pattern in acceptsAll ? patterns : patterns + subdomains.sorted() {
            let names =
                (recipients[pattern] ?? []) + (kind.domains == "mydestination" ? recipients[""] ?? [] : [])
            let isOpen = acceptsAll || names.contains("")
            let unknown =
                isOpen
                ? access.obstacleToAny(at: pattern)
                : obstacle.map { "their recipients are unknown (\(kind.recipients): \($0))" }
            let verifies = isOpen && directory == nil && access.isVerified(at: pattern)
            let cause = routes.add(pattern, transport: kind.transport, verifies: verifies) ?? unknown
            let list: YAMLEntry
            if unknown != nil {
                let name = pattern.hasPrefix(".") ? "subdomains" + pattern : pattern
                list = YAMLEntry("recipients", [YAMLEntry("file", "recipients/\(name)")])
            } else if isOpen {
                list = directory ?? YAMLEntry("recipients", verifies ? "verify" : "any")
                access.acceptAny(at: pattern)
            } else {
                list = YAMLEntry("recipients", list: access.unrestricted(names.withoutRepeats, at: pattern))
            }
            if cause != nil, kind.domains == "mydestination", pattern == parameters["myhostname"].domainName {
                continue
            }
            causes += cause.map { [$0] } ?? []
            entries.append(cause == nil ? YAMLEntry(pattern, [list]) : YAMLEntry(pattern, [list]).inactive)
        }
        reportDomains(entries, of: kind, causes: causes.withoutRepeats, obstacle: obstacle)
        return entries
    }

    /// By domain. An empty name stands for all recipients.
    private func recipients(in table: [PostfixTable.Entry], of parameter: String) -> Recipients {
        var recipients: Recipients = [:]
        for entry in table {
            let (name, rest) = entry.key.cut(at: "@") ?? (entry.key, "")
            if name.isEmpty || name.isLocalPart, let domain = rest.isEmpty ? "" : rest.domainName {
                recipients[domain, default: []].append(name)
            } else {
                items.append(
                    ImportItem(
                        entry.place, parameter, .notTaken,
                        "\(entry.key.shown) is not a plain address in ASCII"))
            }
        }
        return recipients
    }

    private func reportDomains(
        _ entries: [YAMLEntry], of kind: AddressClass, causes: [String], obstacle: Obstacle?
    ) {
        func names(_ entries: [YAMLEntry]) -> String {
            entries.prefix(5).map(\.key).joined(separator: ", ")
                + (entries.count > 5 ? " and \(entries.count - 5) more" : "")
        }
        let (active, inactive) = (entries.filter(\.isActive), entries.filter { !$0.isActive })
        if !active.isEmpty { report(kind.domains, .taken, "relay.domains: \(names(active))") }
        if entries.isEmpty {
            report(
                ifSet: kind.domains, as: .notTaken, "Chappe has no mailboxes; `aliases` applies at `hostname`"
            )
        }
        if !inactive.isEmpty {
            let cause = causes.joined(separator: "; ")
            report(kind.domains, .notTaken, "\(names(inactive)): in a comment, because \(cause)")
            steps.append(
                "The node refuses mail for \(names(inactive)) until you complete `relay.domains` and `routes`: \(cause)."
            )
        }
        let unused = "no domain of \(kind.domains) is taken over"
        report(
            ifSet: kind.recipients, as: obstacle == nil && !active.isEmpty ? .taken : .notTaken,
            obstacle?.description ?? (active.isEmpty ? unused : "the `recipients` in relay.domains"))
        report(
            ifSet: kind.transport, as: active.isEmpty ? .notTaken : .taken,
            active.isEmpty ? unused : "the `routes` of these domains")
    }
}

extension String {
    /// `.b.example` and `.example` for `a.b.example` and for `.a.b.example`.
    var parentPatterns: [String] {
        indices.dropFirst().filter { self[$0] == "." }.map { String(self[$0...]) }
    }

    fileprivate func covers(_ pattern: String) -> Bool {
        self == pattern || hasPrefix(".") && pattern.hasSuffix(self)
    }
}
