import AdminProtocol

/// A request to give a domain to another tenant. One entry of the log does it, so the domain is never missing.
package struct DomainMove: Codable, Sendable {
    /// The earlier owners of a domain that were the same customer, each as a `Tenure`.
    static let ownersField = "formerOwners"

    /// A tenant, or empty for the provider.
    let to: String
    /// Earlier mail follows the domain, and the former owner's suppressions and aliases still apply.
    let sameCustomer: Bool?

    package init(to tenant: String, sameCustomer: Bool) { (to, self.sameCustomer) = (tenant, sameCustomer) }

    package func change(of domain: String) -> ObjectChange {
        // A writer of 0.3.0 ignores `move`, and would empty the domain. The unknown field makes it refuse.
        var change = ObjectChange(.domain, ObjectBody(["name": .text(domain), "move": .flag(true)]))
        change.move = self
        return change
    }
}
