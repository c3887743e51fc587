package import AdminProtocol
import MailValues

extension ChangeDraft {
    /// The provider's orders get a lock. A tenant can then only add a cancellation, or add and end a pause of its own.
    func checkMailing(
        _ change: PreparedChange, _ fields: inout ObjectRecord.Fields, _ old: ObjectRecord?
    ) throws(AdminProblem) {
        let before = MailingTerms(old?.fields ?? [:])
        fields["pausedByTenant"] =
            isPausedByTenant(from: before, to: MailingTerms(fields)) ? ["true"] : nil
        let after = MailingTerms(fields)
        guard let tenant = change.tenant else {
            guard change.name != MailingTerms.all else {
                throw AdminProblem(
                    .badRequest, "* stands for all mail of one tenant", advice: "name the tenant")
            }
            fields["locked"] = nil
            return try checkPool(change, fields, old)
        }
        if author.tenant == nil {
            try checkPool(change, fields, old)
            // An export has the locks itself.
            let isGiven = change.change.body.fields["locked"] != nil || change.change.isImported == true
            let isLocked = isGiven ? after.isLocked : before.isLocked || after.adds(to: before)
            fields["locked"] = isLocked && after.adds(to: MailingTerms([:])) ? ["true"] : nil
            if isLocked || change.change.isImported == true { return }
        } else if before.isLocked, before.adds(to: after) || after.pool != before.pool {
            throw AdminProblem(
                .forbidden, "the provider has given the order for the mailing \(change.name)",
                advice: "ask the provider to change it")
        }
        guard let pool = after.pool, pool != before.pool,
            directory.terms(ofTenant: tenant)?.mayChoose(pool) != true
        else { return }
        throw AdminProblem(
            .forbidden, "\(tenant) cannot choose the pool \(pool.printable(limit: 60))",
            advice: "the tenant's field `pools` must name both this pool and its present one")
    }

    private func isPausedByTenant(from before: MailingTerms, to after: MailingTerms) -> Bool {
        guard after.isPaused else { return false }
        return author.tenant == nil ? after.isPausedByTenant : before.isPausedByTenant || !before.isPaused
    }
}

extension ObjectBody {
    /// Call it when the provider edits a field. If it pauses or locks a mailing, the tenant's pause becomes its own.
    package mutating func noteProvidersEdit(of field: String) {
        if field == "paused" || field == "locked" { fields["pausedByTenant"] = nil }
    }
}
