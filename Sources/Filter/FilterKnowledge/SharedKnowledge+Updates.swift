import Campaigns
import MailValues
package import Membership
package import ReplicatedFacts
import Reputation
import Synchronization

extension SharedKnowledge {
    /// Applies changed facts, including this node's own.
    package func apply(_ changes: [FactChange]) {
        let now = clock()
        let (watcher, touched) = state.withLock { state in (state.watcher, state.apply(changes, now: now)) }
        if !touched.isEmpty { watcher?(touched) }
        announceRelays(in: changes)
    }

    /// Applies orders that the caller has verified, including lifted ones. Skips known orders.
    package func apply(orders: [Order]) {
        let now = clock()
        let (watcher, touched) = state.withLock { state in
            (state.watcher, orders.flatMap { state.apply($0, now: now) })
        }
        if !touched.isEmpty { watcher?(touched) }
    }

    /// Schedules another check of these fingerprints.
    func review(_ fingerprints: some Sequence<Fingerprint>, after delay: Duration) {
        let at = clock().uptime + delay
        state.withLock { $0.review(fingerprints, at: at) }
    }
}

extension SharedKnowledge.State {
    fileprivate mutating func apply(_ changes: [FactChange], now: ClockReading) -> [Fingerprint] {
        let revoked = revoked(now: now.wall)
        // Ignore reports of revoked members.
        reputations.apply(
            revoked.isEmpty
                ? changes
                : changes.filter {
                    if case .said(let origin, _, _) = $0 { !revoked.contains(origin) } else { true }
                },
            now: now.uptime)
        var touched: [Fingerprint] = []
        for change in changes {
            switch change {
            case .said(let origin, let record, let age):
                let lifetime = min(record.lifetime ?? .max, FactRecord.lifetimeLongest)
                hear(record, from: origin, until: now.uptime + .milliseconds(lifetime - age), &touched)
            case .withdrawn(let origin, let key): withdraw(key, by: origin, &touched)
            case .forgotten(let origin):
                blocks.forget(origin)
                markChanged()
                // A member that restarts reports again soon. The mail stays held until then.
                review(campaigns.forget(origin), at: now.uptime + settings.reviewDelay)
            }
        }
        return touched
    }

    private mutating func hear(
        _ record: FactRecord, from origin: NodeID, until: Uptime, _ touched: inout [Fingerprint]
    ) {
        guard let value = record.value else { return }
        switch record.key.kind {
        case BlockFact.description.kind:
            guard let subject = BlockFact.subject(record.key.subject) else { return }
            if let fact = BlockFact(octets: value) {
                blocks.set(
                    KnownBlocks.Report(fact: fact, stamp: record.stamp, until: until), about: subject,
                    by: origin)
            } else {
                blocks.remove(subject, by: origin)
            }
            markChanged()
        case CampaignFact.description.kind:
            guard let fingerprint = CampaignFact.subject(record.key.subject) else { return }
            if let fact = CampaignFact(octets: value) {
                let report = KnownCampaigns.Report(
                    fact: fact, counter: record.counter, stamp: record.stamp, until: until)
                campaigns.set(report, about: fingerprint, by: origin)
            } else {
                _ = campaigns.remove(fingerprint, by: origin)
            }
            touched.append(fingerprint)
        default: break
        }
    }

    private mutating func withdraw(_ key: FactKey, by origin: NodeID, _ touched: inout [Fingerprint]) {
        switch key.kind {
        case BlockFact.description.kind:
            guard let subject = BlockFact.subject(key.subject) else { return }
            blocks.remove(subject, by: origin)
            markChanged()
        case CampaignFact.description.kind:
            guard let fingerprint = CampaignFact.subject(key.subject),
                campaigns.remove(fingerprint, by: origin)
            else { return }
            touched.append(fingerprint)
        default: break
        }
    }

    fileprivate mutating func apply(_ order: Order, now: ClockReading) -> [Fingerprint] {
        // An expired order only ends the one that it replaces.
        guard !order.isOver(at: now.wall) || isHeld(order.subject) else { return [] }
        switch order.subject.kind {
        case .block:
            guard let subject = BlockSubject(octets: order.subject.octets) else { return [] }
            if blocks.set(order, about: subject) { markChanged() }
            return []
        case .verdict:
            guard let fingerprint = Fingerprint(octets: order.subject.octets),
                campaigns.set(order, about: fingerprint)
            else { return [] }
            return [fingerprint]
        case .revocation:
            guard let revocation = Revocation(subject: order.subject.octets, order.payload) else { return [] }
            switch revocation.subject {
            case .fingerprint(let fingerprint):
                return campaigns.set(revocation: order, of: fingerprint, covering: revocation.covered)
                    ? campaigns.matching(fingerprint) : []
            case .origin(let origin): return apply(order, against: origin, now: now)
            }
        default: return []
        }
    }

    private func isHeld(_ subject: Order.Subject) -> Bool {
        switch subject.kind {
        case .block: BlockSubject(octets: subject.octets).map { blocks.orders[$0] != nil } ?? false
        case .verdict: Fingerprint(octets: subject.octets).map { campaigns.orders[$0] != nil } ?? false
        case .revocation:
            switch Revocation(subject: subject.octets, [])?.subject {
            case .fingerprint(let fingerprint): campaigns.revocations[fingerprint] != nil
            case .origin(let origin): revokedOrigins[origin] != nil
            case nil: false
            }
        default: false
        }
    }

    private mutating func apply(_ order: Order, against origin: NodeID, now: ClockReading) -> [Fingerprint] {
        if let held = revokedOrigins[origin], held.number >= order.number { return [] }
        revokedOrigins[origin] = order
        markChanged()
        if !order.isLifted, !order.isOver(at: now.wall) {
            reputations.apply([.forgotten(origin)], now: now.uptime)
        }
        return campaigns.reported(by: origin)
    }

    mutating func review(_ fingerprints: some Sequence<Fingerprint>, at moment: Uptime) {
        for fingerprint in fingerprints where reviews.count < Self.reviewsMost {
            reviews.append((moment, fingerprint))
        }
    }
}
