import DequeModule
import MailValues
import Pacing
import QueueEngine
import SourceAddresses

/// What the node remembers about mail that moves to the member with its source address.
struct MovingMail: Sendable {
    /// If a new message has not moved within this time, this node may send it.
    static let patience = Duration.seconds(10)
    /// Mail that this node cannot send gets a member again after this time.
    static let reviewInterval = Duration.seconds(60)
    /// After this many moves, a pause or a limit no longer moves a message.
    static let movesForLimitsMost = 3
    /// After its second move, a message stays this long. Each further move doubles the time.
    static let stayFirst = Duration.seconds(4)
    static let restsMost = 2_048

    struct Rest: Hashable, Sendable {
        let pool: Int
        let provider: String
    }

    /// The domains whose mail waits for an address, here or on another member.
    var domains: Set<DomainIndex> = []
    /// Where all of this node's addresses wait for a limit.
    var rests: [Rest: Destination] = [:]
    /// The messages that have moved twice or more.
    var stays: [QueueID: (moveCount: UInt8, until: Timestamp)] = [:]
}

/// Moves a pool's mail to other members: new mail by the weights, and any mail that this node has no address for.
extension DispatchState {
    /// Call it after the message is scheduled.
    mutating func considerMove(of envelope: Envelope, ready: [DomainIndex], now: Timestamp, ahead: Duration) {
        let isDue = envelope.notBefore.map { $0 <= now + ahead } ?? true
        if let giver = envelope.adopted?.node {
            guard sources.members.staying.contains(giver) else { return }
            noteMoves(of: envelope, now: now)
            // The stored time of its next attempt was meant for the other node's addresses.
            var woken: [DomainIndex] = []
            if isDue { scheduler.retry(envelope.id) { woken.append($0) } }
            for domain in woken { wakeLater(domain) }
        } else if now + ahead - envelope.acceptedAt < MovingMail.patience {
            for domain in ready { noteUnplaced(envelope.id, domain) }
            if !isDue, let member = likelyMember(for: envelope) {
                unshared.add(envelope.id, .member(member, isNew: true), now: now)
            }
        }
    }

    /// The member to which the weights move a new message, unless its provider is an exception.
    mutating func likelyMember(for envelope: Envelope) -> NodeID? {
        guard envelope.holds.isEmpty,
            !envelope.recipients.contains(where: {
                settings.staysInside($0.mailbox.domain, route: envelope.route)
            })
        else { return nil }
        return sources.spread(of: sources.number(of: envelope.pool), to: .init(provider: ""))?
            .member(for: envelope.id)
    }

    private mutating func noteMoves(of envelope: Envelope, now: Timestamp) {
        guard envelope.moveCount >= 2 else { return }
        let stay = MovingMail.stayFirst * (1 << min(Int(envelope.moveCount) - 2, 8))
        moving.stays[envelope.id] = (envelope.moveCount, now + stay)
    }

    private mutating func noteUnplaced(_ id: QueueID, _ domain: DomainIndex) {
        guard sources.pool(poolNumber(domain)) != nil else { return }
        let place = Int(domain.rawValue)
        // Mail that bounces or uses no pool is never placed.
        while domains[place].unplaced.count >= max(1, scheduler.readyCount(of: domain)) {
            domains[place].unplaced.removeFirst()
        }
        domains[place].unplaced.append(id)
    }

    /// Gives one batch of the domain's new mail to the nodes. Returns false if more remains.
    mutating func placeNewMail(_ domain: DomainIndex, _ destination: Destination, now: Timestamp) -> Bool {
        let (place, pool) = (Int(domain.rawValue), poolNumber(domain))
        let spread = sources.spread(of: pool, to: destination.target)
        for _ in 0..<Self.ticketBatch {
            guard let id = domains[place].unplaced.popFirst() else { break }
            sources.countAccepted(in: pool)
            guard let member = spread?.member(for: id), mayMoveWhole(id, pool: pool) else { continue }
            for slot in scheduler.seize(id) ?? [] {
                _ = fresh.take(slot)
                let due = min(now + MovingMail.patience, scheduler.deadline(slot))
                scheduler.putOff(slot, until: due, failures: scheduler.failures(slot), restsWithSite: true)
                moving.domains.insert(scheduler.domainIndex(slot))
            }
            unshared.add(id, .member(member, isNew: true), now: now)
        }
        return domains[place].unplaced.isEmpty
    }

    private func mayMoveWhole(_ id: QueueID, pool: Int) -> Bool {
        let slots = scheduler.slots(of: id)
        return !slots.isEmpty
            && slots.allSatisfy { slot in
                let domain = scheduler.domainIndex(slot)
                return scheduler.view(slot).place == .ready && poolNumber(domain) == pool
                    && !settings.staysInside(scheduler.domain(domain), route: scheduler.route(domain))
            }
    }

    /// Suspends the entries of a pool that no address of this node can send, and moves them if a member can.
    ///
    /// If the destination is down, the mail stays: it would otherwise visit each member in turn.
    mutating func suspendOrMove(
        _ domain: DomainIndex, _ destination: Destination, until: Timestamp, now: Timestamp,
        _ effects: inout Effects
    ) {
        let pool = poolNumber(domain)
        let isLimited = isLimited(pool, destination, now: now)
        guard isLimited || sources.rotation(of: pool, to: destination.target).addresses.isEmpty else {
            return suspend(domain, until: until, now: now, &effects)
        }
        if isLimited, moving.rests.count < MovingMail.restsMost {
            moving.rests[.init(pool: pool, provider: destination.target.provider)] = destination
        }
        moving.domains.insert(domain)
        guard let members = sources.rotation(of: pool, to: destination.target).members else {
            return suspend(domain, until: until, now: now, &effects)
        }
        for id in suspendBatch(domain, until: min(until, now + MovingMail.reviewInterval), now: now, &effects)
        {
            let moveCount = Int(moving.stays[id]?.moveCount ?? 0)
            guard !isLimited || moveCount < MovingMail.movesForLimitsMost,
                let member = members.member(for: id)
            else { continue }
            unshared.add(id, .member(member, isNew: false), now: now)
        }
    }

    /// Whether the pool has usable addresses here, and all wait for a long limit.
    private mutating func isLimited(_ pool: Int, _ destination: Destination, now: Timestamp) -> Bool {
        let addresses = sources.rotation(of: pool, to: destination.target).addresses
        return !addresses.isEmpty
            && addresses.allSatisfy { paceRestEnd(destination.paceKey(from: .fixed($0)), now: now) != nil }
    }

    // MARK: The members

    mutating func offer(now: Timestamp) -> SourceOffer {
        for id in moving.stays.keys where !scheduler.knows(id) { moving.stays[id] = nil }
        var offer = sources.offer
        for (rest, destination) in moving.rests {
            if isLimited(rest.pool, destination, now: now) {
                offer.pools[sources.definedName(of: rest.pool)]?.resting.append(rest.provider)
            } else {
                moving.rests[rest] = nil
            }
        }
        return offer
    }

    mutating func adopt(_ members: MemberSources, loads: PoolLoads) {
        let before = sources.members
        guard sources.adopt(members, loads: loads) else { return }
        guard let providers = members.providersChanged(since: before) else {
            revokePoolTickets()
            return reviewMoves()
        }
        resumeSuspended(
            of: moving.domains.filter {
                destination(of: $0).map { providers.contains($0.target.provider) } ?? true
            })
    }

    /// The usable addresses have changed, so the waiting mail gets a node again.
    mutating func reviewMoves() {
        unshared.forgetMembers()
        resumeSuspended(of: exchange(&moving.domains, with: []))
    }
}
