package import Pacing
import RoutingPolicy

/// What the fields of a tenant mean.
package struct TenantTerms: Sendable {
    let isSuspended: Bool
    let isPaused: Bool
    let pool: String?
    private let pools: [String]
    let copies: String?
    let domainsMost: Int?
    let accountsMost: Int?
    let recipientsPerDayMost: Int?
    package let queuedMessagesMost: Int?
    package let rates: [Rate]
    package private(set) var problems: [FieldProblem] = []

    package init(_ fields: ObjectRecord.Fields) {
        (isSuspended, pool, copies) = (fields.flag("suspended"), fields.text("pool"), fields.text("copies"))
        (isPaused, pools) = (fields.flag("paused"), fields.list("pools"))
        (domainsMost, accountsMost) = (fields.number("maxDomains"), fields.number("maxAccounts"))
        recipientsPerDayMost = fields.number("maxRecipientsPerDay")
        queuedMessagesMost = fields.number("maxQueuedMessages")
        rates = fields.list("rates").prefix(PaceLimits.ratesMost).compactMap { Rate($0) }
        if rates.count != fields.list("rates").count {
            problems.append(
                FieldProblem(
                    "rates",
                    "expects up to \(PaceLimits.ratesMost) rates such as 10/s or 5000/d, with periods of 1s to 31d"
                ))
        }
        if queuedMessagesMost == 0 { problems.append(FieldProblem("maxQueuedMessages", "must be 1 or more")) }
    }

    /// A tenant that the provider has moved to another pool cannot move its mail back.
    func mayChoose(_ name: String?) -> Bool {
        [name, pool].allSatisfy { pools.contains($0 ?? PoolChoice.defaultName) }
    }
}

extension CustomerDirectory {
    package func terms(ofTenant name: String) -> TenantTerms? {
        item(.init(.tenant, name, tenant: nil))?.value { TenantTerms($0.fields) }
    }

    /// Of the tenants that have any.
    package var tenantRates: [String: [Rate]] {
        items(of: .tenant).reduce(into: [:]) { all, item in
            let rates = item.value { TenantTerms($0.fields) }.rates
            if !rates.isEmpty { all[item.record.name] = rates }
        }
    }
}
