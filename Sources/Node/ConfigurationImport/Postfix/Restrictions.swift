import MailValues

/// The restriction lists of one SMTP service, and whom they let through. Mail must pass every list.
struct Restrictions {
    struct Restriction {
        let name: String
        let argument: String
    }

    /// Who may send to any recipient without a login.
    struct Relaying {
        var networks: Networks
        /// A restriction that can refuse some of this mail, and that Chappe cannot apply.
        var doubt: String?
    }

    static let parameters = ["client", "helo", "sender", "relay", "recipient", "data", "end_of_data"].map {
        "smtpd_\($0)_restrictions"
    }
    static let refusingAll = ["reject", "defer", "defer_if_permit"]
    static let refusingRelay =
        refusingAll + ["reject_unauth_destination", "defer_unauth_destination", "check_relay_domains"]
    /// The beginnings of restrictions that check the form of a message or public lists, and do not select clients.
    private static let harmless = [
        "permit_", "reject_non_fqdn_", "reject_invalid_", "reject_unknown_sender_domain",
        "reject_unknown_recipient_domain",
        "reject_unauth_pipelining", "reject_multi_recipient_bounce", "reject_unlisted_recipient",
        "reject_unverified_recipient",
        "reject_rbl", "reject_rhsbl_", "reject_authenticated_sender_login_mismatch", "defer_if_reject",
        "sleep",
    ]
    static let harmlessActions = ["dunno", "warn", "info", "prepend", "filter", "bcc"]

    private unowned let source: PostfixImport
    private(set) var lists: [(parameter: String, restrictions: [Restriction])] = []
    private var wordsLeft = ImportLimits.listWords

    init(_ source: PostfixImport) {
        self.source = source
        let classes = Set(source.parameters.words("smtpd_restriction_classes"))
        for name in Self.parameters {
            let stage = name.cut(at: "_")?.tail.cut(at: "_")?.head ?? ""
            let restrictions = read(source.parameters.words(name), stage: stage, classes: classes, depth: 0)
            lists.append((name, restrictions))
        }
    }

    /// The restrictions that the value of an access table's entry stands for.
    mutating func restrictions(in value: String) -> [Restriction] {
        let classes = Set(source.parameters.words("smtpd_restriction_classes"))
        return read(value.words(), stage: "recipient", classes: classes, depth: 0)
    }

    private mutating func read(
        _ all: [String], stage: String, classes: Set<String>, depth: Int
    ) -> [Restriction] {
        var words = all[...]
        wordsLeft -= words.count
        guard depth <= ImportLimits.nesting, wordsLeft >= 0 else {
            wordsLeft = -1
            return [Restriction(name: "reject", argument: "")]
        }
        var (list, onlyWarns): ([Restriction], Bool) = ([], false)
        while let word = words.popFirst() {
            let name = word.lowercased()
            var found = [Restriction(name: name, argument: "")]
            if name == "warn_if_reject" {
                onlyWarns = true
                continue
            } else if classes.contains(word) {
                found = read(source.parameters.words(word), stage: stage, classes: classes, depth: depth + 1)
            } else if name.contains(":") {
                found = [Restriction(name: "check_\(stage)_access", argument: word)]
            } else if Self.hasArgument(name) {
                found = [Restriction(name: name, argument: words.popFirst() ?? "")]
            }
            if !onlyWarns { list += found }
            onlyWarns = false
        }
        return list
    }

    private static func hasArgument(_ name: String) -> Bool {
        name != "check_relay_domains"
            && ["check_", "reject_rbl", "reject_rhsbl", "permit_dnswl", "permit_rhswl", "sleep"].contains(
                where: name.hasPrefix)
    }

    /// Whether any client may send to the server's own domains.
    var admitsStrangers: Bool {
        lists.allSatisfy { parameter, restrictions in
            for restriction in restrictions {
                if ["permit", "permit_auth_destination"].contains(restriction.name) { return true }
                if Self.refusingAll.contains(restriction.name) || refusesTheRest(restriction, of: parameter) {
                    return false
                }
            }
            return true
        }
    }

    /// Whether an access table has a refusing entry that matches everything.
    private func refusesTheRest(_ restriction: Restriction, of parameter: String) -> Bool {
        table(of: restriction, in: parameter)?.entries.contains { entry in
            entry.matchesEverything
                && !(Self.harmlessActions + ["ok", "permit"]).contains(entry.action)
        } ?? false
    }

    private func table(of restriction: Restriction, in parameter: String) -> PostfixTable? {
        guard restriction.name.hasSuffix("_access") else { return nil }
        return try? source.table(restriction.argument, at: source.parameters.place(of: parameter))
    }

    /// The part of `mynetworks` that passes all lists with mail for a foreign domain.
    func relaying(from trusted: Networks) -> Relaying {
        var result = Relaying(networks: trusted)
        for (parameter, restrictions) in lists {
            var (undecided, permitted) = (result.networks, Networks())
            for restriction in restrictions where !undecided.isEmpty {
                if ["permit", "permit_mynetworks"].contains(restriction.name) { break }
                if Self.refusingRelay.contains(restriction.name) {
                    undecided = Networks()
                } else if restriction.name == "check_policy_service",
                    ListenerPeers.policyAddress(restriction.argument, source: source) != nil
                {
                    // The node asks it too.
                    continue
                } else if !Self.harmless.contains(where: restriction.name.hasPrefix),
                    !apply(restriction, of: parameter, to: &undecided, permitted: &permitted)
                {
                    result.doubt = result.doubt ?? "\(restriction.name.shown) in \(parameter)"
                }
            }
            permitted.add(undecided)
            result.networks = permitted
        }
        return result
    }

    /// Applies an access table. Returns false if the restriction can refuse clients that the import cannot name.
    private func apply(
        _ restriction: Restriction, of parameter: String, to undecided: inout Networks,
        permitted: inout Networks
    ) -> Bool {
        guard let table = table(of: restriction, in: parameter) else { return false }
        var isExact = true
        var rules: [(network: Network, action: String)] = []
        for entry in table.entries {
            let action = entry.action
            let isByAddress = restriction.name == "check_client_access" && rules.count < ImportLimits.networks
            if isByAddress,
                let network = table.kind == .cidr
                    ? Network(postfix: entry.key) : Self.network(ofKey: entry.key)
            {
                rules.append((network, action))
            } else if table.kind == .cidr {
                return false
            } else if !(Self.harmlessActions + ["ok", "permit"]).contains(action) {
                isExact = false
            }
        }
        if table.kind != .cidr { rules.sort { $0.network.prefixLength > $1.network.prefixLength } }
        var unmatched = undecided
        for (network, action) in rules {
            let matched = unmatched.part(in: network)
            unmatched = unmatched.without(matched)
            guard !Self.harmlessActions.contains(action) else { continue }
            undecided = undecided.without(matched)
            if ["ok", "permit", "permit_mynetworks"].contains(action) { permitted.add(matched) }
        }
        return isExact
    }

    /// In an indexed table, `192.0.2` stands for 192.0.2.0/24.
    private static func network(ofKey key: String) -> Network? {
        if let address = IPAddress(key) { return address.description == key ? Network(key) : nil }
        let count = key.utf8.count { $0 == 0x2E } + 1
        return count < 4
            ? Network(postfix: key + String(repeating: ".0", count: 4 - count) + "/\(count * 8)") : nil
    }
}

extension PostfixTable.Entry {
    var action: String { value.words().first?.lowercased() ?? "dunno" }
}
