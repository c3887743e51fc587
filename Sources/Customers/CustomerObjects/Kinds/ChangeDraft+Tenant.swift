import AdminProtocol
import Pacing

extension ChangeDraft {
    func checkTenant(
        _ change: PreparedChange, _ fields: inout ObjectRecord.Fields, _ old: ObjectRecord?
    ) throws(AdminProblem) {
        // A new tenant of that name could remove the suppressions of the moved domain.
        if directory.record(.tenant, change.name) == nil, directory.hasMovedDomains(from: change.name) {
            throw AdminProblem(
                .refused,
                "the suppressions of the former tenant \(change.name) still apply to a moved domain",
                advice: "choose another name")
        }
        try checkPool(change, fields, old)
        let terms = TenantTerms(fields)
        if let problem = terms.problems.first { throw problem.refusal }
        guard fields["rates"] != old?.fields["rates"],
            let paced = directory.file.record(.tenant, change.name),
            paced.fields["rates"] != nil
        else { return }
        guard terms.rates.isEmpty || terms.rates == TenantTerms(paced.fields).rates else {
            throw AdminProblem(
                .refused, "`pace.tenants` of the configuration has the rates of \(change.name)",
                advice: "change them there")
        }
        fields["rates"] = nil
    }
}
