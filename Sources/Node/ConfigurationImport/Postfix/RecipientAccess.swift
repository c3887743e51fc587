/// What the restriction lists of one service do with mail for an own domain from a client that may not relay.
struct RecipientAccess {
    enum Decision {
        case permitted
        /// Refused, at least for some clients or senders.
        case restricted
        /// Accepted if the next hop accepts the recipient.
        case verified
    }

    private enum Check {
        /// By key. An entry without a decision ends the search in this table.
        case table([String: Decision?])
        case always(Decision)
    }

    private var lists: [[Check]] = []
    private let coversSubdomains: Bool
    /// The keys that the tables restrict.
    private(set) var restrictedKeys: [String] = []
    /// Why tables could not be read.
    private(set) var obstacles: [Obstacle] = []

    init(_ source: PostfixImport) {
        coversSubdomains = source.parameters.words("parent_domain_matches_subdomains").contains(
            "smtpd_access_maps")
        var restrictions = Restrictions(source)
        for (parameter, list) in restrictions.lists {
            var checks: [Check] = []
            for restriction in list {
                if let decision = Self.decision(of: restriction) {
                    // A list that refuses all other clients decides the kind of the listener, and not the recipients.
                    checks.append(.always(decision == .restricted ? .permitted : decision))
                    if decision != .verified { break }
                } else if restriction.name == "check_recipient_access" {
                    do {
                        let table = try source.table(
                            restriction.argument, at: source.parameters.place(of: parameter))
                        checks.append(check(for: table, &restrictions))
                    } catch { obstacles.append(error) }
                }
            }
            lists.append(checks)
        }
    }

    /// An empty name stands for the recipients that no table names. The order of the keys is that of access(5).
    func decision(for name: String, at domain: String) -> Decision {
        let parents = (domain.hasPrefix(".") ? [domain] : []) + domain.parentPatterns
        let keys =
            ["\(name)@\(domain)", domain] + parents.map { coversSubdomains ? String($0.dropFirst()) : $0 }
            + ["\(name)@", ""]
        var result = Decision.permitted
        for list in lists {
            for check in list {
                let decision: Decision? =
                    switch check {
                    case .always(let decision): decision
                    case .table(let table): keys.first { table[$0] != nil }.flatMap { table[$0] ?? nil }
                    }
                if decision == .restricted { return .restricted }
                if decision == .verified { result = .verified }
                if decision == .permitted { break }
            }
        }
        return result
    }

    private mutating func check(for table: PostfixTable, _ restrictions: inout Restrictions) -> Check {
        var (byValue, byKey): ([String: Decision?], [String: Decision?]) = ([:], [:])
        for entry in table.entries {
            let decision = byValue[entry.value] ?? Self.decision(of: entry, &restrictions)
            byValue.updateValue(decision, forKey: entry.value)
            byKey.updateValue(decision, forKey: entry.key)
            if decision == .restricted { restrictedKeys.append(entry.key) }
        }
        return .table(byKey)
    }

    private static func decision(
        of entry: PostfixTable.Entry, _ restrictions: inout Restrictions
    ) -> Decision? {
        let action = entry.action
        if action == "ok" || entry.value.number != nil { return .permitted }
        if action.number != nil || (Restrictions.refusingAll + ["discard", "hold"]).contains(action) {
            return .restricted
        }
        if (Restrictions.harmlessActions + ["redirect", "defer_if_reject"]).contains(action) { return nil }
        let decisions = restrictions.restrictions(in: entry.value).compactMap { decision(of: $0) }
        return decisions.first { $0 != .verified } == .restricted ? .restricted : decisions.first
    }

    private static func decision(of restriction: Restrictions.Restriction) -> Decision? {
        switch restriction.name {
        case "permit", "permit_auth_destination": .permitted
        case "reject_unverified_recipient": .verified
        case let name: Restrictions.refusingAll.contains(name) ? .restricted : nil
        }
    }
}
