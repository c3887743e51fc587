/// Turns KumoMTA's shaping files into `pace`. Later files add to earlier ones, as in KumoMTA.
package struct KumoImport {
    /// A `[provider.NAME]` or `["DOMAIN"]` table, merged from all files.
    struct Block {
        let name: String
        let isProvider: Bool
        let place: Place
        var settings: [String: TOMLValue] = [:]
        var matches: [TOMLValue] = []
        var rules: [TOMLValue] = []

        var label: String { (isProvider ? "provider." : "") + name }
    }

    static let fields: [String: PaceLimit.Field] = [
        "connection_limit": .connections, "provider_connection_limit": .connections,
        "max_deliveries_per_connection": .messagesPerConnection, "max_message_rate": .rates,
        "provider_max_message_rate": .rates, "max_connection_rate": .connectionRates,
    ]

    var draft = PaceDraft()
    private var blocks: [Block] = []
    private var indices: [String: Int] = [:]

    package static func result(of files: [SourceFile]) throws(ImportError) -> ImportResult {
        var reader = KumoImport()
        for file in files {
            for (name, value) in try TOMLReader.document(in: file).entries {
                if name == "provider", value.kind == .table {
                    for (name, value) in value.entries {
                        try reader.merge(value, name: name, isProvider: true)
                    }
                } else {
                    try reader.merge(value, name: name, isProvider: false)
                }
            }
        }
        try reader.translate()
        return reader.draft.result(from: files)
    }

    private mutating func merge(_ table: TOMLValue, name: String, isProvider: Bool) throws(ImportError) {
        let fresh = Block(name: name, isProvider: isProvider, place: table.place)
        guard table.kind == .table else {
            return draft.report(
                table.place, fresh.label, .notTaken, "it is not a table for a domain or a provider")
        }
        try draft.count(at: table.place)
        let index = indices["\(isProvider) \(name)"] ?? blocks.count
        indices["\(isProvider) \(name)"] = index
        if index == blocks.count { blocks.append(fresh) }
        if table["replace_base"]?.kind == .flag(true) {
            leaveOut(blocks[index], "\(table.place) replaces it")
            blocks[index] = fresh
        }
        for (key, value) in table.entries {
            let setting = "\(fresh.label).\(key)"
            if key == "automation" {
                blocks[index].rules += value.oneOrMany
            } else if key == "match", isProvider {
                blocks[index].matches += value.oneOrMany
            } else if key == "sources" {
                for (source, table) in value.entries {
                    draft.report(
                        table.place, "\(setting).\(source)", .notTaken,
                        "Chappe's limits are the same for all source addresses; see `pace.warm-up`")
                }
            } else if let old = blocks[index].settings.updateValue(value, forKey: key) {
                draft.report(old.place, setting, .notTaken, "\(value.place) sets it again")
            }
        }
    }

    private mutating func leaveOut(_ block: Block, _ reason: String) {
        for (key, value) in block.settings.sorted(by: { $0.key < $1.key }) {
            draft.report(value.place, "\(block.label).\(key)", .notTaken, reason)
        }
        for match in block.matches { draft.report(match.place, "\(block.label).match", .notTaken, reason) }
        for rule in block.rules { draft.report(rule.place, "\(block.label).automation", .notTaken, reason) }
    }

    /// KumoMTA lays a provider's settings over the default's, and a domain's over both.
    private mutating func translate() throws(ImportError) {
        var named: [String: [Block]] = [:]
        var order: [String] = []
        for block in blocks.filter(\.isProvider) + blocks.filter({ !$0.isProvider }) {
            guard let provider = provider(for: block) else { continue }
            named[provider, default: []].append(block)
            order.append(provider)
        }
        let general = named[PaceDraft.everybody]?.first.map { limits(in: $0) } ?? [:]
        for provider in order.withoutRepeats.filter({ $0 != PaceDraft.everybody }) + [PaceDraft.everybody] {
            let group = named[provider] ?? []
            let own = group.map { limits(in: $0) }
            let base = general.merging(group.first?.isProvider == true ? own[0] : [:]) { _, new in new }
            let domains = zip(group, own).filter { !$0.0.isProvider }.flatMap(\.1)
            let inherited = base.filter { key, _ in !domains.contains { $0.key == key } }
            func inOrder(_ limits: [(key: String, value: PaceLimit)]) -> [PaceLimit] {
                limits.sorted { $0.key < $1.key }.map(\.value)
            }
            draft.setLimits(
                inOrder(domains + Array(inherited)), own: inOrder(own.flatMap { $0 }), for: provider)
            for block in group.reversed() {
                for rule in block.rules { try add(rule, of: block, for: provider) }
            }
        }
    }

    private mutating func provider(for block: Block) -> String? {
        if !block.isProvider, block.name == "default" { return PaceDraft.everybody }
        if block.isProvider { return provider(matchedBy: block) }
        guard let domain = block.name.domainName, !domain.hasSuffix(".kumomta.internal") else {
            leaveOut(block, "this is not a mail domain")
            return nil
        }
        guard block.settings["mx_rollup"]?.kind != .flag(false) else {
            leaveOut(
                block,
                "with `mx_rollup = false` it applies to one recipient domain; Chappe's limits apply to MX hosts"
            )
            return nil
        }
        let (name, reason) = draft.provider(ofDomain: domain)
        draft.report(block.place, block.label, .changed, reason)
        return name
    }

    private mutating func provider(matchedBy block: Block) -> String? {
        var suffixes: [(suffix: String, place: Place, isExact: Bool)] = []
        let setting = "\(block.label).match"
        for match in block.matches {
            let written = (match["MXSuffix"] ?? match["HostName"])?.text
            guard let written, let suffix = String(written.drop { $0 == "." }).domainName else {
                let isByDomain = match["DomainSuffix"] != nil
                draft.report(
                    match.place, setting, .notTaken,
                    isByDomain
                        ? "Chappe finds a provider by its MX hosts, not by the recipient's domain"
                        : "it is no MXSuffix or HostName with a domain name")
                continue
            }
            if let owner = draft.owner(of: suffix) {
                draft.report(
                    match.place, setting, .notTaken, "\(suffix) already belongs to the provider `\(owner)`")
            } else {
                suffixes.append((suffix, match.place, written.hasPrefix(".")))
            }
        }
        guard !suffixes.isEmpty else {
            var rest = block
            rest.matches = []
            leaveOut(rest, "no file gives this provider a `match` with MX hosts of its own")
            return nil
        }
        let name = draft.addProvider(block.name, suffixes: suffixes.map(\.suffix))
        for (suffix, place, isExact) in suffixes {
            draft.report(
                place, setting, isExact ? .taken : .changed,
                "delivery.providers: \(suffix) is `\(name)`"
                    + (isExact ? "" : "; it matches this name and the names below it"))
        }
        return name
    }

    private mutating func limits(in block: Block) -> [String: PaceLimit] {
        var limits: [String: PaceLimit] = [:]
        for (key, value) in block.settings.sorted(by: { $0.key < $1.key }) {
            let setting = "\(block.label).\(key)"
            do throws(Obstacle) {
                if ["mx_rollup", "replace_base"].contains(key) {
                    draft.report(value.place, setting, .taken, "applied by the import")
                } else {
                    limits[key] = try Self.limit(key, value, setting: setting)
                    if value.text?.contains(",max_burst=") == true {
                        draft.report(
                            value.place, setting, .notTaken,
                            "max_burst: Chappe has no such setting; add a second rate for a shorter period")
                    }
                }
            } catch {
                draft.report(value.place, setting, .notTaken, error.description)
                if key == "enable_tls", value.text?.hasPrefix("Required") == true {
                    draft.steps.append(
                        "`enable_tls` is not taken over. To require TLS, list the recipient domains in `delivery.tls`."
                    )
                }
            }
        }
        return limits
    }

    static func limit(_ key: String, _ value: TOMLValue, setting: String) throws(Obstacle) -> PaceLimit {
        guard let field = fields[key] else { throw Obstacle(remark(on: key)) }
        var text = value.text?.octets ?? []
        if case .integer(let number) = value.kind { text = "\(number)".octets }
        _ = text.skip("local:")
        if let burst = text.firstRange(of: ",max_burst=".utf8) { text = text[..<burst.lowerBound] }
        return try PaceLimit(field, text.text, at: value.place, setting: setting)
    }

    private static func remark(on key: String) -> String {
        switch key {
        case "enable_tls": "Chappe sets TLS by recipient domain, in `delivery.tls`"
        case "enable_dane", "enable_mta_sts":
            "Chappe has one switch for all providers, in `delivery.tls-policies`"
        case "idle_timeout": "Chappe has one value for all providers, `delivery.concurrency.idle-reuse`"
        case "connect_timeout": "Chappe has one value for all providers, `delivery.connect-timeout`"
        case "consecutive_connection_failures_before_delay":
            "Chappe pauses unreachable sites by itself; see `delivery.concurrency`"
        case "source_selection_rate", "additional_source_selection_rates":
            "for new source addresses, see `pace.warm-up`"
        case _ where key.hasPrefix("smtp_auth_"): "logins belong in `credentials`"
        case _ where key.hasPrefix("additional_"):
            "Chappe has no limits that several providers or source addresses share"
        case _ where key.hasSuffix("_timeout"): "Chappe has no such timeout for a provider"
        default: "Chappe has no such setting for a provider"
        }
    }
}
