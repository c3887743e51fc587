package import MailValues
package import QueueEngine

/// What the fields of a mailing mean.
struct MailingTerms: Sendable {
    /// The name that stands for all mail of a tenant.
    static let all = "*"

    let isPaused: Bool
    let isCancelled: Bool
    let pool: String?
    let isLocked: Bool
    let isPausedByTenant: Bool

    init(_ fields: ObjectRecord.Fields) {
        (isPaused, isCancelled) = (fields.flag("paused"), fields.flag("cancelled"))
        (pool, isLocked) = (fields.text("pool"), fields.flag("locked"))
        isPausedByTenant = fields.flag("pausedByTenant")
    }

    private var isPausedByProvider: Bool { isPaused && !isPausedByTenant }

    /// Whether it stops or moves mail that `other` does not. A pause by the tenant does not count.
    func adds(to other: MailingTerms) -> Bool {
        isPausedByProvider && !other.isPausedByProvider || isCancelled && !other.isCancelled
            || pool != nil && pool != other.pool
    }
}

extension CustomerDirectory {
    /// What the tenants of a stream and their mailings say about it.
    package func order(for stream: MailStream) -> StreamOrder {
        var present = stream
        if isOfEarlierTenant(stream.forwarder, at: stream.period) { present.forwarder = nil }
        // Without its label, or the provider's order for that label would apply.
        if isOfEarlierTenant(stream.tenant, at: stream.period) {
            (present.tenant, present.label) = (nil, nil)
        }
        var order = orderOfPresentTenants(for: present)
        order.periods = periods(of: stream)
        if let stop = cancellation(ofRemoved: stream.tenant, label: stream.label, at: stream.period) {
            (order.stop, order.namesLabel) = (stop, stream.label != nil)
        } else if let stop = cancellation(ofRemovedForwarder: stream.forwarder, at: stream.period) {
            order.stop = stop
        }
        return order
    }

    private func orderOfPresentTenants(for stream: MailStream) -> StreamOrder {
        let tenant = stream.tenant.flatMap(terms(ofTenant:))
        let labels = [stream.label, stream.tenant.map { _ in MailingTerms.all }].compactMap { $0 }
        let mailings = labels.compactMap { label in
            item(.init(.mailing, label, tenant: stream.tenant)).map {
                (label: label == MailingTerms.all ? nil : label, terms: $0.value { MailingTerms($0.fields) })
            }
        }
        var order = StreamOrder()
        order.namesLabel = mailings.contains { $0.label != nil }
        order.stop =
            mailings.first { $0.terms.isCancelled }.map { .cancelled(tenant: stream.tenant, label: $0.label) }
            ?? stop(ofTenant: stream.tenant) ?? stop(ofTenant: stream.forwarder)
            ?? mailings.first { $0.terms.isPaused }.map { .paused(tenant: stream.tenant, label: $0.label) }
        guard stream.poolOrigin != .alias else { return order }
        let moving = mailings.map(\.terms).filter { $0.pool != nil }
        let chosen =
            moving.first(where: \.isLocked)
            ?? moving.first { stream.tenant == nil || tenant?.mayChoose($0.pool) == true }
        order.pool = chosen?.pool ?? (stream.poolOrigin == .tenant ? tenant?.pool : nil)
        return order
    }

    package func refusal(ofMailing label: String?, tenant: String?) -> Reply? {
        guard let found = order(for: MailStream(tenant: tenant, label: label)).stop, found.isCancellation
        else { return nil }
        // A reply is ASCII, and a label need not be.
        let subject =
            found == .cancelled(tenant: tenant, label: nil)
            ? "All mail of this customer" : "The mailing of this message"
        return Reply(550, EnhancedStatus(5, 7, 1), "\(subject) is cancelled")
    }

    private func stop(ofTenant name: String?) -> StreamOrder.Stop? {
        guard let name, let terms = terms(ofTenant: name) else { return nil }
        return terms.isSuspended
            ? .suspended(tenant: name) : terms.isPaused ? .paused(tenant: name, label: nil) : nil
    }
}

extension ObjectRecord {
    /// Whether it is an order for one label.
    package var namesLabel: Bool { kind == .mailing && name != MailingTerms.all }
}
