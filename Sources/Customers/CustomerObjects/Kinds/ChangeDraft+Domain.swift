import AdminProtocol
import MailValues
import RoutingPolicy

extension ChangeDraft {
    /// Returns the index of the record.
    func checkDomain(
        _ change: PreparedChange, _ fields: inout ObjectRecord.Fields, _ old: ObjectRecord?
    ) throws(AdminProblem) -> String {
        guard !change.name.hasPrefix(".") else {
            throw AdminProblem(
                .badRequest, "only `relay.domains` can have a pattern for all subdomains",
                advice: "add each subdomain")
        }
        guard author.tenant == nil || change.fields["httpToken"] == nil else {
            throw AdminProblem(.forbidden, "only the provider can change `httpToken`")
        }
        let before = old?.fields ?? [:]
        // The token of one server must not reach another.
        let hosts = [fields, before].map { $0.text("http").flatMap(RecipientSource.host(ofURL:)) }
        if hosts[0] != hosts[1] { fields["httpToken"] = change.fields["httpToken"] }
        fields[DomainMove.ownersField] = before[DomainMove.ownersField]
        setProof(change, &fields, old)
        var domain = RelayDomain(change.name)
        domain.owner = MailOwner(tenant: old?.tenant ?? change.tenant)
        try refuse(domain.read(fields))
        try refuse(
            domain.conflict(in: fields) ?? domain.aliasProblem(in: fields, removed: emptiedList(change, old)))
        // A tenant can neither see nor change what the provider's fields refer to.
        if author.tenant == nil { try refuse(configured.problem(domain)) }
        if fields["aliasOf"] != before["aliasOf"] {
            try refuse(targetProblem(of: domain, mayFollow: change.change.isImported == true))
        }
        let former = fields.list(FormerDomains.field) + before.list(FormerDomains.field)
        fields[FormerDomains.field] = FormerDomains.value(of: former, in: domain)
        try checkPool(change, fields, old)
        try checkFree(!configured.hasDomain(domain.name), change, "`relay.domains`")
        return domain.index
    }

    /// Nil if the request only leaves the field out, which asks for a domain without a list.
    private func emptiedList(_ change: PreparedChange, _ old: ObjectRecord?) -> RecipientSet? {
        guard change.change.body.fields["recipients"] == .list([]), let old,
            case .listed(let list)? = RelayDomain(old).recipients
        else { return nil }
        return list
    }

    /// - Parameter mayFollow: An import may have the target after its alias.
    private func targetProblem(of domain: RelayDomain, mayFollow: Bool) -> FieldProblem? {
        guard let name = domain.aliasOf else { return nil }
        let target = directory.domain(name)
        guard target.map({ $0.recipients != nil && $0.owner == domain.owner }) ?? mayFollow else {
            return FieldProblem(
                "aliasOf",
                "\(domain.owner.tenant ?? "the provider") has no domain \(name) that accepts mail; add it first"
            )
        }
        let chain = sequence(first: name) { [directory] in directory.domain($0)?.aliasOf }
        return chain.prefix(Resolution.depthMost).contains(domain.name)
            ? FieldProblem("aliasOf", "\(name) leads back to \(domain.name)") : nil
    }

    private func refuse(_ problem: FieldProblem?) throws(AdminProblem) {
        if let problem { throw AdminProblem(.badRequest, "`\(problem.field)`: \(problem.text)") }
    }
}
