import AdminProtocol
import MailValues

/// How much of each quota a tenant uses.
package struct TenantQuotas: Codable, Sendable {
    struct Quota: Codable, Sendable {
        var used: Int
        var limit: Int?
    }

    var schema = AdminAPI.schema
    let domains: Quota
    let accounts: Quota
    let recipientsToday: Quota

    package init(of name: String, in directory: CustomerDirectory) {
        let terms = directory.terms(ofTenant: name)
        domains = Quota(used: directory.count(of: .domain, tenant: name), limit: terms?.domainsMost)
        accounts = Quota(used: directory.count(of: .account, tenant: name), limit: terms?.accountsMost)
        recipientsToday = Quota(used: directory.sentToday(name), limit: terms?.recipientsPerDayMost)
    }
}
