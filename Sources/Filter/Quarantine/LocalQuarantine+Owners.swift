import AdminProtocol
import CustomerObjects
import MailValues
import QueueEngine
import RoutingPolicy

/// What the owners on a path mean for a release.
extension LocalQuarantine {
    /// The message as the filter's tenant has it. Nil if it belongs to an earlier tenant of the name.
    func view(of envelope: Envelope, for filter: QuarantineFilter) -> Envelope? {
        guard let tenant = filter.tenant else { return envelope }
        if let moved = customers.part(of: envelope, movedTo: tenant) { return moved }
        if let since = filter.tenantSince, envelope.id.time < since.timestamp { return nil }
        return isNewer(tenant, than: envelope) ? nil : envelope
    }

    /// Whether the tenant was added after a message that has got a new id since. Other mail shows that by its id.
    private func isNewer(_ tenant: String, than envelope: Envelope) -> Bool {
        guard envelope.firstID != envelope.id else { return false }
        return customers.start(ofTenant: tenant).map { $0 > envelope.firstID.time } ?? false
    }

    /// The owner of the hold that a released copy has, or gets before its first attempt.
    func holder(of copy: Envelope, for order: Order) -> String? {
        if let hold = copy.hold { return hold.by }
        let moved = Set(copy.withoutCopies.map(\.mailbox.domain)).filter {
            customers.ownerChange(of: $0, since: copy) != nil
        }
        // The domain may be that of a target which the tenant must not learn.
        return moved.map(\.name).min().map {
            order.tenant == nil ? Envelope.Hold.removedDomainPrefix + $0 : "provider"
        }
    }

    /// Whether the recipient's domain has gone to another customer since the message arrived.
    func hasNewOwner(_ recipient: Recipient, since envelope: Envelope) -> Bool {
        recipient.approach?.receiver != nil
            && customers.ownerChange(of: recipient.mailbox.domain, since: envelope) != nil
    }

    /// Why the released copy must not leave; nil if it may.
    ///
    /// - Parameter changes: what the order has released so far. The usage does not contain it yet.
    func refusal(
        toForward copy: Envelope, _ record: QuarantineRecord, for order: Order, _ changes: inout [QueueChange]
    ) throws(StoreError) -> String? {
        let own = TenantCount.ofRelease(copy)
        var all = own
        for case .accept(let earlier) in changes where !own.isEmpty {
            all += TenantCount.ofRelease(earlier.envelope)
        }
        for tenant in Set(copy.paths.flatMap(\.forwarders).compactMap { $0.owner?.tenant }) {
            let count = all.reduce(0) { $0 + ($1.tenant == tenant ? $1.sentRecipients : 0) }
            guard customers.refusal(ofTenant: tenant, pending: count - 1) != nil else { continue }
            return "the customer that forwards it is suspended, or would exceed its daily quota"
        }
        guard let tenant = order.tenant, record.forward ?? .harmless != .harmless,
            try !spamReleases.take(
                copy.recipients.count, for: tenant, after: customers.lastRemoval(tenant), now: clock(), store,
                &changes)
        else { return nil }
        return "you can forward \(SpamReleases.perDay) copies of suspected spam a day; "
            + "the recipients can release theirs from a digest, or ask your provider"
    }
}
