import AdminProtocol
import MailValues
import RoutingPolicy
import SenderPolicy

extension ChangeDraft {
    /// The records of a move, with the domain first. None if it has that owner already.
    func records(for move: DomainMove, of old: ObjectRecord) throws(AdminProblem) -> [ObjectRecord] {
        let tenant = move.to.isEmpty ? nil : try ObjectKind.tenant.name(from: move.to)
        guard tenant != old.tenant else { return [] }
        if let member = olderMembers.min() {
            throw AdminProblem(
                .refused, "\(member) runs a version without moves", advice: "upgrade all members first")
        }
        if let main = old.fields.text("aliasOf") {
            throw AdminProblem(
                .refused, "\(old.name) is an alias of \(main)",
                advice: "move that domain, or remove `aliasOf`")
        }
        let domains = withAliasDomains(old)
        let names = Set(domains.map(\.name))
        let all = domains + parts(of: names, tenant: old.tenant)
        for kind in ObjectKind.allCases {
            let count = all.count { $0.kind == kind }
            if count > 0 { try checkRoom(for: count, kind, of: tenant, hasQuota: true) }
        }
        var records: [ObjectRecord?] = []
        for record in all { records += try moved(record, to: tenant, with: names, move) }
        if move.sameCustomer != true { records += directory.marking(forwardsTo: domains, stamp) }
        guard !records.contains(nil) else {
            throw AdminProblem(
                .refused, "a domain would get too large", advice: "remove some of its addresses first")
        }
        return records.compactMap { $0 }
    }

    /// What the provider should know about a move that is not applied yet.
    func warning(aboutMoving old: ObjectRecord, _ move: DomainMove, _ new: [ObjectRecord]) -> String? {
        let demoted = new.filter { directory[$0.key]?.fields["role"] != nil }.map(\.name).sorted()
        var warnings =
            demoted.isEmpty ? [] : ["these logins have lost their role: \(demoted.joined(separator: ", "))"]
        if move.sameCustomer != true, !new.isEmpty {
            warnings.append("mail that was accepted before is held, and passwords and keys stay valid")
            if let forwards = directory.warning(aboutRemoving: withAliasDomains(old)) {
                warnings.append(forwards)
            }
        }
        return warnings.isEmpty ? nil : warnings.joined(separator: "; ")
    }

    private func withAliasDomains(_ main: ObjectRecord) -> [ObjectRecord] {
        var aliases = Dictionary(grouping: directory.stored.records(of: .domain, tenant: main.tenant)) {
            $0.fields { $0 == "aliasOf" }.text("aliasOf").flatMap(ObjectName.host)
        }
        var (all, next) = ([ObjectRecord](), [main])
        while let domain = next.popLast() {
            all.append(domain)
            next += aliases.removeValue(forKey: domain.name) ?? []
        }
        return all
    }

    /// The provider keeps its entries, and its own users of the web page.
    private func parts(of domains: Set<String>, tenant: String?) -> [ObjectRecord] {
        func owned(_ kind: ObjectKind) -> [ObjectRecord] {
            directory.stored.records(of: kind, tenant: tenant)
        }
        let accounts = owned(.account).filter {
            guard $0.name.contains("@") else {
                return $0.fields["role"] == nil && $0.fields["senders"]?.allSatisfy(domains.hasDomain) == true
            }
            return domains.hasDomain(of: $0.name) && (tenant != nil || $0.fields["role"] == nil)
        }
        let logins = Set(accounts.map(\.name))
        let tokens = owned(.token).filter { logins.contains($0.fields.text("account") ?? "") }
        let entries = owned(.entry).filter {
            tenant != nil && domains.hasDomain(of: SenderEntry($0.name)?.recipient?.description ?? "")
        }
        return owned(.key).filter { domains.contains($0.index) } + accounts + tokens + entries
    }

    /// A login must not get rights in the other domains of its new owner.
    private func moved(
        _ old: ObjectRecord, to tenant: String?, with domains: Set<String>, _ move: DomainMove
    ) throws(AdminProblem) -> [ObjectRecord?] {
        guard let kind = old.kind else { return [] }
        var (fields, index, stamp) = (old.fields, old.index, stamp)
        fields["role"] = nil
        if move.sameCustomer == true { stamp.createdAt = old.createdAt }
        if kind == .domain { setOwner(of: old, to: tenant, &fields, move) }
        if kind == .account {
            let senders = fields["senders"].map {
                $0.contains("*") ? domains.sorted() : $0.filter(domains.hasDomain)
            }
            fields["senders"] = senders == [] ? [SenderScope.nobody] : senders
            // Another index ends its sessions.
            index =
                "\(index.prefix(while: \.isHexDigit))/\(stamp.version)\(fields.flag("disabled") ? "-" : "")"
        }
        let key = ObjectRecord.Key(kind, old.name, tenant: tenant)
        guard key == old.key || directory.item(key) == nil else {
            throw AdminProblem(
                .refused, "both owners have the \(kind.rawValue) \(old.name)", advice: "remove one first")
        }
        let new = ObjectRecord(key, tenant: tenant, index: index, stamp, fields)
        return key == old.key ? [new] : [old.removal, new]
    }

    private func setOwner(
        of old: ObjectRecord, to tenant: String?, _ fields: inout ObjectRecord.Fields, _ move: DomainMove
    ) {
        let owners = fields.list(DomainMove.ownersField) + [directory.owner(of: Domain(old.name)) ?? ""]
        fields[DomainMove.ownersField] = move.sameCustomer == true ? Set(owners).sorted() : nil
        let owner = tenant.flatMap { directory.record(.tenant, $0) }
        let proof: DomainProof = old.proof == .pending ? .pending : .byOperator
        fields[DomainProof.field] = owner == nil ? nil : [proof.rawValue]
        fields[DomainProof.recordField] = owner.map { [DomainProof.record(of: $0, now: stamp.changedAt)] }
    }
}

extension Set<String> {
    /// - Parameter text: An address or a domain.
    fileprivate func hasDomain(of text: String) -> Bool {
        text.split(separator: "@").last.flatMap { ObjectName.host(String($0)) }.map { contains($0) } == true
    }
}
