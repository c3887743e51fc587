import MailValues

extension RspamdImport {
    private typealias MapEntry = (words: [String], origin: FilterDraft.Origin)
    private static let valueReason = "the entry has a value of its own, and Chappe's entries have no points"

    mutating func multimap(_ rule: Rule) {
        if rule["type"]?.value == "filename", rule["action"]?.value == "reject", !rule.isOff {
            draft.steps.append(
                "The rule \(rule.name.shown) refuses attachments by name. Add their types to `filter.files.blocked-types`."
            )
            return draft.leave(rule.origin, "add the file types to `filter.files.blocked-types`")
        }
        let known = [
            "type", "header", "filter", "map", "symbol", "score", "action", "prefilter", "message", "group",
        ]
        let isPlain = rule.flag("regexp") == false
        if let cause = rule.obstacle(
            known: known + ["extract_from", "one_shot"] + (isPlain ? ["regexp"] : []))
        {
            return draft.leave(rule.origin, cause)
        }
        let (type, filter) = (rule["type"]?.value, rule["filter"]?.value)
        let isSender =
            type == "from"
            || type == "header" && rule["header"]?.value?.lowercased() == "from" && filter != nil
        let filters = [nil, "email", "email:addr", "email:domain", "email:domain:tld"]
        guard type == "ip" && filter == nil || isSender && filters.contains(filter), let map = rule["map"]
        else {
            return draft.leave(
                rule.origin, "only maps of sender addresses, sender domains and client addresses are imported"
            )
        }
        let symbol = rule["symbol"]?.value ?? rule.name
        guard
            let command = command(
                action: rule["action"]?.value,
                points: draft.scores[symbol]?.points ?? rule["score"]?.value?.points)
        else {
            return draft.leave(
                rule.origin,
                "it neither accepts nor rejects by itself; to add points, put its map into `filter.lists.local`"
            )
        }
        if let score = draft.scores.removeValue(forKey: symbol) {
            draft.leave(score.origin, "allow and block entries have no points")
        }
        draft.report(
            rule.origin, .changed, "its entries are listed one by one; they have no points and no reply text")
        for (words, origin) in entries(of: map, rule.name) {
            guard words.count == 1 else {
                draft.leave(origin, Self.valueReason)
                continue
            }
            let isAddress = words[0].utf8.contains(0x40)
            if type == "ip" {
                draft.add(command, host: words[0], origin)
            } else if let filter, filter.hasPrefix("email:domain") == isAddress {
                draft.leave(origin, "it never matched in rspamd, because it does not fit the rule's `filter`")
            } else {
                draft.add(command, isAddress ? words[0].lowercased().mailbox : words[0].domainName, origin)
            }
        }
    }

    /// Without an action, a rule counts as a list if its points reach `reject`, or cancel those of `add_header`.
    private func command(action: String?, points: Double?) -> FilterDraft.Command? {
        if let action {
            return ["accept": .allow, "no action": .allow, "no_action": .allow, "reject": .block][action]
        }
        guard let points else { return nil }
        if let reject = actions["reject", default: Self.defaults["reject"]], points > 0, points >= reject {
            return .block
        }
        if let tag = actions["add_header", default: Self.defaults["tag"]], points < 0, -points >= tag {
            return .allow
        }
        return nil
    }

    /// `shipped` are files among which the local maps of rspamd's own rules may be.
    mutating func whitelists(_ settings: [UCLSetting], shipped: [String]) {
        var lists: [(map: UCLSetting, name: String)] = []
        var left: Set<String> = []
        let known = [
            "domains", "score", "group", "inverse_symbol", "valid_spf", "valid_dkim", "valid_dmarc",
            "one_shot",
        ]
        let isOff = settings.contains { $0.path == ["enabled"] && $0.value?.flag == false }
        for rule in Rule.all(in: settings, depth: 2) {
            let points = draft.scores[rule.name]?.points ?? rule["score"]?.value?.points ?? -1
            if let cause = isOff ? "the module is turned off" : rule.obstacle(known: known) {
                draft.leave(rule.origin, cause)
                left.insert(rule.name)
            } else if let map = rule["domains"], map.path[0] == "rules", points < 0 {
                draft.report(rule.origin, .changed, "its entries are listed one by one; they have no points")
                lists.append((map, rule.name))
            } else {
                draft.leave(rule.origin, "it has no domains of its own, or does not lower the score")
                if points >= 0 { left.insert(rule.name) }
            }
        }
        for path in shipped where !isOff {
            let kinds = ["spf", "dkim", "spf_dkim", "dmarc"]
            guard let kind = kinds.first(where: { path.fileName == "\($0)_whitelist.inc.local" }) else {
                continue
            }
            let name = "WHITELIST_" + kind.uppercased()
            if !left.contains(name) {
                lists.append((UCLSetting(path: [name], values: [path], place: Place(file: path)), name))
            }
        }
        for (map, name) in lists {
            for (words, origin) in entries(of: map, name) {
                if words.count == 1 {
                    draft.add(.allow, words[0].domainName, origin, note: "; rspamd only lowered the score")
                } else {
                    draft.leave(origin, Self.valueReason)
                }
            }
        }
    }

    /// The values of a map are files, URLs or the entries themselves.
    private mutating func entries(of map: UCLSetting, _ name: String) -> [MapEntry] {
        var entries: [MapEntry] = []
        if map.values.isEmpty { draft.leave(map.origin, "it is empty") }
        for value in map.values where !draft.isFull {
            guard
                value == map.place.file || value.hasPrefix("/") || value.hasPrefix("$")
                    || value.contains("://")
            else {
                entries.append((value.blankSeparated, .init(map.place, name)))
                continue
            }
            guard let path = Self.path(ofMap: value, in: map.place.file),
                maps.count < ImportLimits.filterFiles
            else {
                draft.leave(
                    map.origin,
                    "a map is left out: only \(ImportLimits.filterFiles) plain local files are read; save it as one"
                )
                continue
            }
            maps.append(path)
            do {
                let file = try read(path)
                let before = entries.count
                for line in try file.text().lines where entries.count <= ImportLimits.filterSettings {
                    let words = line.octets.prefix { $0 != 0x23 }.text.blankSeparated
                    if !words.isEmpty { entries.append((words, .init(file.place(line.number), name))) }
                }
                if entries.count == before { draft.leave(.init(file.place(nil), name), "the map is empty") }
            } catch {
                draft.leave(map.origin, "a map is left out: \(error)")
                draft.steps.append("A map of \(name.shown) could not be read, so its entries are missing.")
            }
        }
        return entries
    }

    /// rspamd's directory is the one above local.d or override.d, also if it is a copy from another machine.
    private static func path(ofMap map: String, in file: String) -> String? {
        guard map != file else { return map }
        var parts = file.split(separator: "/", omittingEmptySubsequences: false).dropLast()
        let isInside = parts.last == "local.d" || parts.last == "override.d"
        if isInside { parts.removeLast() }
        var rest = map.octets
        _ = rest.skip("fallback+")
        _ = rest.skip("file://")
        if ["$LOCAL_CONFDIR/", "${LOCAL_CONFDIR}/", "$CONFDIR/", "${CONFDIR}/", "/etc/rspamd/"].contains(
            where: { rest.skip($0) })
        {
            if !isInside { _ = rest.skip("local.d/") }
            return (parts + [rest.text[...]]).joined(separator: "/")
        }
        if rest.skip("$DBDIR/") || rest.skip("${DBDIR}/") { return "/var/lib/rspamd/" + rest.text }
        return rest.first == 0x2F ? rest.text : nil
    }
}
