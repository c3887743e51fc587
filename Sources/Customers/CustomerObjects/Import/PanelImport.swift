import AdminProtocol
package import MailValues
import RoutingPolicy

/// Turns the tables of a control panel into tenants, domains and accounts.
///
/// The rows are added to the node's objects, so a field or an address that the tables do not name stays.
package struct PanelImport {
    package struct File {
        package let name: String
        let table: PanelTable
        let kind: PanelTableKind

        /// Nil if it is none of the known tables.
        package init?(name: String, octets: [UInt8]) throws(FileText.Problem) {
            guard let table = try PanelTable(octets, areTitles: { PanelTableKind(titles: $0) != nil }),
                let kind = PanelTableKind(titles: Set(table.titles.map(PanelTable.key)))
            else { return nil }
            (self.name, self.table, self.kind) = (name, table, kind)
        }

        package var summary: String {
            let ignored = table.titles.filter { !$0.isEmpty && !kind.titles.contains(PanelTable.key(of: $0)) }
            return "\(name): read as \(kind.rawValue)"
                + (ignored.isEmpty ? "" : "; ignored \(ignored.joined(separator: ", "))")
        }
    }

    /// What a new domain gets if its row does not say it.
    package struct Defaults {
        package var tenant: String?
        package var hasTenantPerDomain = false
        package var route: [String] = []
        package var isLMTP = false

        package init() {}
    }

    /// With one of these, `objects` must not be imported: a missing row would refuse or misdirect mail.
    package private(set) var errors: [String] = []
    /// What will work differently than in the panel.
    package private(set) var warnings: [String] = []
    package private(set) var objects: [ImportedObject] = []

    let existing: [ObjectKind: [String?: ObjectBody]]
    let hasDomainTable: Bool
    private let defaults: Defaults
    /// Of the row that is being read.
    private(set) var place = ImportedObject.Place(file: "", line: 0)
    private var places: [String: ImportedObject.Place] = [:]
    var domains: [String: PanelDomain] = [:]
    var skippedDomains: Set<String> = []
    var accounts: [(object: ImportedObject, domain: String)] = []
    var keptPasswords = 0

    package init(_ files: [File], onto present: ImportTrial.Existing, _ defaults: Defaults) {
        existing = present.mapValues { Dictionary($0.map { ($0.text("name"), $0) }) { $1 } }
        (self.defaults, hasDomainTable) = (defaults, files.contains { $0.kind == .domains })
        for kind in PanelTableKind.allCases {
            for file in files where file.kind == kind { read(file) }
        }
        collectObjects()
        if keptPasswords > 0 {
            warnings.append(
                "passwords kept, because they were set or used here: \(keptPasswords); change one with `chappe account set`"
            )
        }
        if hasAliasOfAccount {
            warnings.append(
                "users can send as their aliases only with `authentication.send-as-aliases: true`; check the "
                    + "configuration (mailcow's sender_acl is not read)")
        }
    }

    private var hasAliasOfAccount: Bool {
        let logins = Set(accounts.map { $0.object.body.text("name") }).union(
            existing[.account, default: [:]].keys)
        return !logins.isEmpty
            && domains.values.contains { domain in
                domain.isAlias
                    || domain.aliases.contains { key, targets in
                        key != PanelDomain.catchAll && !logins.contains("\(key)@\(domain.name)")
                            && targets.contains { logins.contains($0) }
                    }
            }
    }

    private mutating func read(_ file: File) {
        errors += file.table.problems.map { "\(file.name), \($0)" }
        for title in file.table.titles where PanelTableKind.doubtfulTitles.contains(PanelTable.key(of: title))
        {
            errors.append(
                "\(file.name): the column `\(title)` is not known; make it `active` with 1 or 0, or delete it"
            )
        }
        for row in file.table.rows {
            place = ImportedObject.Place(file: file.name, line: row.line)
            do {
                switch file.kind {
                case .domains: try addDomain(row)
                case .aliasDomains:
                    try addAliasDomain(row, try row.text("aliasdomain"), of: try row.text("targetdomain"))
                case .mailboxes: try addMailbox(row)
                case .aliases: try addAlias(row)
                }
            } catch { errors.append("\(file.name), \(error)") }
        }
    }

    mutating func warn(_ text: String) { warnings.append("\(place): \(text)") }

    mutating func checkIsFirst(_ subject: String, _ row: PanelTable.Row) throws {
        guard let other = places.updateValue(place, forKey: subject) else { return }
        throw row.problem("\(subject) is also in \(other); delete one of the rows")
    }

    private mutating func collectObjects() {
        var finished: [ImportedObject] = []
        for var domain in domains.values.sorted(by: { $0.name < $1.name }) {
            warnings += domain.removeDeadTargets()
            if domain.isNew { applyDefaults(to: &domain) }
            finished.append(domain.object)
        }
        var tenants = Set(existing[.tenant, default: [:]].keys)
        for domain in finished {
            guard let name = domain.body.text("tenant"), tenants.insert(name).inserted else { continue }
            let body = ObjectBody(["kind": .text("tenant"), "name": .text(name), "version": .number(0)])
            objects.append(ImportedObject(body, at: domain.place))
        }
        objects += finished
        for (var account, domain) in accounts {
            let owner = tenant(of: domain)
            if let old = existing[.account]?[account.body.text("name")], old.text("tenant") != owner {
                errors.append(
                    "\(account.place): the account exists, and has another owner than \(domain); remove it first"
                )
            }
            account.body.fields["tenant"] = owner.map(ObjectBody.Value.text)
            objects.append(account)
        }
    }

    private mutating func applyDefaults(to domain: inout PanelDomain) {
        place = domain.place
        domain.body.fields["tenant"] = tenant(of: domain.name).map(ObjectBody.Value.text)
        if domain.isListed, domain.recipients.isEmpty, domain.aliases.isEmpty {
            warn("\(domain.name) has no mailbox and no alias, so its mail is refused")
        }
        guard ["route", "routeMx"].allSatisfy({ domain.body.fields[$0] == nil }),
            !domain.isAlias || !domain.recipients.isEmpty,
            domain.body.text("accepts") != "none"
        else { return }
        if !defaults.route.isEmpty {
            (domain.body.fields["route"], domain.body.fields["lmtp"]) = (
                .list(defaults.route), .flag(defaults.isLMTP)
            )
        } else if places.updateValue(place, forKey: "--route") == nil {
            warnings.append(
                "without --route, mail for new domains such as \(domain.name) takes the default route")
        }
    }

    /// An alias domain belongs to the owner of its target.
    private func tenant(of name: String) -> String? {
        let chain = sequence(first: name) { domains[$0]?.body.text("aliasOf") }
        var last = name
        for name in chain.prefix(Resolution.depthMost) {
            if let stored = existing[.domain]?[name] { return stored.text("tenant") }
            if let named = domains[name]?.body.text("tenant") { return named }
            last = name
        }
        return defaults.hasTenantPerDomain ? last : defaults.tenant?.lowercased()
    }
}
