/// A rule in the output of `pmgdb dump`. In older versions, lines begin with `Found` and objects have no type.
struct PMGRule {
    typealias Object = (type: String, text: String, origin: FilterDraft.Origin)

    var origin: FilterDraft.Origin
    /// By the kind of their group: FROM, TO, WHEN, WHAT or ACTION.
    var objects: [String: [Object]] = [:]
    var obstacle: String?

    static func all(in lines: [PMGImport.Line]) -> [PMGRule] {
        var rules: [PMGRule] = []
        var kind = ""
        for (text, place) in lines {
            let (head, tail) = text.cut(at: ":") ?? (text, "")
            let words = Array(head.uppercased().blankSeparated.drop { $0 == "FOUND" })
            if words.first == "RULE" {
                let (state, name) = tail.cut(at: ":") ?? ("", tail)
                let marks = state.lowercased().split { " ,)".contains($0) }
                var rule = PMGRule(origin: .init(place, "rule " + name.trimmed))
                if !marks.contains("active") {
                    rule.obstacle =
                        marks.contains("inactive")
                        ? "it is not active" : "the dump does not show whether it is active"
                } else if !marks.contains("in") && !marks.contains("in+out") {
                    rule.obstacle = "it applies to outgoing mail; see `filter.thresholds.outgoing`"
                }
                rules.append(rule)
                kind = ""
                continue
            }
            guard let last = rules.indices.last else { continue }
            var cause: String?
            if words.first == "OBJECT", !kind.isEmpty {
                let type = words.dropFirst().dropLast().joined(separator: " ")
                rules[last].objects[kind, default: []].append(
                    (type, tail.trimmed, .init(place, rules[last].origin.name)))
            } else if words.count > 1, ["FROM", "TO", "WHEN", "WHAT", "ACTION"].contains(words[0]),
                ["GROUP", "MODE"].contains(words[1])
            {
                kind = words[0]
                rules[last].objects[kind, default: []] += []
                let mode = words[1] == "MODE" ? tail : head
                if mode.contains("and=1") || mode.contains("invert=1") {
                    cause = "it inverts a group, or needs all of its objects to match"
                }
            } else {
                cause = "the import cannot read line \(place.line ?? 0)"
            }
            rules[last].obstacle = rules[last].obstacle ?? cause
        }
        return rules
    }

    /// The action that decides, by our name for it.
    var action: String? {
        let texts = (objects["ACTION"] ?? []).map { $0.text.lowercased() }
        let names = [
            ("move to quarantine", "quarantine"), ("block message", "reject"), ("accept message", "accept"),
        ]
        let final = names.filter { name in texts.contains { $0.hasPrefix(name.0) } }.map(\.1)
        if final.isEmpty, texts.contains(where: { $0.hasPrefix("modify field: subject:") }) { return "tag" }
        return final.first
    }

    /// The spam level, if that is all that the rule tests in a message.
    var level: Double? {
        guard let tests = objects["WHAT"], tests.count == 1, ["SPAM FILTER", ""].contains(tests[0].type)
        else { return nil }
        return tests[0].text.hasPrefix("Level ") ? String(tests[0].text.dropFirst(6)).points : nil
    }

    /// The same as a pattern with `*`, if it has such a form.
    static func glob(_ object: Object) -> String {
        let text = object.text
        switch object.type {
        case "MAIL ADDRESS": return text.contains("*") ? "" : text
        case "DOMAIN": return text.contains("*") ? "" : "*@" + text
        case "" where text.domainName != nil: return "*@" + text
        case "" where text.mailbox != nil && !text.utf8.contains { $0.isOne(of: "*?|^${") }: return text
        case "", "REGULAR EXPRESSION":
            let plain = text.replacing(".*", with: "").replacing("\\.", with: "").replacing("\\@", with: "")
            guard plain.utf8.allSatisfy({ $0.isAlphanumeric || $0.isOne(of: "@._-") }), !text.contains("\\.*")
            else { return "" }
            return text.replacing(".*", with: "*").replacing("\\", with: "")
        default: return ""
        }
    }
}

extension PMGImport {
    func convert(_ rules: [PMGRule]) {
        // Every matching rule applies, so the lowest level of an action counts, and general rules count for everybody.
        var levels: [[String?]: Place] = [:]
        var exemptions: [(String, FilterDraft.Origin)] = []
        func order(_ rule: PMGRule) -> (Double, Int) { (rule.level ?? 0, rule.objects["TO"] == nil ? 0 : 1) }
        for rule in rules.sorted(by: { order($0) < order($1) }) {
            if let cause = rule.obstacle {
                draft.leave(rule.origin, cause)
                continue
            }
            let senders = rule.objects["FROM"]
            let isList = rule.objects["WHAT"] == nil && (senders != nil || rule.objects["TO"] != nil)
            let actions =
                isList
                ? (senders == nil ? ["accept"] : ["accept", "reject"]) : ["tag", "quarantine", "reject"]
            guard let action = rule.action, actions.contains(action), rule.objects["WHEN"] == nil,
                isList || rule.level != nil && senders == nil
            else {
                draft.leave(
                    rule.origin,
                    "it is neither a spam level nor an allow or block list; for viruses and attachments, see `filter.hard-reasons`"
                )
                continue
            }
            var recipients: [String] = []
            for object in rule.objects["TO"] ?? [] {
                if let recipient = FilterDraft.subject(ofGlob: PMGRule.glob(object)),
                    senders == nil || !recipient.hasPrefix(".")
                {
                    recipients.append(recipient)
                } else {
                    draft.leave(object.origin, FilterDraft.patternReason)
                }
            }
            guard rule.objects["TO"] == nil || !recipients.isEmpty, senders?.isEmpty != true else {
                draft.leave(rule.origin, "it has no senders or no recipients that can be taken over")
                continue
            }
            draft.steps.append(
                "Priorities of rules, and actions such as notifications and changes to headers, are not imported. The most severe threshold wins, and so does the narrowest list entry."
            )
            for object in senders ?? [] {
                let command: FilterDraft.Command = action == "accept" ? .allow : .block
                if !object.type.hasPrefix("IP ") && FilterDraft.network(object.text) == nil {
                    draft.add(
                        command, FilterDraft.sender(ofGlob: PMGRule.glob(object)), to: recipients,
                        object.origin)
                } else if recipients.isEmpty {
                    draft.add(command, host: object.text, object.origin)
                } else {
                    draft.leave(
                        object.origin, "Chappe has no entries for a host that apply to some recipients only")
                }
            }
            guard let level = rule.level else {
                if senders == nil { exemptions += recipients.map { ($0, rule.origin) } }
                continue
            }
            for recipient in recipients.isEmpty ? [nil] : recipients.map(Optional.some) {
                if let place = levels[[action, nil]] ?? levels[[action, recipient]] {
                    draft.leave(
                        rule.origin, "the rule at \(place) has the same action at this level or a lower one")
                } else {
                    levels[[action, recipient]] = rule.origin.place
                    draft.threshold(action, level, for: recipient, rule.origin)
                }
            }
        }
        for (recipient, origin) in exemptions { draft.exempt(recipient, origin) }
    }
}
