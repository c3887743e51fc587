import MailValues
import Pacing
import QueueEngine
import SourceAddresses

/// Sorts entries into streams, and applies the orders for tenants and mailings to them.
///
/// No order is written into an envelope. Each node looks the orders up, so they also hold after a restart, after a
/// release, and for mail from another node. Stopped entries stay ready, but no site takes them.
extension DispatchState {
    /// - Parameter recipient: The first one of the entry.
    mutating func setStream(in terms: inout Scheduler.Terms, for recipient: Recipient, of envelope: Envelope)
    {
        let hasOwner = envelope.labels != nil || recipient.approach?.sender?.tenant != nil
        guard hasOwner || envelope.mailing != Mailing() || envelope.priority != 0 || !pacer.blamed.isEmpty
        else {
            return
        }
        var stream = MailStream(for: recipient, of: envelope)
        // A recovered message counts as accepted again, so the removal of its tenant does not cancel it a second time.
        let period = settings.period(stream, envelope.acceptedAt)
        stream.period = period.start
        // The mail of a removed tenant keeps the pool that it was accepted for.
        if stream.tenant != nil, period.hasTenant, stream.poolOrigin == .sender,
            let pool = settings.poolBelowTenant(envelope)
        {
            stream.poolOrigin = .tenant
            terms.pool = PoolID(rawValue: UInt16(sources.number(of: pool)))
        }
        let isAnonymous = stream.tenant == nil && stream.forwarder == nil && stream.label == nil
        if isBlamed(stream)
            || !isAnonymous && (scheduler.streams.hasRoom(for: stream) || settings.order(stream).namesLabel)
        {
            terms.stream = stream
        } else if !isAnonymous || stream.rank != .ordinary {
            terms.stream = stream.mixed
        }
    }

    /// Must follow each `Scheduler.add`.
    mutating func noteEntry(of domain: DomainIndex, for recipient: Recipient) {
        while domains.count <= Int(domain.rawValue) { domains.append(DomainKnowledge()) }
        var seat = TurnQueue.Seat(tenant: scheduler.tenant(domain))
        if let number = scheduler.stream(domain) {
            let stream = scheduler.streams[number].stream
            if scheduler.streams[number].order == nil { set(settings.order(stream), ofStream: number) }
            if scheduler.streams[number].order?.stop?.isCancellation == true {
                cancellations.streams.insert(number)
            }
            // Mail for our own domains has no tenant for the limits, but it takes turns.
            if seat.tenant == 0 {
                seat.tenant = tenants.number(account: nil, sender: nil, owner: stream.tenant)
            }
            seat.rank = stream.rank
        }
        domains[Int(domain.rawValue)].seat = seat
        if scheduler.isLarge(domain) { noteTransferShare(of: domain, for: recipient) }
    }

    func stop(of domain: DomainIndex) -> StreamOrder.Stop? {
        scheduler.stream(domain).flatMap { scheduler.streams[$0].order?.stop }
    }

    /// False if an order has stopped the entries, or they must be sorted again.
    func isSendable(_ domain: DomainIndex) -> Bool { stop(of: domain) == nil && !scheduler.isRetired(domain) }

    /// The name of the pool that an order gives the entry.
    func orderedPool(of slot: Slot) -> String? {
        scheduler.stream(scheduler.domainIndex(slot)).flatMap { scheduler.streams[$0].order?.pool }
    }

    // MARK: Changed orders

    /// Looks the orders up again.
    ///
    /// - Parameters:
    ///   - owners: The tenants whose orders may have changed. Nil means all.
    ///   - labelling: The tenants, and nil for the provider, that have a new order for a label.
    /// - Returns: The domains for `retryDeferred`: those that have another pool.
    mutating func reviewOrders(of owners: Set<String?>?, labelling: Set<String?> = []) -> Set<DomainIndex> {
        var moved: Set<DomainIndex> = []
        for number in scheduler.streams.all {
            let row = scheduler.streams[number]
            guard owners.map({ $0.contains(row.stream.tenant) || row.stream.forwarder != nil }) ?? true else {
                continue
            }
            if row.stream.isMixed, labelling.contains(row.stream.tenant) { sortAgain(row.domains) }
            let order = settings.order(row.stream)
            guard order != row.order else { continue }
            set(order, ofStream: number)
            if let old = row.order, old.periods != order.periods, order.stop?.isCancellation != true {
                sortAgain(row.domains)
            }
            if order.pool != row.order?.pool { moved.formUnion(row.domains) }
            if order.stop == nil, row.order?.stop != nil { wakeLater(all: row.domains) }
        }
        if !moved.isEmpty { leavePoolsAndSites(moved) }
        return moved
    }

    /// Reads the envelope of each entry when it is ready, and gives it the stream that it should have now.
    mutating func sortAgain(_ mixed: Set<DomainIndex>) {
        for domain in mixed { scheduler.retire(domain) }
        wakeLater(all: mixed)
    }

    private mutating func set(_ order: StreamOrder, ofStream number: Int) {
        let pool = order.pool.map { PoolID(rawValue: UInt16(sources.number(of: $0))) }
        scheduler.setOrder(order, pool: pool, ofStream: number)
        if order.stop?.isCancellation == true { cancellations.streams.insert(number) }
    }

    /// Unlike a reload, it ends no rest of a site, because a tenant can cause it.
    private mutating func leavePoolsAndSites(_ moved: Set<DomainIndex>) {
        leavePools(moved)
        var left: Set<Int> = []
        for place in moved.lazy.map({ Int($0.rawValue) }) {
            guard case .site(let site, _) = domains[place].kind else { continue }
            left.insert(site)
            sites[site].domainCount -= 1
            domains[place].isQueued = false
            domains[place].kind = .unknown
        }
        for site in left { sites[site].queue.removeAll(where: moved.contains) }
        wakeLater(all: moved)
    }

    private mutating func wakeLater(all: Set<DomainIndex>) {
        for domain in all.filter({ scheduler.readyCount(of: $0) > 0 }).sorted(by: {
            $0.rawValue < $1.rawValue
        }) {
            wakeLater(domain)
        }
    }
}

extension MailStream {
    /// An archive's copy belongs to no tenant and no mailing.
    init(for recipient: Recipient, of envelope: Envelope) {
        self.init()
        guard !envelope.isArchiveCopy(recipient) else { return }
        let approach =
            recipient.approach
            ?? Recipient.Approach(sender: envelope.path(of: recipient).sender, receiver: nil)
        (tenant, label) = (approach.sender?.tenant, envelope.mailing.label)
        let last = approach.receiver == nil ? approach.aliases.last { $0.owner != nil }?.owner?.tenant : nil
        if last != tenant { forwarder = last }
        // Strangers choose any number of domains.
        if forwarder == nil {
            senderDomain = envelope.authorDomain ?? envelope.reversePath.mailbox?.domain
        }
        rank = Rank(envelope.mailing.kind, priority: envelope.priority)
        if recipient.isAliasTarget { poolOrigin = .alias }
    }
}
