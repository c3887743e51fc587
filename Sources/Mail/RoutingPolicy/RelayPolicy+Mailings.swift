package import MailValues

extension RelayPolicy {
    /// See `CustomerRules.refusal(ofMailing:tenant:)`.
    package func refusal(ofMailing label: String?, tenant: String?) -> Reply? {
        guard hasCustomers, let customers else { return nil }
        return customers.refusal(ofMailing: label, tenant: tenant)
    }
}
