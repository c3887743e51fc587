import AdminProtocol
import MailValues
import RoutingPolicy

/// The rows of `domain`, `mail_domain` and `alias_domain`.
extension PanelImport {
    mutating func addDomain(_ row: PanelTable.Row) throws {
        // PostfixAdmin has this row for the rights of its administrators.
        guard try row.text("domain")?.uppercased() != "ALL" else { return }
        let name = try domainName(try row.text("domain"), row)
        try checkIsFirst(name, row)
        guard try row.allows(PanelTableKind.activeTitles) else { return skip(name, "is not active") }
        var domain = PanelDomain(name, existing: existing[.domain]?[name], at: place)
        if let tenant = try row.text("tenant") { domain.body.fields["tenant"] = .text(tenant.lowercased()) }
        if domain.isNew { try setDelivery(of: &domain, row) }
        if let route = try row.text("route") {
            (domain.body.fields["route"], domain.body.fields["routeMx"]) = (
                .list(PanelDomain.words(of: route)), nil
            )
        }
        if domain.isNew, try row.flag("dkim") == true {
            warn("the DKIM key of \(name) is not imported; add it with `chappe key add`")
        }
        domains[name] = domain
    }

    private mutating func setDelivery(of domain: inout PanelDomain, _ row: PanelTable.Row) throws {
        if try row.flag("localdelivery") == false { domain.body.fields["accepts"] = .text("none") }
        if try row.flag("backupmx") == true {
            let acceptsAny = try row.allows(["relayallrecipients"])
            if acceptsAny { domain.body.fields["accepts"] = .text("any") }
            if try row.flag("relayunknownonly") != true { domain.body.fields["routeMx"] = .flag(true) }
            warn(
                "\(domain.name) is a backup MX domain\(acceptsAny ? " and accepts any recipient" : ""); check its route"
            )
        }
        // Transports such as `virtual` and `lmtp:unix:…` deliver on the panel's own server.
        let parts = try row.text("transport")?.lowercased().split(separator: ":", maxSplits: 1) ?? []
        guard let first = parts.first, first == "smtp" || first == "relay", try row.text("route") == nil
        else { return }
        guard parts.count == 1 || parts[1].first == "[" else {
            throw row.problem("`transport` needs an MX lookup; write smtp:[HOST], or add a column `route`")
        }
        domain.body.fields["route"] = parts.count == 1 ? nil : .list([String(parts[1])])
        domain.body.fields["routeMx"] = parts.count == 1 ? .flag(true) : nil
    }

    mutating func addAliasDomain(_ row: PanelTable.Row, _ alias: String?, of main: String?) throws {
        let (name, target) = (try domainName(alias, row), try domainName(main, row))
        guard !skippedDomains.contains(name) else { return }
        let stored = existing[.domain]?[name]
        var domain = domains[name] ?? PanelDomain(name, existing: stored, at: place)
        if try row.allows(PanelTableKind.activeTitles) {
            try checkIsFirst("the alias domain \(name)", row)
            guard open(target) else {
                return warn("\(name) does not lead to \(target), which is not imported")
            }
            domain.body.fields["aliasOf"] = .text(target)
        } else {
            guard stored?.text("aliasOf") == target, domain.body.text("aliasOf") == target else { return }
            domain.body.fields["aliasOf"] = nil
        }
        domains[name] = domain
    }

    /// Whether rows for the domain are imported. If so, it is in `domains` afterwards.
    mutating func open(_ name: String) -> Bool {
        guard domains[name] == nil, !skippedDomains.contains(name) else { return domains[name] != nil }
        let stored = existing[.domain]?[name]
        guard stored != nil || !hasDomainTable else {
            skip(name, "is not in the table of domains")
            return false
        }
        domains[name] = PanelDomain(name, existing: stored, at: place)
        return true
    }

    private mutating func skip(_ name: String, _ cause: String) {
        skippedDomains.insert(name)
        let rest =
            existing[.domain]?[name] == nil ? "" : "; the node keeps it until you run `chappe domain rm`"
        warn("\(name) \(cause), so all its rows are skipped\(rest)")
    }

    func domainName(_ text: String?, _ row: PanelTable.Row) throws -> String {
        if let name = text.flatMap(ObjectName.domain) { return name }
        throw row.problem("`\((text ?? "").printable(limit: 80))` is not a domain; correct or delete the row")
    }
}
