/// Turns the `<domain>` limits and the `<smtp-pattern-list>` blocks of PowerMTA into `pace`.
package struct PowerMTAImport {
    private typealias Directive = PowerMTAFile.Directive

    /// The settings of all `<domain>` blocks that lead to one provider.
    private struct Settings {
        var limits: [PaceLimit] = []
        var backoffLimits: [PaceLimit] = []
        /// The other directives for backoff mode, by name.
        var backoff: [String: Directive] = [:]
        var listNames: [Directive] = []
    }

    private static let fields: [String: PaceLimit.Field] = [
        "max-smtp-out": .connections, "max-msg-per-connection": .messagesPerConnection,
        "max-msg-rate": .rates,
        "max-msg-per-hour": .rates, "max-connect-rate": .connectionRates,
    ]
    /// How long a rule lasts if PowerMTA stays in backoff mode until the operator ends it.
    private static let backoffSecondsAssumed = 3600

    private var draft = PaceDraft()
    private var macros: [String: [String]] = [:]
    private var lists: [String: [Directive]] = [:]
    private var usedLists: Set<String> = []
    private var providers: [String: Settings] = [:]

    package static func result(of files: [SourceFile]) throws(ImportError) -> ImportResult {
        var reader = PowerMTAImport()
        var blocks: [PowerMTAFile.Block] = []
        for file in files {
            let content = try PowerMTAFile(file)
            for directive in content.globals { reader.read(global: directive) }
            blocks += content.blocks
        }
        for block in blocks { try reader.read(block) }
        try reader.translate()
        return reader.draft.result(from: files)
    }

    private mutating func read(global directive: Directive) {
        let words = directive.value.lowercased().words()
        if directive.name == "domain-macro", let name = words.first {
            macros[name] = Array(words.dropFirst())
            draft.report(
                directive.place, "domain-macro \(name)", .taken, "expanded in the `<domain>` tags that use it"
            )
        } else if directive.name == "include" {
            draft.report(
                directive.place, directive.name, .notTaken, "the import reads only the files that you name")
            draft.steps.append(
                "The import does not follow `include`. Name those files on the command line too.")
        } else {
            draft.report(
                directive.place, Self.label(of: directive), .notTaken,
                "the import reads only limits and reply patterns")
        }
    }

    /// The first word of a damaged line could be a password.
    private static func label(of directive: Directive) -> String {
        !directive.value.isEmpty && directive.name.utf8.allSatisfy { $0.isAlphanumeric || $0 == 0x2D }
            ? directive.name : "(line)"
    }

    private mutating func read(_ block: PowerMTAFile.Block) throws(ImportError) {
        let head = block.head
        if head.name == "smtp-pattern-list", block.parent == nil {
            lists[head.value.lowercased(), default: []] += block.directives
        } else if head.name != "domain" {
            draft.report(
                head.place, "<\(head.name)>", .notTaken,
                "the import reads only `<domain>` and `<smtp-pattern-list>`")
        } else if let parent = block.parent {
            draft.report(
                head.place, "<domain \(head.value)>", .notTaken,
                "it is inside \(parent.shown), and Chappe's limits are the same for all source addresses")
        } else {
            try read(domain: block)
        }
    }

    private mutating func read(domain block: PowerMTAFile.Block) throws(ImportError) {
        let label = "<domain \(block.head.value)>"
        var found = Settings()
        for directive in block.directives {
            read(directive, into: &found, setting: "\(label) \(Self.label(of: directive))")
        }
        guard
            !found.limits.isEmpty || !found.backoffLimits.isEmpty || !found.backoff.isEmpty
                || !found.listNames.isEmpty
        else { return }
        var names: Set<String> = []
        for domain in try domains(in: block.head) {
            guard let domain = domain == "*" ? domain : domain.domainName else {
                draft.report(
                    block.head.place, label, .notTaken,
                    "\(domain.shown) is not a domain name or a defined macro, so the block does not apply to it"
                )
                continue
            }
            let (name, reason) =
                domain == "*" ? (PaceDraft.everybody, "`default`") : draft.provider(ofDomain: domain)
            guard names.insert(name).inserted else { continue }
            draft.report(block.head.place, label, domain == "*" ? .taken : .changed, reason)
            var settings = providers[name] ?? Settings()
            settings.limits += found.limits
            settings.backoffLimits += found.backoffLimits
            settings.listNames += found.listNames
            for (key, directive) in found.backoff.sorted(by: { $0.key < $1.key }) {
                guard let old = settings.backoff.updateValue(directive, forKey: key),
                    old.value != directive.value
                else { continue }
                draft.report(
                    old.place, key, .notTaken, "\(directive.place) sets it again for the provider `\(name)`")
            }
            providers[name] = settings
        }
    }

    /// Expands macros, as in `yahoo.$countries`. `[*.]example.org` and `*.example.org` count as the domain.
    private mutating func domains(in head: Directive) throws(ImportError) -> [String] {
        var rest = head.value.lowercased().octets
        _ = rest.skip("[*.]") || rest.skip("*.")
        let start = rest.take { $0 != 0x24 }.text
        let name = rest.skip("$") ? rest.take { $0.isAlphanumeric || $0.isOne(of: "-_") }.text : ""
        let domains = macros[name]?.map { start + $0 + rest.text } ?? [name.isEmpty ? start : head.value]
        for _ in domains { try draft.count(at: head.place) }
        return domains
    }

    private mutating func read(_ directive: Directive, into settings: inout Settings, setting: String) {
        let isBackoff = directive.name.hasPrefix("backoff-")
        let name = isBackoff ? String(directive.name.dropFirst("backoff-".count)) : directive.name
        var text = directive.value.lowercased()
        if directive.name == "smtp-pattern-list" {
            settings.listNames += text.words().map {
                Directive(name: setting, value: $0, place: directive.place)
            }
        } else if directive.name == "backoff-to-normal-after" {
            settings.backoff["for"] = Directive(name: setting, value: text, place: directive.place)
        } else if isBackoff, Self.fields[name] != nil, text.prefix(while: { $0 != "/" }) == "0" {
            settings.backoff["pause"] = Directive(name: setting, value: text, place: directive.place)
        } else if let field = Self.fields[name] {
            if name == "max-msg-per-hour", text != "unlimited" { text += "/h" }
            if field == .messagesPerConnection, text == "0" { text = "unlimited" }
            do {
                let limit = try PaceLimit(field, text, at: directive.place, setting: setting)
                if isBackoff { settings.backoffLimits.append(limit) } else { settings.limits.append(limit) }
            } catch {
                draft.report(directive.place, setting, .notTaken, error.description)
            }
        } else {
            draft.report(directive.place, setting, .notTaken, Self.remark(on: directive.name))
        }
    }

    private static func remark(on name: String) -> String {
        switch name {
        case "retry-after", "backoff-retry-after", "bounce-after":
            "Chappe has one schedule for all providers, `delivery.retry`"
        case "use-starttls", "require-starttls": "Chappe sets TLS by recipient domain, in `delivery.tls`"
        case "route", "smtp-hosts", "queue-to": "next hops belong in `routes`"
        case "backoff-to-normal-after-delivery": "a rule lasts its whole time, also after a delivery"
        case _ where name.hasPrefix("dk"): "create keys with `chappe dkim new`"
        case _ where name.hasPrefix("auth-"): "logins belong in `credentials`"
        default: "Chappe has no such setting for a provider"
        }
    }

    private mutating func translate() throws(ImportError) {
        let general = providers.removeValue(forKey: PaceDraft.everybody) ?? Settings()
        func layered(_ own: [PaceLimit], over base: [PaceLimit]) -> [PaceLimit] {
            own + base.filter { limit in !own.contains { $0.field == limit.field } }
        }
        for (name, own) in providers.sorted(by: { $0.key < $1.key }) + [(PaceDraft.everybody, general)] {
            draft.setLimits(layered(own.limits, over: general.limits), own: own.limits, for: name)
            guard !own.backoffLimits.isEmpty || !own.backoff.isEmpty || !own.listNames.isEmpty else {
                continue
            }
            let settings = Settings(
                backoffLimits: PaceLimit.strictest(
                    of: layered(own.backoffLimits, over: general.backoffLimits)),
                backoff: own.backoff.merging(
                    general.backoff.filter { $0.key != "pause" || own.backoffLimits.isEmpty }
                ) { own, _ in own },
                listNames: own.listNames.isEmpty ? general.listNames : own.listNames)
            try addRules(settings, own: own, for: name)
        }
        for (name, directives) in lists.sorted(by: { $0.key < $1.key }) where !usedLists.contains(name) {
            for directive in directives {
                draft.report(
                    directive.place, Self.label(ofPattern: directive), .notTaken,
                    "no `<domain>` that is taken over names the list \(name.shown)")
            }
        }
    }

    private mutating func addRules(
        _ settings: Settings, own: Settings, for provider: String
    ) throws(ImportError) {
        var reaction = PaceDraft.Reaction(
            pauses: settings.backoff["pause"] != nil, limits: settings.backoffLimits)
        reaction.seconds = settings.backoff["for"].flatMap { PaceLimit.seconds(in: $0.value) } ?? 0
        let names = settings.listNames.map(\.value).withoutRepeats
        let patterns = names.flatMap { lists[$0] ?? [] }
        usedLists.formUnion(names)
        let unused = "no reply pattern applies to `\(provider)`"
        for limit in own.backoffLimits {
            let isUsed =
                !patterns.isEmpty
                && reaction.limits.contains { $0.field == limit.field && $0.text == limit.text }
            draft.report(
                limit.place, limit.setting, isUsed ? .taken : .notTaken,
                isUsed
                    ? "\(limit.text) in the rules for `\(provider)`"
                    : patterns.isEmpty ? unused : "the same provider has a stricter one")
        }
        for (key, directive) in own.backoff.sorted(by: { $0.key < $1.key }) {
            let cause =
                patterns.isEmpty
                ? unused : key == "for" && reaction.seconds == 0 ? "a rule needs a time such as 2h" : nil
            draft.report(
                directive.place, directive.name, cause == nil ? .taken : .notTaken,
                cause ?? "`\(key)` of the rules for `\(provider)`")
        }
        for list in own.listNames {
            draft.report(
                list.place, list.name, lists[list.value] == nil ? .notTaken : .taken,
                lists[list.value] == nil
                    ? "no file defines \(list.value.shown)" : "see the lines for its patterns")
        }
        // In PowerMTA too the first matching pattern decides, also if it starts no backoff.
        var exceptions: [(match: ReplyPattern.Match, place: Place)] = []
        for directive in patterns { try addRule(directive, reaction, for: provider, exceptions: &exceptions) }
    }

    private mutating func addRule(
        _ directive: Directive, _ general: PaceDraft.Reaction, for provider: String,
        exceptions: inout [(match: ReplyPattern.Match, place: Place)]
    ) throws(ImportError) {
        let (place, setting) = (directive.place, Self.label(ofPattern: directive))
        guard let (expression, actions) = Self.pattern(in: directive) else {
            try draft.count(at: place)
            return draft.report(place, setting, .notTaken, "it is not `reply /PATTERN/ ACTION`")
        }
        var (reaction, obstacle): (PaceDraft.Reaction, String?) = (general, nil)
        let matches = (try? ReplyPattern(expression))?.matches ?? []
        for action in actions where action != "mode=backoff" {
            if let (name, time) = action.cut(at: "="), name == "backoff-to-normal-after",
                let seconds = PaceLimit.seconds(in: time)
            {
                reaction.seconds = seconds
            } else {
                reaction.differences.append("Chappe has no action like \(action.shown)")
            }
        }
        if !actions.contains("mode=backoff") {
            exceptions += matches.map { ($0, place) }
            obstacle = reaction.differences.first ?? "it has no `mode=backoff`"
        } else if let first = exceptions.first(where: { exception in
            matches.contains(where: exception.match.covers)
        }) {
            obstacle = "the pattern at \(first.place) matches first, and starts no backoff"
        } else if !reaction.pauses, reaction.limits.allSatisfy({ $0.count == nil }) {
            obstacle =
                "backoff mode lowers no limit for `\(provider)`; set `backoff-max-msg-rate` or `backoff-max-smtp-out`"
        }
        if let obstacle {
            try draft.count(at: place)
            return draft.report(place, setting, .notTaken, obstacle)
        }
        if reaction.seconds == 0 {
            reaction.seconds = Self.backoffSecondsAssumed
            reaction.differences.append(
                "it lasts \(String(seconds: reaction.seconds)), because no `backoff-to-normal-after` gives a time"
            )
        }
        try draft.addRule(expression, reaction, for: provider, at: place, setting: setting)
    }

    private static func label(ofPattern directive: Directive) -> String {
        pattern(in: directive).map { "reply \($0.expression.shown)" } ?? label(of: directive)
    }

    private static func pattern(in directive: Directive) -> (expression: String, actions: [String])? {
        var rest = directive.value.octets
        guard directive.name == "reply", rest.skip("/") else { return nil }
        var expression: ArraySlice<UInt8> = []
        while let octet = rest.popFirst() {
            guard octet != 0x2F else {
                guard rest.first?.isBlank ?? true else { return nil }
                return (expression.text, rest.prefix { $0 != 0x23 }.text.lowercased().words())
            }
            expression.append(octet)
            if octet == 0x5C, let escaped = rest.popFirst() { expression.append(escaped) }
        }
        return nil
    }
}
