import DequeModule
import MailValues
import Pacing
import QueueEngine
import SourceAddresses

/// The sites and domains that wait for a limit of the `Pacer`.
struct PaceWaits: Sendable {
    var sites: [Int: Timestamp] = [:]
    /// Domains whose tenant, sender or mailing has reached its limit.
    var domains: [DomainIndex: Timestamp] = [:]
    /// Sites that wait for their provider's connection limit, oldest first. Some may no longer exist.
    var forConnection: [PaceKey: Deque<Int>] = [:]
    /// The earliest time in `sites` and `domains`, or earlier.
    var next: Timestamp?

    var isEmpty: Bool { next == nil && forConnection.isEmpty }

    mutating func note(_ time: Timestamp) { next = min(next ?? time, time) }
}

/// Applies the limits for providers and tenants.
///
/// During a short wait, entries stay ready at their site. Before a long one they are suspended, as for a dead site, so
/// that they can expire, and so that a pool moves them to its other addresses.
extension DispatchState {
    static let paceWaitLongest = Duration.seconds(65)
    static let paceRestLongest = Duration.seconds(600)
    /// A busy connection gives its place to another site of the same provider after this long.
    static let paceTurn = Duration.seconds(5)

    /// During a long wait: when to look again.
    func paceRestEnd(_ key: @autoclosure () -> PaceKey, now: Timestamp) -> Timestamp? {
        guard pacer.isActive else { return nil }
        let key = key()
        let waits = [
            pacer.wait(for: key, now: now),
            pacer.isConnected(key) ? nil : pacer.waitToConnect(for: key, now: now),
        ]
        return waits.compactMap { $0 }.filter { Self.isLong($0, now: now) }.map { restEnd(of: $0, now: now) }
            .max()
    }

    /// Soon enough for a pool that gets another address back, and for delay notices.
    private func restEnd(of wait: PaceWait, now: Timestamp) -> Timestamp {
        min(wait.until, now + Self.paceRestLongest)
    }

    private static func isLong(_ wait: PaceWait, now: Timestamp) -> Bool {
        switch wait.cause {
        case .pause, .warmUp, .share: true
        case .grant: false
        case .rate, .connectionRate: wait.until - now > paceWaitLongest
        }
    }

    // MARK: Messages

    /// As `take`, if the limits allow one more message. It is counted.
    mutating func takeToSend(for worker: Int, now: Timestamp) -> Work? {
        let site = workers[worker].site
        let hasLimits = pacer.isActive || transfers.isInUse
        guard !hasLimits || hasSendableMail(site, now: now), let work = take(site) else { return nil }
        if work.isLarge { beginTransfer(of: work, worker: worker, now: now) }
        if pacer.isActive { count(work, at: site, now: now) }
        return work
    }

    /// For a further transaction of an entry that is in flight. Returns what forbids it, or counts it.
    mutating func takeTransaction(of work: Work, worker: Int, now: Timestamp) -> String? {
        let (site, domain) = (workers[worker].site, scheduler.domainIndex(work.slot))
        guard stop(of: domain) == nil else { return "the end of a pause" }
        guard pacer.isActive else { return nil }
        for key in [sites[site].paceKey] + senderKeys(domain, sites[site].destination) {
            if let wait = pacer.wait(for: key, isUrgent: true, now: now) { return wait.text(for: key) }
        }
        count(work, at: site, now: now)
        return nil
    }

    /// Counts a transaction that repeats a refused one at another host. Only a pause forbids it, or a slow rate would
    /// keep all mail at a broken host.
    mutating func takeRepetition(of work: Work, worker: Int, now: Timestamp) -> Bool {
        let site = workers[worker].site
        guard !pacer.isPaused(sites[site].paceKey, now: now) else { return false }
        count(work, at: site, now: now)
        return true
    }

    private mutating func count(_ work: Work, at site: Int, now: Timestamp) {
        pacer.sent(sites[site].paceKey, now: now)
        for key in senderKeys(scheduler.domainIndex(work.slot), sites[site].destination) {
            pacer.sent(key, now: now)
        }
    }

    /// If true, the first domain in the site's queue has an entry that may go now.
    private mutating func hasSendableMail(_ site: Int, now: Timestamp) -> Bool {
        guard !sites[site].queue.isEmpty else { return false }
        if pacer.isActive,
            let wait = pacer.wait(
                for: sites[site].paceKey, isUrgent: sites[site].queue.hasUrgentMail, now: now)
        {
            if Self.isLong(wait, now: now) { rest(site, now: now) } else { park(site, until: wait.until) }
            return false
        }
        while let domain = sites[site].queue.peek() {
            let isReady = scheduler.readyCount(of: domain) > 0 && isSendable(domain)
            let wait = pacer.isActive ? senderWait(domain, sites[site].destination, now: now) : nil
            if isReady, wait == nil, !waitsForMemory(domain) { return true }
            dequeue(domain, at: site)
            if isReady, let wait { park(domain, wait, now: now) }
        }
        return false
    }

    // MARK: Tenants

    /// Keeps a domain away from its site while its tenant, sender or mailing has reached a limit.
    mutating func waitsForTenant(_ domain: DomainIndex, now: Timestamp, _ effects: inout Effects) -> Bool {
        guard let wait = destination(of: domain).flatMap({ senderWait(domain, $0, now: now) }) else {
            return false
        }
        if Self.isLong(wait, now: now) {
            suspend(domain, until: restEnd(of: wait, now: now), now: now, &effects)
        } else {
            park(domain, wait, now: now)
        }
        return true
    }

    func tenantKey(_ domain: DomainIndex, _ destination: Destination) -> PaceKey? {
        tenants.key(
            of: scheduler.tenant(domain), provider: destination.paceProvider, isRoute: !destination.isFromDNS)
    }

    /// The limits that follow the mail to every source address.
    func senderKeys(_ domain: DomainIndex, _ destination: Destination) -> [PaceKey] {
        (tenantKey(domain, destination).map { [$0] } ?? []) + blamedKeys(domain, destination)
    }

    private func senderWait(_ domain: DomainIndex, _ destination: Destination, now: Timestamp) -> PaceWait? {
        let isUrgent = domains[Int(domain.rawValue)].seat.rank == .urgent
        return senderKeys(domain, destination).compactMap {
            pacer.wait(for: $0, isUrgent: isUrgent, now: now)
        }.max {
            $0.until < $1.until
        }
    }

    func destination(of domain: DomainIndex) -> Destination? {
        switch domains[Int(domain.rawValue)].kind {
        case .site(let site, _): sites[site].destination
        case .pooled(let destination, _): destination
        case .unknown, .never, .resting: nil
        }
    }

    mutating func sourceAddresses(of domain: DomainIndex, _ destination: Destination) -> [SourceAddress] {
        guard case .pooled = domains[Int(domain.rawValue)].kind else { return [.standard] }
        return sources.rotation(of: poolNumber(domain), to: destination.target).addresses.map { .fixed($0) }
    }

    // MARK: Connections

    mutating func mayConnect(_ site: Int, claimed: Int, now: Timestamp) -> Bool {
        guard hasSendableMail(site, now: now) else { return false }
        let key = sites[site].paceKey
        guard paceRestEnd(key, now: now) == nil else {
            rest(site, now: now)
            return false
        }
        // Each connection that is being opened will take one message.
        let free = pacer.freeMessages(for: key, isUrgent: sites[site].queue.hasUrgentMail, now: now)
        guard claimed + sites[site].concurrency.opening < free ?? .max else { return false }
        let wait = pacer.waitToConnect(for: key, now: now)
        let first = firstWaiting(for: key, now: now)
        if wait == nil, pacer.freeConnections(for: key, now: now) ?? 1 > 0, first ?? site == site {
            return true
        }
        if let wait { park(site, until: wait.until) }
        if !sites[site].concurrency.isInUse, !sites[site].waitsForPace {
            sites[site].waitsForPace = true
            paceWaits.forConnection[key, default: []].append(site)
        }
        return false
    }

    mutating func countConnection(of worker: Int, now: Timestamp) {
        let key = sites[workers[worker].site].paceKey
        (workers[worker].paceKey, workers[worker].startedAt) = (key, now)
        pacer.connecting(key, now: now)
    }

    /// The socket of a counted connection is closed.
    mutating func disconnected(_ key: PaceKey, remainsAtHost: Duration = .zero, now: Timestamp) {
        pacer.disconnected(key, remainsAtHost: remainsAtHost, now: now)
        if let site = firstWaiting(for: key, now: now) { park(site, until: now + Pacer.closingTime) }
    }

    /// Drops the sites that no longer wait.
    private mutating func firstWaiting(for key: PaceKey, now: Timestamp) -> Int? {
        while let site = paceWaits.forConnection[key]?.first {
            if sites.holds(site), sites[site].paceKey == key {
                if !sites[site].queue.isEmpty, !sites[site].concurrency.isInUse,
                    sites[site].restEnd ?? now <= now
                {
                    return site
                }
                sites[site].waitsForPace = false
            }
            paceWaits.forConnection[key]?.removeFirst()
        }
        paceWaits.forConnection[key] = nil
        return nil
    }

    /// Ends connections beyond a lowered limit, and one connection for each provider where another site waits.
    mutating func freeConnections(now: Timestamp, _ effects: inout Effects) {
        var counted: [PaceKey: [Int]] = [:]
        for worker in workers.places where workers.holds(worker) && !workers[worker].isRetired {
            if case .ended = workers[worker].phase { continue }
            if let key = workers[worker].paceKey { counted[key, default: []].append(worker) }
        }
        for (key, all) in counted.sorted(by: { $0.value[0] < $1.value[0] }) {
            guard let limit = pacer.limits(for: key, now: now).connections, all.count >= limit else {
                continue
            }
            let oldestFirst = all.sorted { workers[$0].startedAt < workers[$1].startedAt }
            for worker in oldestFirst.dropFirst(limit) {
                // It may send one message first, or a host that greets more slowly than a turn lasts would get none.
                if case .opening = workers[worker].phase { continue }
                retire(worker, &effects)
            }
            guard all.count == limit, firstWaiting(for: key, now: now) != nil else { continue }
            let spare = oldestFirst.first { worker in
                switch workers[worker].phase {
                case .idle where sites[workers[worker].site].queue.isEmpty: true
                case .idle, .busy, .awaitingRecord: now - workers[worker].startedAt >= Self.paceTurn
                case .opening, .ended: false
                }
            }
            if let spare { retire(spare, &effects) }
        }
    }

    // MARK: Rules

    /// Compares a refusal with the rules, and returns the rule that begins.
    ///
    /// Connections that were opened while the pacer was not active are not counted, so they end.
    mutating func learn(
        from reply: Reply, _ key: PaceKey, now: Timestamp, _ effects: inout Effects
    ) -> ReplyRule? {
        guard let rule = pacer.learn(from: reply, key, now: now) else { return nil }
        for worker in workers.places where workers.holds(worker) && workers[worker].paceKey == nil {
            if case .ended = workers[worker].phase { continue }
            if sites[workers[worker].site].paceKey == key { retire(worker, &effects) }
        }
        return rule
    }

    // MARK: Time and settings

    /// Goes on with the mail whose wait has ended.
    mutating func resumePaced(isRound: Bool, now: Timestamp, _ effects: inout Effects) {
        if isRound { freeConnections(now: now, &effects) }
        guard let next = paceWaits.next, next <= now else { return }
        let (dueSites, dueDomains) = (
            paceWaits.sites.filter { $1 <= now }, paceWaits.domains.filter { $1 <= now }
        )
        paceWaits.sites = paceWaits.sites.filter { $1 > now }
        paceWaits.domains = paceWaits.domains.filter { $1 > now }
        paceWaits.next = [paceWaits.sites.values.min(), paceWaits.domains.values.min()].compactMap { $0 }
            .min()
        // Shuffled, so that the sites of one provider share its rate.
        let shuffled = dueSites.keys.sorted().shuffled(using: &random).filter { sites.holds($0) }
        let urgent = Set(shuffled.filter { sites[$0].queue.hasUrgentMail })
        for site in shuffled.filter(urgent.contains) + shuffled.filter({ !urgent.contains($0) })
        where sites.holds(site) {
            assignWork(site, now: now, &effects)
        }
        let woken = dueDomains.keys.map(\.rawValue).sorted().shuffled(using: &random)
        for domain in woken.sorted(by: {
            domains[Int($0)].seat.rank.rawValue < domains[Int($1)].seat.rank.rawValue
        }) {
            wake(DomainIndex(rawValue: domain), now: now, &effects)
        }
    }

    /// Open connections end, because they may not be counted.
    mutating func adoptPace(_ effects: inout Effects) {
        pacer.adopt(settings.pace)
        tenants.adopt(settings.pace)
        for domain in paceWaits.domains.keys.sorted(by: { $0.rawValue < $1.rawValue }) { wakeLater(domain) }
        (paceWaits.sites, paceWaits.domains, paceWaits.next) = ([:], [:], nil)
        unshared.forgetShares()
        for worker in workers.places where workers.holds(worker) { retire(worker, &effects) }
    }

    private mutating func park(_ site: Int, until: Timestamp) {
        paceWaits.sites[site] = until
        paceWaits.note(until)
    }

    private mutating func park(_ domain: DomainIndex, _ wait: PaceWait, now: Timestamp) {
        guard !Self.isLong(wait, now: now) else { return wakeLater(domain) }
        paceWaits.domains[domain] = wait.until
        paceWaits.note(wait.until)
    }
}
