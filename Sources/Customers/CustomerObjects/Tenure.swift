package import MailValues
package import QueueEngine
import RoutingPolicy

/// The owner of a domain, as a queued message records it.
struct Tenure: Hashable, CustomStringConvertible {
    /// Empty for the provider.
    let tenant: Substring
    /// Tells tenants of the same name apart. It is only compared for equality, so no clock has to be right.
    let addedAt: Int64?

    init(tenant: String?, addedAt: Timestamp? = nil) {
        (self.tenant, self.addedAt) = (Substring(tenant ?? ""), addedAt?.milliseconds)
    }

    init(_ text: String) {
        tenant = text.prefix { $0 != "/" }
        addedAt = Int64(text[tenant.endIndex...].dropFirst())
    }

    var description: String { addedAt.map { "\(tenant)/\($0)" } ?? String(tenant) }

    func change(to next: Tenure) -> OwnerChange? {
        guard tenant == next.tenant else {
            return tenant.isEmpty || next.tenant.isEmpty ? .possible : .certain
        }
        return addedAt == nil || next.addedAt == nil || addedAt == next.addedAt ? nil : .possible
    }
}

/// Whether a domain has gone to another customer.
package enum OwnerChange: Sendable {
    /// It has moved between the provider and a tenant, or its tenant was added again. Only the operator knows.
    case possible
    /// It has gone from one tenant to another.
    case certain
}

extension CustomerDirectory {
    package func owner(of domain: Domain) -> String? { tenure(of: domain)?.description }

    /// Nil if the domain has the same owner as when the message, or the one that it came from, was accepted.
    package func ownerChange(of domain: Domain, since envelope: Envelope) -> OwnerChange? {
        guard let present = tenure(of: domain) else { return nil }
        let approach = envelope.recipients.first { $0.mailbox.domain == domain }?.approach
        let owners = envelope.labels?.owners ?? [:]
        let recorded =
            owners[domain].map { Tenure($0) } ?? approach?.receiver.map { Tenure(tenant: $0.tenant) }
        if let recorded, recorded.change(to: present) != nil, isSameCustomer(recorded, of: domain) {
            return nil
        }
        if let approach, approach.receiver == nil {
            // Such mail follows the DNS, unless the domain now receives mail here.
            let arrives = self.domain(domain).map { $0.recipients != nil && $0.claimant == nil } == true
            return arrives && recorded?.change(to: present) != nil ? .possible : nil
        }
        if let recorded { return recorded.change(to: present) }
        guard owners.isEmpty, envelope.tenant != nil || claimant(of: domain) == nil else { return nil }
        // Release 0.3.0 recorded only the tenant. For incoming mail, that is the owner.
        if wasAdded(domain, after: envelope.id.time, forOtherThan: envelope.tenant) {
            return envelope.tenant != nil && envelope.origin.account == nil ? .certain : .possible
        }
        return hasNewerTenant(domain, than: envelope.id.time) ? .possible : nil
    }

    /// Call it before a message gets a new id. For mail of release 0.3.0, only the time in the id shows a change of owner.
    package func recordingFormerOwners(in envelope: Envelope) -> Envelope {
        guard envelope.labels?.owners.isEmpty ?? true else { return envelope }
        let former = Tenure(
            tenant: envelope.origin.account == nil ? envelope.tenant : nil, addedAt: Timestamp(seconds: 0))
        let domains = Set(envelope.recipients.filter { $0.approach == nil }.map(\.mailbox.domain))
        return domains.filter { ownerChange(of: $0, since: envelope) != nil }.reduce(into: envelope) {
            $0.setOwner(former.description, of: $1)
        }
    }

    /// Whether the domain has left that owner with `sameCustomer`, so that another owner gets its earlier mail.
    package func hasMovedWithMail(_ domain: Domain, from tenant: String?) -> Bool {
        item(of: domain)?.record.tenant != tenant && isSameCustomer(Tenure(tenant: tenant), of: domain)
    }

    /// Whether the domain was moved from that owner with `sameCustomer`.
    private func isSameCustomer(_ former: Tenure, of domain: Domain) -> Bool {
        item(of: domain)?.record.formerOwners.contains { former.change(to: $0) == nil } == true
    }

    private func tenure(of domain: Domain) -> Tenure? {
        guard isUsed, let record = item(of: domain)?.record else { return nil }
        return Tenure(
            tenant: record.tenant,
            addedAt: record.tenant.flatMap { stored.record(.tenant, $0) }?.createdAt)
    }
}
