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
        if try row.text("route") == nil { try setTransport(of: &domain, row) }
    }

    private func setTransport(of domain: inout PanelDomain, _ row: PanelTable.Row) throws {
        let text = try row.text("transport")?.lowercased() ?? ""
        let service = text.prefix { $0 != ":" }
        let hop = String(text.dropFirst(service.count + 1).trimmingPrefix("inet:"))
        switch service {
        case "smtp", "relay":
            guard hop.isEmpty || hop.first == "[" else {
                throw row.problem(
                    "`transport` needs an MX lookup; write smtp:[HOST], or add a column `route`")
            }
        case "virtual", "local": return
        case _ where Self.isPanelServer(hop): return
        case "lmtp": domain.body.fields["lmtp"] = .flag(true)
        default:
            throw row.problem(
                "`transport` is not known; write smtp:[HOST] or lmtp:inet:HOST:PORT, or add a column `route`")
        }
        domain.body.fields["route"] = hop.isEmpty ? nil : .list([hop])
        domain.body.fields["routeMx"] = hop.isEmpty ? .flag(true) : nil
    }

    /// Whether the next hop of a transport is the panel's own server, which `--route` replaces.
    private static func isPanelServer(_ hop: String) -> Bool {
        let host = hop.first == "[" ? hop.dropFirst().prefix { $0 != "]" } : hop.prefix { $0 != ":" }
        return ["", "unix", "localhost", "127.0.0.1", "::1", "ipv6:::1"].contains(host)
    }

    mutating func addAliasDomain(_ row: PanelTable.Row, _ alias: String?, of main: String?) throws {
        let (name, target) = (try domainName(alias, row), try domainName(main, row))
        guard !skippedDomains.contains(name) else { return }
        guard name != target else {
            guard try row.allows(PanelTableKind.activeTitles), open(name) else { return }
            domains[name]?.body.fields["accepts"] = .text("any")
            return warn("\(name) leads to itself, so it accepts any recipient")
        }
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
