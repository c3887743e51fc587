import DequeModule
import MailValues
import Pacing
import QueueEngine
import SourceAddresses

/// The messages that the handover moves to other members, for a share of their limits or for a source address.
struct UnsharedMail: Sendable {
    /// A message stays at least this long on a node that can deliver none of it. Members whose settings or DNS answers
    /// differ would otherwise move it back and forth without a pause.
    static let stayShortest = Duration.seconds(20)
    /// Mail counts as stuck if no holder was available for this long.
    static let stuckAfter = Duration.seconds(30)

    enum Key: Hashable, Sendable {
        /// For any member with a share of these limits.
        case share(PaceKey)
        /// For the member with the address. New mail has its own queue, so that it does not wait behind a backlog.
        case member(NodeID, isNew: Bool)

        var share: PaceKey? { if case .share(let key) = self { key } else { nil } }
    }

    struct Queue: Sendable {
        /// Some of them may have left the schedule.
        var ids: Deque<QueueID> = []
        var listed: Set<QueueID> = []
        var holderSeenAt: Timestamp
    }

    /// They take turns.
    var keys: Deque<Key> = []
    var queues: [Key: Queue] = [:]
    var domains: Set<DomainIndex> = []
    /// Messages from other members, with their number of entries when they arrived.
    var adopted: [QueueID: (entryCount: Int, until: Timestamp)] = [:]

    /// A message for several providers is listed for each, so that it can go to any available holder.
    mutating func add(_ id: QueueID, _ key: Key, now: Timestamp) {
        if queues[key] == nil {
            keys.append(key)
            queues[key] = Queue(holderSeenAt: now)
        }
        if queues[key]?.listed.insert(id).inserted == true { queues[key]?.ids.append(id) }
    }

    mutating func forget(provider: String) { forget { $0.share?.provider == provider } }
    mutating func forgetMembers() { forget { $0.share == nil } }

    mutating func forgetShares() {
        forget { $0.share != nil }
        domains = []
    }

    private mutating func forget(where isMeant: (Key) -> Bool) {
        keys.removeAll(where: isMeant)
        queues = queues.filter { !isMeant($0.key) }
    }
}

/// Applies the limits that this node shares with others.
extension DispatchState {
    /// Keys and messages that one search for a batch examines.
    static let unsharedScanMost = 4_096

    // MARK: Fixed shares

    /// - Returns: The domains for `retryDeferred`: those that had no share, and those that have just lost it.
    mutating func adopt(_ shares: MemberShares?, now: Timestamp, _ effects: inout Effects) -> Set<DomainIndex>
    {
        let before = pacer
        guard pacer.adopt(shares), pacer.isActive else { return [] }
        freeConnections(now: now, &effects)
        defer { unshared.forgetShares() }
        // Their mail may wait for a used-up rate, and can now move to another member.
        let after = pacer
        let lost = after.keys.filter { after.lacksShare($0) && !before.lacksShare($0) }.map(\.provider)
        return lost.isEmpty ? unshared.domains : unshared.domains.union(domains(of: Set(lost)))
    }

    /// The limits that keep all mail of the domain from leaving this node.
    mutating func keyWithoutShare(_ domain: DomainIndex) -> PaceKey? {
        guard pacer.hasShares, let destination = destination(of: domain) else { return nil }
        if let key = tenantKey(domain, destination), pacer.lacksShare(key) { return key }
        let keys = sourceAddresses(of: domain, destination).map(destination.paceKey)
        return keys.allSatisfy(pacer.lacksShare) ? keys.first : nil
    }

    /// Messages for one of the receivers. They stay listed until they have left the schedule.
    mutating func unsharedMail(
        for receivers: Set<NodeID>, countMost: Int, octetsMost: Int = .max, now: Timestamp
    ) -> Dispatcher.UnsharedBatch? {
        var batch: Dispatcher.UnsharedBatch?
        var (budget, octets) = (Self.unsharedScanMost, octetsMost)
        var served: UnsharedMail.Key?
        defer {
            // Otherwise a round that ends where it began would always serve the same member.
            if let served, let index = unshared.keys.firstIndex(of: served) {
                unshared.keys.append(contentsOf: Array(unshared.keys[...index]))
                unshared.keys.removeFirst(index + 1)
            }
        }
        for _ in unshared.keys.indices
        where budget > 0 && octets > 0 && batch?.messages.count ?? 0 < countMost {
            guard let key = unshared.keys.popFirst() else { break }
            let holders = members(for: key).filter(receivers.contains)
            if !holders.isEmpty { unshared.queues[key]?.holderSeenAt = now }
            budget -= 1
            if let receiver = batch?.receiver ?? holders.randomElement(using: &random),
                holders.contains(receiver)
            {
                let room = countMost - (batch?.messages.count ?? 0)
                let found = movable(key, countMost: room, budget: &budget, octets: &octets, now: now)
                if !found.isEmpty {
                    served = served ?? key
                    batch = .init(receiver: receiver, messages: (batch?.messages ?? []) + found)
                }
            }
            if unshared.queues[key]?.ids.isEmpty == false {
                unshared.keys.append(key)
            } else {
                unshared.queues[key] = nil
            }
        }
        return batch
    }

    private func members(for key: UnsharedMail.Key) -> [NodeID] {
        switch key {
        case .share(let key): Array(pacer.holders(of: key))
        case .member(let member, _): [member]
        }
    }

    /// A message moves as a whole, so it stays while this node can deliver it to some other domain.
    private mutating func movable(
        _ key: UnsharedMail.Key, countMost: Int, budget: inout Int, octets: inout Int, now: Timestamp
    ) -> [(id: QueueID, octets: Int)] {
        var found: [(id: QueueID, octets: Int)] = []
        for _ in 0..<min(budget, unshared.queues[key]?.ids.count ?? 0)
        where found.count < countMost && octets > 0 {
            guard let id = unshared.queues[key]?.ids.popFirst() else { break }
            budget -= 1
            let entries = scheduler.slots(of: id).map(scheduler.view)
            guard let first = entries.first, first.place != .held else {
                unshared.queues[key]?.listed.remove(id)
                continue
            }
            unshared.queues[key]?.ids.append(id)
            let mustStay =
                unshared.adopted[id].map { $0.until > now && $0.entryCount == entries.count } ?? false
            if !mustStay, moving.stays[id]?.until ?? now <= now, entries.allSatisfy({ $0.place == .waiting })
            {
                found.append((id, first.sizeOctets))
                octets -= first.sizeOctets
            }
        }
        return found
    }

    /// The limits whose mail no holder takes. Messages that were deleted meanwhile do not count.
    func stuckKeys(now: Timestamp) -> [PaceKey] {
        var keys: [PaceKey] = []
        for case (.share(let key), let queue) in unshared.queues
        where now - queue.holderSeenAt >= UnsharedMail.stuckAfter {
            for id in queue.ids.suffix(Self.unsharedScanMost) where scheduler.knows(id) {
                keys.append(key)
                break
            }
        }
        return keys
    }

    mutating func noteAdoption(of id: QueueID, now: Timestamp) {
        unshared.adopted[id] = (scheduler.slots(of: id).count, now + UnsharedMail.stayShortest)
    }

    mutating func retireCounted(_ effects: inout Effects) {
        for worker in workers.places where workers.holds(worker) && workers[worker].paceKey != nil {
            retire(worker, &effects)
        }
    }

    // MARK: Grants

    /// - Returns: The domains for `retryDeferred`: those that had no share.
    mutating func useGrants(now: Timestamp, _ effects: inout Effects) -> Set<DomainIndex> {
        pacer.useGrants()
        guard pacer.isActive else { return [] }
        freeConnections(now: now, &effects)
        defer { unshared.forgetShares() }
        return unshared.domains
    }

    /// - Returns: The domains for `retryDeferred`: those that may wait for a grant.
    mutating func endGrants(
        for shares: MemberShares?, now: Timestamp, _ effects: inout Effects
    ) -> Set<DomainIndex> {
        pacer.endGrants(for: shares)
        guard pacer.isActive else { return [] }
        freeConnections(now: now, &effects)
        for site in sites.places where sites.holds(site) && !sites[site].queue.isEmpty {
            assignWork(site, now: now, &effects)
        }
        return Set(paceWaits.domains.keys)
    }

    mutating func apply(_ update: GrantUpdate, now: Timestamp, _ effects: inout Effects) {
        pacer.apply(update)
        let keys = update.keys
        guard !keys.isEmpty else { return }
        freeConnections(now: now, &effects)
        for domain in paceWaits.domains.keys.sorted(by: { $0.rawValue < $1.rawValue })
        where destination(of: domain).flatMap({ tenantKey(domain, $0) }).map(keys.contains) == true {
            paceWaits.domains[domain] = nil
            wake(domain, now: now, &effects)
        }
        let waiting = sites.places.filter {
            sites.holds($0) && !sites[$0].queue.isEmpty && keys.contains(sites[$0].paceKey)
        }
        for site in waiting.shuffled(using: &random) { assignWork(site, now: now, &effects) }
    }

    /// Resets the connections whose claims in etcd are about to end.
    mutating func resetUnclaimed(now: Timestamp, _ effects: inout Effects) {
        for worker in workers.places where workers.holds(worker) {
            guard let key = workers[worker].paceKey, pacer.mustReset(key, now: now) else { continue }
            switch workers[worker].phase {
            case .ended: continue
            case .opening:
                workers[worker].isCancelled = true
                effects.append(.cancelOpening(worker: worker))
            case .busy, .idle, .awaitingRecord: effects.append(.abort(worker: worker))
            }
            retire(worker, &effects)
        }
    }
}
