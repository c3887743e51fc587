import AdminProtocol
import MailValues

extension ChangeDraft {
    /// The provider's orders get a lock. A tenant can then only add a cancellation, or add and end a pause of its own.
    func checkMailing(
        _ change: PreparedChange, _ fields: inout ObjectRecord.Fields, _ old: ObjectRecord?
    ) throws(AdminProblem) {
        let before = MailingTerms(old?.fields ?? [:])
        fields["pausedByTenant"] =
            isPausedByTenant(change, from: before, to: MailingTerms(fields)) ? ["true"] : nil
        defer { if !fields.flag("locked") { fields["pausedByTenant"] = nil } }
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

    /// A move by the provider leaves the pause to the tenant. With any other change, the provider adopts the pause.
    private func isPausedByTenant(
        _ change: PreparedChange, from before: MailingTerms, to after: MailingTerms
    ) -> Bool {
        guard after.isPaused else { return false }
        let wasOwn = before.isPaused && (before.isPausedByTenant || !before.isLocked)
        guard author.tenant == nil else { return wasOwn || !before.isPaused }
        return change.change.isImported == true ? after.isPausedByTenant : wasOwn && after.pool != before.pool
    }
}
