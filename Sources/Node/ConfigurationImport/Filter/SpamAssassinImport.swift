import MailValues

/// Imports SpamAssassin's .cf files.
package struct SpamAssassinImport {
    private typealias Origin = FilterDraft.Origin
    private static let ruleKeys: Set = [
        "header", "body", "rawbody", "full", "uri", "meta", "mimeheader", "uri_detail", "askdns", "describe",
        "tflags",
        "priority", "uridnsbl", "uridnssub",
    ]
    static let hostLists = ["mailspike", "psbl", "zen"]
    private static let skippedLists = [
        "skip_rbl_checks": hostLists, "skip_uribl_checks": ["dbl", "sem-fresh", "surbl", "uribl"],
    ]

    private let draft: FilterDraft
    private let isGateway: Bool
    /// These wait for the end of the input, because later lines can change or remove them.
    private var lists: [(symbol: String, zone: String, hasDomains: Bool, hasCodes: Bool, origin: Origin)] = []
    private var senders: [(key: String, glob: String, origin: Origin, number: Int)] = []
    private var removals: [[String]: (origin: Origin, number: Int)] = [:]
    private var skips: [String: (isSet: Bool, origin: Origin)] = [:]
    private var hasExclusion = false

    init(_ draft: FilterDraft, isGateway: Bool = false) { (self.draft, self.isGateway) = (draft, isGateway) }

    /// `files` are in the order in which SpamAssassin reads them.
    package static func result(of files: [SourceFile]) throws(ImportError) -> ImportResult {
        try RspamdImport.checkCount(files.map(\.path))
        var run = SpamAssassinImport(FilterDraft("SpamAssassin"))
        for file in files { try run.read(file) }
        run.finish()
        run.draft.steps.append(
            "SpamAssassin only tags. If amavis, a milter or the mail server refused mail by its score, add that threshold as `reject`."
        )
        return try run.draft.result(symbols: KnownSymbols.spamAssassin, defaults: ["tag": 5])
    }

    mutating func read(_ file: SourceFile) throws(ImportError) {
        if file.path.fileName == "user_prefs" {
            draft.steps.append(
                "The settings of user_prefs now apply to all recipients. Limit them to their user.")
        }
        // For each open condition, whether its lines are read.
        var conditions: [Bool] = []
        for line in try file.text().lines where !draft.isFull {
            let octets = line.octets
            let comment = octets.indices.first {
                octets[$0] == 0x23 && ($0 == octets.startIndex || octets[$0 - 1] != 0x5C)
            }
            let words = octets[..<(comment ?? octets.endIndex)].text.blankSeparated
            guard let first = words.first else { continue }
            let key = first.lowercased().replacing("-", with: "_")
            let hasSymbol =
                words.count > 1 && (key == "score" || key.hasPrefix("urirhs") || Self.ruleKeys.contains(key))
            let origin = Origin(file.place(line.number), hasSymbol ? "\(first) \(words[1])" : first)
            if key == "if" || key == "ifplugin" {
                guard conditions.count < ImportLimits.nesting else {
                    throw ImportError(
                        origin.place, "more than \(ImportLimits.nesting) conditions are open; add `endif`")
                }
                conditions.append(key == "ifplugin")
                if key == "if" {
                    draft.leave(origin, "conditions are not evaluated")
                } else {
                    draft.report(origin, .changed, "the import assumes that the plugin is loaded")
                }
            } else if key == "else" || key == "endif" {
                guard conditions.popLast() != nil else {
                    throw ImportError(origin.place, "`\(key)` has no `if`; remove it")
                }
                if key == "else" { conditions.append(false) }
            } else if conditions.contains(false) {
                draft.leave(origin, "it depends on a condition; if it applies, move it out of the `if` block")
            } else {
                setting(
                    key.replacing("whitelist", with: "welcomelist").replacing("blacklist", with: "blocklist"),
                    Array(words.dropFirst()), origin)
            }
        }
        guard conditions.isEmpty else {
            throw ImportError(file.place(nil), "an `if` does not end; add `endif`")
        }
    }

    private mutating func setting(_ key: String, _ values: [String], _ origin: Origin) {
        let list = String(key.trimmingPrefix("un"))
        // Behind the address, these have the name of a host or of a signer.
        let hasOneAddress = list == "welcomelist_from_rcvd" || list == "welcomelist_from_dkim"
        let isList =
            hasOneAddress
            || ["welcomelist_from", "welcomelist_auth", "welcomelist_from_spf", "blocklist_from"].contains(
                list)
        switch key {
        case _ where key.hasPrefix("bayes_") || key.hasPrefix("use_bayes"):
            draft.leave(origin, FilterDraft.bayesReason)
        case "clear_trusted_networks":
            for forwarder in draft.forwarders { draft.withdraw(forwarder.item, for: origin) }
            (draft.forwarders, hasExclusion) = ([], false)
            draft.report(origin, .taken, "the networks before it are left out")
        case _ where values.isEmpty: draft.leave(origin, FilterDraft.unknownReason)
        case "required_score" where isGateway, "required_hits" where isGateway:
            draft.leave(origin, "the gateway decides by the spam levels of its rules")
        case "required_score", "required_hits":
            guard values.count == 1, let points = values[0].points else {
                return draft.leave(origin, FilterDraft.numberReason)
            }
            draft.threshold("tag", points, origin)
        case "score" where values.last?.hasPrefix("(") == true:
            draft.leave(origin, "it is relative to another score; write the sum instead")
        // The last of four scores applies with network tests and Bayes, which is closest to Chappe.
        case "score":
            draft.score(values[0], values.count == 2 || values.count == 5 ? values.last : nil, origin)
        case _ where isList:
            for glob in values.prefix(hasOneAddress ? 1 : values.count).map({ $0.lowercased() }) {
                let origin = Origin(origin.place, "\(origin.name) \(glob)")
                if key == list {
                    if senders.count <= ImportLimits.filterSettings {
                        senders.append((list, glob, origin, senders.count))
                    }
                } else {
                    removals[[list, glob]] = (origin, senders.count)
                    draft.report(origin, .taken, "the same entry before it is left out")
                }
            }
        case "all_spam_to":
            for glob in values {
                guard let recipient = FilterDraft.subject(ofGlob: glob) else {
                    draft.leave(origin, "\(glob.shown): " + FilterDraft.patternReason)
                    continue
                }
                draft.exempt(recipient, origin)
            }
        case "welcomelist_to", "more_spam_to", "blocklist_to":
            draft.leave(origin, "Chappe gives no points for a recipient; use `filter.thresholds.recipients`")
        case "trusted_networks": for value in values { trust(value, origin) }
        case "skip_rbl_checks", "skip_uribl_checks":
            guard let isSet = values[0].flag else { return draft.leave(origin, "its value is not 0 or 1") }
            if let old = skips.updateValue((isSet, origin), forKey: key) {
                draft.leave(old.origin, "it is overridden at \(origin.place)")
            }
        case "urirhsbl" where values.count > 2, "urirhssub" where values.count > 2:
            lists.append((values[0], values[1], true, key == "urirhssub", origin))
        case "header" where values.count > 1 && values[1].hasPrefix("eval:check_rbl("):
            let arguments = values.dropFirst().joined().octets.split { $0.isOne(of: "(),'\"") }.map(\.text)
            lists.append(
                (values[0], arguments.count > 2 ? arguments[2] : "", false, arguments.count > 3, origin))
        case _ where Self.ruleKeys.contains(key): draft.leave(origin, FilterDraft.ruleReason)
        case "include": draft.leave(origin, "the import does not follow it; add the file to the command")
        case "rewrite_header":
            draft.leave(origin, "Chappe does not change the subject; it adds X-Spam-Flag: YES")
        default: draft.leave(origin, FilterDraft.unknownReason)
        }
    }

    /// `192.168/16` and `192.168.` are short forms of a network.
    private mutating func trust(_ value: String, _ origin: Origin) {
        hasExclusion = hasExclusion || value.hasPrefix("!")
        guard !hasExclusion else {
            return draft.leave(
                origin, "\(value.shown) is or follows an exclusion, and `filter.forwarders` has none")
        }
        let (address, length) = value.cut(at: "/") ?? (value, "")
        let parts = address.split(separator: ".")
        var text = value
        if parts.count < 4, !address.contains(":"), !length.isEmpty || address.hasSuffix(".") {
            text =
                (parts + ["0", "0", "0"]).prefix(4).joined(separator: ".") + "/"
                + (length.isEmpty ? "\(parts.count * 8)" : length)
        }
        guard let network = FilterDraft.network(text) else {
            return draft.leave(origin, "\(value.shown) is not a network, or covers all addresses")
        }
        let reason = "\(network) is in `filter.forwarders`, so Chappe also trusts its Authentication-Results"
        draft.forwarders.append((network, draft.report(origin, .changed, reason)))
    }

    func finish() {
        for (key, glob, origin, number) in senders {
            if let removal = removals[[key, glob]], removal.number > number {
                draft.leave(origin, "it is removed at \(removal.origin.place)")
            } else {
                let note =
                    key.hasSuffix("_rcvd") || key.hasSuffix("_dkim")
                    ? "; a host or signer is not checked" : ""
                draft.add(
                    key == "blocklist_from" ? .block : .allow, FilterDraft.sender(ofGlob: glob), origin,
                    note: note)
            }
        }
        for list in lists {
            guard skips[list.hasDomains ? "skip_uribl_checks" : "skip_rbl_checks"]?.isSet != true else {
                draft.leave(list.origin, "DNS lists of this kind are turned off")
                continue
            }
            // A rule without a score has 1 point. A rule for use in others has none, and one for tests almost none.
            let standard: Double? = list.symbol.hasPrefix("__") || list.symbol.hasPrefix("T_") ? nil : 1
            draft.dnsList(
                list.zone, hasDomains: list.hasDomains, hasCodes: list.hasCodes, symbol: list.symbol,
                standard: standard, list.origin)
        }
        for (key, skip) in skips.sorted(by: { $0.key < $1.key }) {
            if skip.isSet {
                draft.turnOff(Self.skippedLists[key] ?? [], skip.origin)
            } else {
                draft.report(skip.origin, .taken, "DNS lists are on by default")
            }
        }
    }
}
