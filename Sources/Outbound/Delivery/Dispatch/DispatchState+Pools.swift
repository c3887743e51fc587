import DequeModule
import MailValues
import Pacing
import QueueEngine
import SMTPProtocol
import SourceAddresses

/// Spreads a pool's mail over its source addresses.
///
/// An entry is never bound to an address. For each ready entry of a domain, the site of one address gets a
/// *ticket*, which lets it take one entry. So the weights hold however fast each connection is, and mail moves to
/// other addresses by revoking tickets.
extension DispatchState {
    /// Tickets that one step deals.
    static let ticketBatch = 1_024
    /// Picks of a resting site after which all addresses are examined in order.
    private static let picksMost = 4

    func usesPool(_ domain: DomainIndex, _ destination: Destination) -> Bool {
        destination.language == .smtp && sources.pool(poolNumber(domain)) != nil
            && !settings.staysInside(scheduler.domain(domain), route: scheduler.route(domain))
    }

    mutating func enterPool(_ domain: DomainIndex, _ destination: Destination, until: Timestamp) {
        let place = Int(domain.rawValue)
        var isSame = false
        if case .pooled(let old, _) = domains[place].kind {
            isSame = old.key == destination.key && old.target == destination.target
        }
        if !isSame {
            leaveSite(domain)
            domains[place].turn = UInt32(truncatingIfNeeded: random.next())
        }
        domains[place].kind = .pooled(destination, until: until)
    }

    /// Ignores domains that use no pool.
    mutating func leavePools(_ leaving: Set<DomainIndex>) {
        if leaving.contains(where: { domains[Int($0.rawValue)].ticketCount > 0 }) {
            for site in sites.places
            where sites.holds(site) && sites[site].tickets.keys.contains(where: leaving.contains) {
                revokeTickets(of: site)
            }
        }
        for domain in leaving {
            guard case .pooled = domains[Int(domain.rawValue)].kind else { continue }
            domains[Int(domain.rawValue)].kind = .unknown
            obstacles[domain] = nil
        }
    }

    // MARK: Tickets

    /// Deals a ticket for each ready entry that has none. If no address can take them, the entries wait.
    mutating func dealTickets(
        _ domain: DomainIndex, _ destination: Destination, near executorIndex: Int?, now: Timestamp,
        _ effects: inout Effects
    ) {
        let place = Int(domain.rawValue)
        guard domains[place].unplaced.isEmpty || placeNewMail(domain, destination, now: now) else {
            return wakeLater(domain)
        }
        let rotation = sources.rotation(of: poolNumber(domain), to: destination.target)
        guard !rotation.addresses.isEmpty else {
            obstacles[domain] = noAddress(for: domain, destination)
            let until = now + settings.limits.siteRestLongest
            return suspendOrMove(domain, destination, until: until, now: now, &effects)
        }
        let missing = scheduler.readyCount(of: domain) - domains[place].ticketCount
        for _ in 0..<max(0, min(missing, Self.ticketBatch)) {
            guard !waitsForMemory(domain) else { return }
            guard let site = nextSite(for: domain, destination, rotation, now: now) else {
                return waitForRest(domain, destination, rotation, now: now, &effects)
            }
            if sites[site].tickets[domain] == nil { enqueue(domain, at: site) }
            sites[site].tickets[domain, default: 0] += 1
            domains[place].ticketCount += 1
            assignWork(site, near: executorIndex, now: now, &effects)
        }
        if missing > Self.ticketBatch { wakeLater(domain) }
    }

    /// The next entry for the site of a pool's address: its domains take turns.
    mutating func takeByTicket(_ site: Int) -> Work? {
        while let domain = nextInTurn(at: site) {
            let held = sites[site].tickets[domain] ?? 0
            // If entries were held or deleted meanwhile, their tickets are void.
            let slot = scheduler.take(from: domain)
            let left = slot == nil ? 0 : held - 1
            domains[Int(domain.rawValue)].ticketCount -= held - left
            sites[site].tickets[domain] = left > 0 ? left : nil
            if left > 0 { enqueue(domain, at: site) }
            if let slot { return work(slot, takingFresh: true) }
        }
        return nil
    }

    mutating func revokePoolTickets() {
        for site in sites.places where sites.holds(site) && sites[site].isPooled { revokeTickets(of: site) }
    }

    /// The next ticks deal them again.
    mutating func revokeTickets(of site: Int) {
        for domain in sites[site].queue {
            domains[Int(domain.rawValue)].ticketCount -= sites[site].tickets[domain] ?? 0
            if scheduler.readyCount(of: domain) > 0 { wakeLater(domain) }
        }
        sites[site].queue.removeAll()
        sites[site].tickets = [:]
    }

    /// Nil if the destination is dead or paused for every address.
    private mutating func nextSite(
        for domain: DomainIndex, _ destination: Destination, _ rotation: Rotation, now: Timestamp
    ) -> Int? {
        for _ in 0..<Self.picksMost {
            let address = rotation.next(&domains[Int(domain.rawValue)].turn)
            let site = site(for: destination, from: .fixed(address))
            if sites[site].restEnd(for: seatedTenant(of: domain)) ?? now <= now,
                !pacer.isActive || paceRestEnd(sites[site].paceKey, now: now) == nil
            {
                return site
            }
        }
        let start = Int(domains[Int(domain.rawValue)].turn) % rotation.addresses.count
        let awake = (rotation.addresses[start...] + rotation.addresses[..<start]).first {
            restEnd(destination, from: $0, for: domain, now: now) ?? now <= now
        }
        return awake.map { site(for: destination, from: .fixed($0)) }
    }

    // MARK: Dead sites

    /// If only its tenant rests, the mail does not move, because this node's addresses still work for the others.
    private mutating func waitForRest(
        _ domain: DomainIndex, _ destination: Destination, _ rotation: Rotation, now: Timestamp,
        _ effects: inout Effects
    ) {
        if let until = restEnd(destination, rotation, for: nil, now: now) {
            return suspendOrMove(domain, destination, until: until, now: now, &effects)
        }
        let known = rotation.addresses.compactMap { siteNumbers[destination.key.from(.fixed($0))] }
        let rests = known.compactMap { sites[$0].tenantRests[seatedTenant(of: domain)] }
        obstacles[domain] = rests.first?.failure
        suspend(
            domain, until: restEnd(destination, rotation, for: domain, now: now) ?? now, now: now, &effects)
    }

    /// Remembers the site's last failure for the domains that wait at it.
    mutating func noteObstacle(at site: Int) {
        for domain in sites[site].tickets.keys { obstacles[domain] = sites[site].lastFailure }
    }

    /// The time for an entry whose connection failed, if that is earlier than the retry schedule says.
    ///
    /// The first failure may be that of one address or its proxy, so another address tries at once.
    mutating func poolRetryTime(of slot: Slot, _ destination: Destination, now: Timestamp) -> Timestamp? {
        let rotation = sources.rotation(of: poolNumber(scheduler.domainIndex(slot)), to: destination.target)
        guard let until = restEnd(destination, rotation, for: scheduler.domainIndex(slot), now: now) else {
            return scheduler.failures(slot) == 0 ? now : nil
        }
        return destination.isFromDNS ? nil : until
    }

    /// Lets all addresses try the destination again.
    mutating func endPoolRest(of domain: DomainIndex, _ destination: Destination, now: Timestamp) {
        let (tenant, hadObstacle) = (seatedTenant(of: domain), obstacles.removeValue(forKey: domain) != nil)
        for address in sources.rotation(of: poolNumber(domain), to: destination.target).addresses {
            if let site = siteNumbers[destination.key.from(.fixed(address))] {
                sites[site].tenantRests.end(for: tenant)
                if hadObstacle { sites[site].concurrency.endRest(now: now) }
            }
        }
    }

    /// Removes a site without tickets. A dead one stays for a while, so that its next rest is longer.
    mutating func forgetPooledSite(_ site: Int, now: Timestamp) {
        if let until = sites[site].restEnd, now < until + settings.limits.siteRestLongest { return }
        if !sites[site].tenantRests.hasRests(now: now) { removeIfIdle(site) }
    }

    /// When the first address may try the destination again; nil if one may now.
    ///
    /// - Parameter domain: With it, the rests of its tenant count too.
    private func restEnd(
        _ destination: Destination, _ rotation: Rotation, for domain: DomainIndex?, now: Timestamp
    ) -> Timestamp? {
        let first = rotation.addresses.map { restEnd(destination, from: $0, for: domain, now: now) ?? now }
            .min()
        return first ?? now > now ? first : nil
    }

    private func restEnd(
        _ destination: Destination, from address: IPAddress, for domain: DomainIndex?, now: Timestamp
    ) -> Timestamp? {
        let dead = siteNumbers[destination.key.from(.fixed(address))].flatMap { site in
            domain.flatMap { sites[site].restEnd(for: seatedTenant(of: $0)) } ?? sites[site].restEnd
        }
        return [dead, paceRestEnd(destination.paceKey(from: .fixed(address)), now: now)].compactMap { $0 }
            .max()
    }

    private func noAddress(for domain: DomainIndex, _ destination: Destination) -> HostFailure {
        let name = sources.name(of: poolNumber(domain))
        let text = "Pool \(name) has no usable source address for \(destination.target.provider)"
        return HostFailure(reply: Reply(451, EnhancedStatus(4, 4, 0), text), host: nil, isLocalReply: true)
    }

    func poolNumber(_ domain: DomainIndex) -> Int { Int(scheduler.pool(domain).rawValue) }
}
