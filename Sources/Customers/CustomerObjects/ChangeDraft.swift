package import AdminProtocol
package import MailValues
package import RoutingPolicy
import SenderPolicy

/// What the node's configuration has. An object must not contradict it.
package struct ConfiguredNames: Sendable {
    package var hasDomain: @Sendable (Domain) -> Bool = { _ in false }
    /// Checks the settings and files that a domain refers to.
    package var problem: @Sendable (RelayDomain) -> FieldProblem? = { _ in nil }
    /// About the aliases of a domain that is in force. They can lead through all other domains and tables.
    package var aliasWarnings: @Sendable (Domain) async -> [String] = { _ in [] }
    package var pools: Set<String> = []
    package var proxyLogins: Set<String> = []

    package init() {}
}

/// Checks changes against the objects, and collects the records of one entry of the log.
///
/// The changes of one entry do not see each other. So they have one kind, and each has another name.
package struct ChangeDraft {
    static let sourcesMost = 1024
    static let weightHighest = 1000

    package private(set) var records: [ObjectRecord] = []
    /// The names of the members that run release 0.3.0.
    package var olderMembers: [String] = []
    let directory: CustomerDirectory
    let configured: ConfiguredNames
    let author: ChangeAuthor
    let stamp: ObjectRecord.Stamp
    private var keys: Set<ObjectRecord.Key> = []
    private(set) var indices: Set<String> = []
    private(set) var added: [String?: Int] = [:]
    private var octets = 0

    package init(
        _ directory: CustomerDirectory, _ configured: ConfiguredNames, by author: ChangeAuthor,
        number: UInt64,
        at time: Timestamp
    ) {
        (self.directory, self.configured, self.author) = (directory, configured, author)
        stamp = ObjectRecord.Stamp(version: number, at: time, by: author.name.printable(limit: 200))
    }

    /// Returns the object as it is afterwards, or as it was before its removal. Nil if the change needs the next entry.
    package mutating func add(_ change: PreparedChange) throws(AdminProblem) -> ObjectBody? {
        guard !keys.contains(change.key), keys.first?.kind ?? change.key.kind == change.key.kind,
            change.kind != .key || records.isEmpty
        else { return nil }
        let old = try visibleRecord(for: change)
        if let expected = change.version, expected != old?.stamp.version ?? 0 {
            let cause =
                old == nil ? "does not exist" : expected == 0 ? "exists already" : "was changed meanwhile"
            throw AdminProblem(
                .refused, "the \(change.kind.rawValue) \(change.name) \(cause)",
                advice: expected == 0 ? nil : "read it again")
        }
        if let move = change.change.move { return records.isEmpty ? try add(move, of: old, change) : nil }
        let new =
            change.change.isRemoval ? try removals(old, change) : [try record(for: change, replacing: old)]
        guard !new.contains(where: { keys.contains($0.key) }) else { return nil }
        let size = new.reduce(0) { $0 + $1.octets.count + 1 }
        guard octets + size <= ObjectRecord.octetsLongest + 1 else {
            guard records.isEmpty else { return nil }
            throw AdminProblem(
                .refused, "\(change.name) has too many objects", advice: "remove some of them first")
        }
        guard !change.change.isRemoval else {
            keep(new, of: change, size: size)
            var body = old?.body(isForTenant: author.tenant != nil)
            body?.fields["warning"] = old.flatMap { directory.warning(aboutRemoving: [$0]) }.map(
                ObjectBody.Value.text)
            return body
        }
        if let old, old.fields == new[0].fields { return old.body(isForTenant: author.tenant != nil) }
        keep(new, of: change, size: size)
        if old == nil { added[new[0].tenant, default: 0] += 1 }
        var body = new[0].body(isForTenant: author.tenant != nil)
        if author.tenant == nil {
            body.fields["warning"] = directory.warning(about: new[0]).map(ObjectBody.Value.text)
        }
        if old == nil { body.fields["secret"] = change.newSecret.map(ObjectBody.Value.text) }
        return body
    }

    private mutating func add(
        _ move: DomainMove, of old: ObjectRecord?, _ change: PreparedChange
    ) throws(AdminProblem) -> ObjectBody {
        guard let old else { throw AdminProblem(.notFound, "there is no domain \(change.name)") }
        let new = try records(for: move, of: old)
        let size = new.reduce(0) { $0 + $1.octets.count + 1 }
        guard size <= ObjectRecord.octetsLongest else {
            throw AdminProblem(
                .refused, "\(change.name) has too many objects for one move",
                advice: "export and remove some accounts, and import them afterwards")
        }
        keep(new, of: change, size: size)
        var body = (new.first ?? old).body()
        body.fields["warning"] = warning(aboutMoving: old, move, new).map(ObjectBody.Value.text)
        return body
    }

    private mutating func keep(_ new: [ObjectRecord], of change: PreparedChange, size: Int) {
        records += new
        octets += size
        keys.formUnion(new.map(\.key).filter { $0.kind == change.key.kind })
        indices.formUnion(new.map(\.index))
    }

    /// A tenant gets the same answer for an object of another tenant as for one that it cannot add.
    private func visibleRecord(for change: PreparedChange) throws(AdminProblem) -> ObjectRecord? {
        let fixed = directory.item(change.key).flatMap { $0.record.origin?.yields == false ? $0.record : nil }
        let old = (change.change.isRemoval ? nil : fixed) ?? directory[change.key]
        guard let own = author.tenant, old?.tenant != own else {
            guard let old, change.tenant ?? old.tenant != old.tenant else { return old }
            throw AdminProblem(
                .refused, "\(change.name) belongs to \(old.tenant ?? "the provider")",
                advice: change.kind == .domain ? "use `chappe domain move`" : "remove it there first")
        }
        if change.change.isRemoval { return nil }
        let domain: String? =
            switch change.kind {
            case .account: change.name.lastIndex(of: "@").map { String(change.name[$0...].dropFirst()) } ?? ""
            case .key: ObjectName.key(change.name)?.domain
            default: nil
            }
        guard change.kind != .domain else {
            throw AdminProblem(.forbidden, "only the provider can add a domain")
        }
        guard old == nil, domain.map({ directory.tenant(of: Domain($0)) == own }) ?? true else {
            throw AdminProblem(
                .forbidden, "the name must be a free one in a domain of \(own), such as anna@DOMAIN")
        }
        return nil
    }

    private func removals(
        _ old: ObjectRecord?, _ change: PreparedChange
    ) throws(AdminProblem) -> [ObjectRecord] {
        guard let old else {
            throw AdminProblem(.notFound, "there is no \(change.kind.rawValue) \(change.name)")
        }
        var parts: [ObjectRecord] = []
        if change.kind == .tenant {
            parts = ObjectKind.allCases.dropFirst().flatMap {
                directory.stored.records(of: $0, tenant: old.name)
            }
        } else if change.kind == .domain, old.tenant != nil {
            parts = directory.stored.records(of: .account, tenant: old.tenant).filter {
                $0.name.hasSuffix("@" + old.name)
            }
        }
        guard parts.isEmpty || change.change.removesAll else {
            throw AdminProblem(
                .refused, "\(old.name) still has objects, such as the \(parts[0].key.kind) \(parts[0].name)",
                advice: "remove them first, or add --all (in the API: all=true)")
        }
        if change.kind != .tenant, old.tenant != nil {
            // They would work again for a later account of the same name.
            let accounts = Set(([old] + parts).filter { $0.kind == .account }.map(\.name))
            parts += directory.stored.records(of: .token, tenant: old.tenant).filter {
                accounts.contains($0.fields.text("account") ?? "")
            }
        }
        if change.kind == .domain {
            parts += directory.stored.items(in: .index(old.name, kind: ObjectKind.key.rawValue)).map(\.record)
        }
        try checkUnlocked([old] + parts)
        let marked = directory.marking(forwardsTo: [old], stamp)
        guard
            marked.reduce(0, { $0 + ($1?.octets.count ?? ObjectRecord.octetsLongest) })
                < ObjectRecord.octetsLongest
        else {
            throw AdminProblem(
                .refused, "the tenant's domains that forward to \(old.name) are too large for one change",
                advice: "remove their aliases and catch-alls for it first")
        }
        // It comes before the removals of the orders, because a large entry is applied in parts.
        var all = [old.removal]
        if let stopped = directory.stoppedMail(removing: old, with: parts, stamp) { all.append(stopped) }
        return all + parts.map(\.removal) + marked.compactMap { $0 }
    }

    private func record(
        for change: PreparedChange, replacing old: ObjectRecord?
    ) throws(AdminProblem) -> ObjectRecord {
        var fields = try fields(of: change, old?.fields ?? [:])
        var tenant = old?.tenant ?? change.tenant
        var index = ""
        try checkOlderMembers(change.kind, fields, old)
        switch change.kind {
        case .tenant: try checkTenant(change, &fields, old)
        case .source: try checkSource(change, fields)
        case .domain: index = try checkDomain(change, &fields, old)
        case .account: index = try checkAccount(change, &fields, old, tenant: tenant)
        case .key: (tenant, index) = try checkKey(change, &fields)
        case .token: index = try checkToken(change, &fields)
        case .entry: try checkEntry(&fields)
        case .webhook: _ = try Webhook(change.key.name, fields)
        case .mailing: try checkMailing(change, &fields, old)
        }
        if tenant != nil { try checkLock(change, &fields, old) }
        if old == nil, change.kind != .tenant {
            try checkRoom(for: 1, change.kind, of: tenant, hasQuota: !isRestored(change))
        }
        var stamp = stamp
        let returning = change.change.createdAt.map(Timestamp.init(milliseconds:))
        stamp.createdAt = [old?.createdAt, returning].compactMap(\.self).max() ?? stamp.createdAt
        guard let record = ObjectRecord(change.key, tenant: tenant, index: index, stamp, fields) else {
            throw AdminProblem(
                .badRequest, "\(change.name) is longer than \(ObjectRecord.octetsLongest) bytes",
                advice:
                    "put a very large domain into the configuration, with its recipients in a file or in LDAP"
            )
        }
        return record
    }

    private func fields(
        of change: PreparedChange, _ old: ObjectRecord.Fields
    ) throws(AdminProblem) -> ObjectRecord.Fields {
        var fields = change.fields
        for field in change.kind.outline.fields {
            let name = field.name
            if field.access == .secret { fields[name] = fields[name] ?? old[name] ?? change.defaults[name] }
            guard author.tenant != nil, field.access == .provider else { continue }
            guard fields[name] ?? old[name] == old[name] else {
                throw AdminProblem(.forbidden, "only the provider can change `\(name)`")
            }
            fields[name] = old[name]
        }
        guard author.tenant == nil || !old.flag("internal") || fields["url"] == old["url"] else {
            throw AdminProblem(.forbidden, "only the provider can change the URL of an internal webhook")
        }
        return fields
    }

    func isRestored(_ change: PreparedChange) -> Bool {
        change.change.isRestored == true && author.tenant == nil
    }

    func checkRoom(
        for count: Int, _ kind: ObjectKind, of tenant: String?, hasQuota: Bool
    ) throws(AdminProblem) {
        guard let tenant else { return }
        guard let terms = directory.terms(ofTenant: tenant) else {
            throw AdminProblem(.refused, "there is no tenant \(tenant)", advice: "add it first")
        }
        let quota =
            kind == .domain
            ? terms.domainsMost : kind == .account ? terms.accountsMost : nil
        guard let most = (hasQuota ? quota : nil) ?? kind.countMost,
            directory.count(of: kind, tenant: tenant) + added[tenant, default: 0] + count > most
        else { return }
        throw AdminProblem(.refused, "\(tenant) has reached its limit of \(most) \(kind.outline.path)")
    }

    func checkFree(_ isFree: Bool, _ change: PreparedChange, _ place: String) throws(AdminProblem) {
        guard !isFree else { return }
        throw AdminProblem(
            .refused, "\(change.name) is in \(place) of the configuration", advice: "remove it there first")
    }

    /// An export may name a pool that has lost its last address.
    func checkPool(
        _ change: PreparedChange, _ fields: ObjectRecord.Fields, _ old: ObjectRecord?
    ) throws(AdminProblem) {
        guard change.change.isImported != true, let pool = fields.text("pool"),
            pool != PoolChoice.defaultName,
            pool != old?.fields.text("pool"),
            !configured.pools.contains(pool),
            !directory.records(of: .source).contains(where: { $0.fields.text("pool") == pool })
        else { return }
        throw AdminProblem(
            .refused, "there is no pool \(pool.printable(limit: 60))",
            advice: "add a source address to it first")
    }
}
