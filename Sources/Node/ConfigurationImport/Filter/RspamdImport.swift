/// Imports the files of rspamd's local.d and override.d.
package struct RspamdImport {
    package typealias Reader = (String) throws(Obstacle) -> SourceFile

    /// rspamd adds its header at 6 points, and Chappe tags at 5.1.
    private static let scale = 0.85
    static let defaults = ["tag": 6.0, "reject": 15]
    private static let modules = ["actions", "groups", "metrics", "multimap", "rbl", "settings", "whitelist"]

    let draft = FilterDraft("rspamd", scale: scale)
    let read: Reader
    var maps: [String] = []
    /// The points of the actions that the input sets for all recipients, by rspamd's names. Nil is off.
    var actions: [String: Double?] = [:]

    /// `paths` are all files that were given. `read` is called for those that matter, and for their maps.
    package static func result(of paths: [String], read: @escaping Reader) throws(ImportError) -> ImportResult
    {
        try checkCount(paths)
        var run = RspamdImport(read: read)
        let files = Dictionary(grouping: paths.withoutRepeats) { module(of: $0) ?? "" }
        var settings: [String: [UCLSetting]] = [:]
        // Later weights win: a group's own file, then metrics.conf, then groups.conf.
        let names = files.keys.filter { $0.hasSuffix("_group") }.sorted() + ["metrics", "groups"]
        for name in (names + modules).withoutRepeats { settings[name] = try run.merge(files[name] ?? []) }
        var general = settings["actions"] ?? []
        for name in names {
            for setting in settings[name] ?? [] {
                if name == "metrics", setting.path[0] == "actions" {
                    general.append(setting)
                } else {
                    run.weight(setting)
                }
            }
        }
        run.actions = run.thresholds(general, for: nil)
        if !run.actions.keys.contains("greylist") {
            run.draft.steps.append(
                "By default, rspamd greylists from 4 points if it has Redis. For the same, set `filter.thresholds.incoming.greylist: \(run.draft.text(ofPoints: 4))`."
            )
        }
        run.dnsLists(settings["rbl"] ?? [])
        for rule in Rule.all(in: settings["settings"] ?? [], depth: 1) { run.recipientRule(rule) }
        for rule in Rule.all(in: settings["multimap"] ?? [], depth: 1) { run.multimap(rule) }
        run.whitelists(settings["whitelist"] ?? [], shipped: files[""] ?? [])
        if paths.contains(where: { $0.fileName == "antivirus.conf" }) {
            run.draft.steps.append(
                "This result has no virus scanner. Add those of antivirus.conf to `filter.viruses.engines`.")
        }
        if paths.contains(where: { $0.fileName == "dkim_signing.conf" }) {
            run.draft.steps.append(
                "This result signs no mail. Add the keys of dkim_signing.conf as runbooks/dkim.md describes.")
        }
        let used = Set(run.maps)
        for path in files[""] ?? [] where !used.contains(path) {
            run.draft.leave(.init(Place(file: path), "the whole file"), reason(forFile: path.fileName))
        }
        run.draft.steps.append(
            "Thresholds and weights are multiplied by \(scale), because rspamd's add_header of 6 corresponds to a tag of 5.1. Changes to rspamd's files outside local.d and override.d are not imported."
        )
        return try run.draft.result(symbols: KnownSymbols.rspamd, defaults: defaults)
    }

    static func checkCount(_ paths: [String]) throws(ImportError) {
        guard let path = paths.dropFirst(ImportLimits.filterFiles).first else { return }
        throw ImportError(
            Place(file: path), "there are more than \(ImportLimits.filterFiles) files; name those that matter"
        )
    }

    private static func module(of path: String) -> String? {
        let name = String(path.fileName.dropLast(".conf".count))
        return path.hasSuffix(".conf") && (modules.contains(name) || name.hasSuffix("_group")) ? name : nil
    }

    private static func reason(forFile name: String) -> String {
        if name.hasSuffix(".lua") { return "Chappe runs no Lua; write it as rules in `filter.rules.folder`" }
        if ["classifier-bayes.conf", "statistic.conf"].contains(name) { return FilterDraft.bayesReason }
        if ["regexp.conf", "composites.conf"].contains(name) { return FilterDraft.ruleReason }
        if name == "antivirus.conf" { return "add the scanners to `filter.viruses.engines`" }
        if name == "dkim_signing.conf" { return "add the keys as runbooks/dkim.md describes" }
        return "the import does not read this file, and no imported rule uses it as a map"
    }

    /// A top-level key in override.d replaces all that local.d has below that key.
    private func merge(_ paths: [String]) throws(ImportError) -> [UCLSetting] {
        var (local, overrides): ([UCLSetting], [UCLSetting]) = ([], [])
        for path in paths {
            let file: SourceFile
            do { file = try read(path) } catch { throw ImportError(Place(file: path), error.description) }
            for setting in try UCLReader.settings(in: file) {
                if setting.path[0].hasPrefix(".") {
                    let reason = "macros are not run; copy the settings that it includes into this file"
                    draft.leave(.init(setting.place, setting.path[0]), reason)
                } else if path.split(separator: "/").dropLast().last == "override.d" {
                    overrides.append(setting)
                } else {
                    local.append(setting)
                }
            }
        }
        let replaced = Dictionary(overrides.map { ($0.path[0], $0.place) }) { first, _ in first }
        return local.filter { setting in
            guard let place = replaced[setting.path[0]] else { return true }
            draft.leave(setting.origin, "it is overridden at \(place)")
            return false
        } + overrides
    }

    private func weight(_ setting: UCLSetting) {
        let keys = Array(setting.path.suffix(3))
        guard keys.count == 3, ["symbols", "symbol"].contains(keys[0]), ["weight", "score"].contains(keys[2])
        else {
            return draft.leave(
                setting.origin, "of groups and symbols, only the weight of a named symbol is imported")
        }
        draft.score(keys[1], setting.value, .init(setting.place, keys[1]))
    }

    /// Returns the points by rspamd's names of the actions.
    func thresholds(_ settings: [UCLSetting], for recipient: String?) -> [String: Double?] {
        let names = [
            "greylist": "greylist", "add_header": "tag", "rewrite_subject": "tag", "quarantine": "quarantine",
            "reject": "reject", "discard": "discard",
        ]
        var found: [String: (points: Double?, origin: FilterDraft.Origin)] = [:]
        for setting in settings {
            // In local.d/actions.conf, rspamd ignores a further section `actions`.
            let isBare =
                setting.place.file.hasSuffix(".d/actions.conf")
                || recipient == nil && setting.path[0] != "actions"
            let keys =
                isBare
                ? setting.path[...]
                : setting.path.dropFirst(recipient == nil ? 0 : 2).drop { $0 != "actions" }.dropFirst()
            let name = String((keys.first ?? "").map { $0 == " " ? "_" : $0 })
            if names[name] == nil || !(keys.count == 1 || keys.dropFirst() == ["score"]) {
                draft.leave(setting.origin, FilterDraft.unknownReason)
            } else if setting.value != "null" && setting.value?.points == nil {
                draft.leave(setting.origin, FilterDraft.numberReason)
            } else if let old = found.updateValue((setting.value?.points, setting.origin), forKey: name) {
                draft.leave(old.origin, "it is overridden at \(setting.place)")
            }
        }
        let own = found.mapValues(\.points)
        let all = own.merging(actions) { own, _ in own }
        let marks = [all["add_header", default: Self.defaults["tag"]], all["rewrite_subject", default: nil]]
        let tag = marks.compactMap { $0 }.min()
        // The lower one may be a general setting, which a recipient's rule inherits.
        if recipient != nil, !own.contains(where: { names[$0.key] == "tag" && $0.value == tag }),
            let name = ["add_header", "rewrite_subject"].first(where: found.keys.contains),
            let origin = found.removeValue(forKey: name)?.origin
        {
            let other = name == "add_header" ? "rewrite_subject" : "add_header"
            draft.threshold(
                "tag", tag, for: recipient, origin,
                note: "; that is the general \(other), which is lower, because Chappe has one action for both"
            )
        }
        for (name, (points, origin)) in found.sorted(by: { $0.key < $1.key }) {
            guard let action = names[name] else { continue }
            if action == "tag", points != tag {
                draft.leave(
                    origin,
                    "Chappe has one action for add_header and rewrite_subject, and the lower one counts")
            } else {
                draft.threshold(action, points, for: recipient, origin)
            }
        }
        if all["rewrite_subject", default: nil] != nil {
            draft.steps.append(
                "Chappe does not change the subject. Let your mail server sort by X-Spam-Flag.")
        }
        return own
    }
}

extension String {
    var fileName: String { split(separator: "/").last.map(String.init) ?? self }
}
