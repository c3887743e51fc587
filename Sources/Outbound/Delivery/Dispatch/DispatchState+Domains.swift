import DequeModule
import MailValues
import Pacing
import QueueEngine
import RoutingPolicy

extension DispatchState {
    /// Entries suspended in one step, so that no step is long.
    static let suspensionBatch = 256

    /// Passes a domain's ready entries to its site, or starts a lookup.
    mutating func wake(
        _ domain: DomainIndex, near executorIndex: Int? = nil, now: Timestamp, _ effects: inout Effects
    ) {
        guard !isStopping, scheduler.readyCount(of: domain) > 0, stop(of: domain) == nil else { return }
        if scheduler.isRetired(domain) || scheduler.route(domain) == DeliverySettings.lateRoute {
            return settleAll(domain, .rerouted, now: now, &effects)
        }
        if pacer.isActive, waitsForTenant(domain, now: now, &effects) { return }
        if case .unknown = domains[Int(domain.rawValue)].kind { enterKnownRoute(domain, now: now) }
        let knowledge = domains[Int(domain.rawValue)]
        switch knowledge.kind {
        case .unknown: resolve(domain, now: now, &effects)
        case .site(let site, let until):
            if now >= until {
                resolve(domain, now: now, &effects)
                if isTooOld(sites[site].destination, until: until, now: now) { return }
            }
            join(domain, site, near: executorIndex, now: now, &effects)
        case .pooled(let destination, let until):
            if now >= until {
                resolve(domain, now: now, &effects)
                if isTooOld(destination, until: until, now: now) { return }
            }
            dealTickets(domain, destination, near: executorIndex, now: now, &effects)
        case .never(let reply, let until):
            if now >= until {
                resolve(domain, now: now, &effects)
            } else {
                settleAll(domain, .never(reply), now: now, &effects)
            }
        case .resting(let until):
            if now >= until {
                resolve(domain, now: now, &effects)
            } else {
                suspend(domain, until: until, now: now, &effects)
            }
        }
    }

    // MARK: Look-ups

    /// Mail may use an expired result only briefly, because the domain may have published a TLS policy since.
    private func isTooOld(_ destination: Destination, until: Timestamp, now: Timestamp) -> Bool {
        destination.followsPolicies && until + DestinationSearch.shortestLife <= now
    }

    /// Uses the lookup of another domain with the same route.
    private mutating func enterKnownRoute(_ domain: DomainIndex, now: Timestamp) {
        let name = scheduler.domain(domain)
        guard !routeHosts.isEmpty, !domains[Int(domain.rawValue)].isResolving,
            scheduler.tls(domain) == .standard,
            let known = routeHosts.hosts(
                of: settings.routes.choosing(scheduler.route(domain)).route(for: name), now: now),
            !settings.isBeingRemoved(name)
        else { return }
        enterSite(domain, known.hosts, until: known.until)
    }

    private mutating func resolve(_ domain: DomainIndex, now: Timestamp, _ effects: inout Effects) {
        guard !domains[Int(domain.rawValue)].isResolving else { return }
        domains[Int(domain.rawValue)].isResolving = true
        lookUpShares.add(domain, of: scheduler.tenant(domain))
        startLookUps(now: now, &effects)
    }

    mutating func startLookUps(now: Timestamp, _ effects: inout Effects) {
        while let domain = lookUpShares.next(within: resolving) {
            lookUps[domain] = (now, resolving.enter())
            effects.append(.start(.resolve(domain, scheduler.domain(domain))))
        }
    }

    /// A lookup has finished.
    ///
    /// - Parameter number: The `settingsNumber` at the start of the lookup.
    mutating func resolved(
        _ domain: DomainIndex, _ answer: DestinationAnswer, under number: Int, now: Timestamp,
        _ effects: inout Effects
    ) {
        if let lookUp = lookUps.removeValue(forKey: domain) { resolving.leave(lookUp.place) }
        lookUpShares.remove(domain)
        let place = Int(domain.rawValue)
        domains[place].isResolving = false
        guard number == settingsNumber else {
            // The settings changed meanwhile: it is looked up once more.
            wake(domain, now: now, &effects)
            startLookUps(now: now, &effects)
            return
        }
        switch answer {
        case .found(let destination, let life):
            domains[place].lookUpFailures = 0
            if scheduler.tls(domain) == .standard { routeHosts.remember(destination, until: now + life) }
            enterSite(domain, destination, until: now + life)
        case .never(let reply):
            leaveSite(domain)
            domains[place].kind = .never(reply, until: now + .seconds(300))
        case .notNow(let reply):
            lookUpFailed(domain, reply, now: now, &effects)
        }
        wake(domain, now: now, &effects)
        startLookUps(now: now, &effects)
    }

    /// A reachable site stays in use for the first few failures, unless DNSSEC or a TLS policy rules it out. Otherwise
    /// the domain is suspended, and the failure is recorded for one entry.
    private mutating func lookUpFailed(
        _ domain: DomainIndex, _ reply: Reply, now: Timestamp, _ effects: inout Effects
    ) {
        let place = Int(domain.rawValue)
        domains[place].lookUpFailures += 1
        let failures = domains[place].lookUpFailures
        let limits = settings.limits
        let wait = min(limits.siteRestFirst * (1 << min(failures - 1, 16)), limits.siteRestLongest)
        let until = now + wait * Double.random(in: 0.8...1.2, using: &random)
        let keepsHosts = failures < 6 && reply.enhanced != .securityFailure
        if case .site(let site, let expiry) = domains[place].kind,
            sites[site].concurrency.health == .reachable,
            keepsHosts, !isTooOld(sites[site].destination, until: expiry, now: now)
        {
            domains[place].kind = .site(site, until: until)
            return
        }
        if case .pooled(let destination, let expiry) = domains[place].kind, obstacles[domain] == nil,
            keepsHosts,
            !isTooOld(destination, until: expiry, now: now)
        {
            domains[place].kind = .pooled(destination, until: until)
            return
        }
        leaveSite(domain)
        domains[place].kind = .resting(until: until)
        if let slot = scheduler.take(from: domain) {
            settle(
                slot, .failed(HostFailure(reply: reply, host: nil, isLocalReply: true)), now: now, &effects)
        }
    }

    // MARK: Sites

    private mutating func enterSite(_ domain: DomainIndex, _ destination: Destination, until: Timestamp) {
        let place = Int(domain.rawValue)
        guard !usesPool(domain, destination) else { return enterPool(domain, destination, until: until) }
        let number = site(for: destination, from: .standard)
        if case .site(number, _) = domains[place].kind {
            domains[place].kind = .site(number, until: until)
            return
        }
        leaveSite(domain)
        sites[number].domainCount += 1
        domains[place].kind = .site(number, until: until)
    }

    /// The number of the site, which is created if it is new.
    mutating func site(for destination: Destination, from source: SourceAddress) -> Int {
        let key = destination.key.from(source)
        if let known = siteNumbers[key] {
            sites[known].destination = destination
            return known
        }
        let limits = settings.limits
        let ceiling = destination.isFromDNS ? limits.connectionsPerSite : limits.connectionsPerRoute
        let concurrency = SiteConcurrency(ceiling: ceiling, isRoute: !destination.isFromDNS, limits: limits)
        let number = sites.insert(Site(destination: destination, source: source, concurrency: concurrency))
        siteNumbers[key] = number
        return number
    }

    mutating func leaveSite(_ domain: DomainIndex) {
        let place = Int(domain.rawValue)
        if case .pooled = domains[place].kind { return leavePools([domain]) }
        guard case .site(let number, _) = domains[place].kind else { return }
        if domains[place].isQueued {
            sites[number].queue.removeAll { $0 == domain }
            domains[place].isQueued = false
        }
        sites[number].domainCount -= 1
        domains[place].kind = .unknown
    }

    private mutating func join(
        _ domain: DomainIndex, _ site: Int, near executorIndex: Int?, now: Timestamp, _ effects: inout Effects
    ) {
        if case .resting(let until) = sites[site].concurrency.permission(now: now) {
            suspend(domain, until: until, now: now, &effects)
            return
        }
        if let until = sites[site].tenantRests[seatedTenant(of: domain)]?.until, until > now {
            return suspend(domain, until: until, now: now, &effects)
        }
        if let until = paceRestEnd(sites[site].paceKey, now: now) {
            return suspend(domain, until: until, now: now, &effects)
        }
        guard !waitsForMemory(domain) else { return }
        if !domains[Int(domain.rawValue)].isQueued {
            domains[Int(domain.rawValue)].isQueued = true
            enqueue(domain, at: site)
        }
        assignWork(site, near: executorIndex, now: now, &effects)
    }

    // MARK: Entries that cannot be sent

    /// Suspends one batch of the domain's ready entries. The next tick continues.
    mutating func suspend(
        _ domain: DomainIndex, until: Timestamp, now: Timestamp, _ effects: inout Effects
    ) {
        _ = suspendBatch(domain, until: until, now: now, &effects)
    }

    /// As `suspend`. Returns the messages that may move to another member.
    mutating func suspendBatch(
        _ domain: DomainIndex, until: Timestamp, now: Timestamp, _ effects: inout Effects
    ) -> [QueueID] {
        var ids: [QueueID] = []
        let spread = max((until - now) / 5, .seconds(1))
        let unsharedKey = keyWithoutShare(domain)
        if unsharedKey != nil { unshared.domains.insert(domain) }
        for _ in 0..<Self.suspensionBatch {
            guard let slot = scheduler.take(from: domain) else { return ids }
            // Overdue entries may move too, because they do not expire while the clock is in doubt.
            ids.append(scheduler.id(slot))
            if let unsharedKey { unshared.add(scheduler.id(slot), .share(unsharedKey), now: now) }
            if scheduler.isOverdue(slot, now: now) {
                settle(slot, .overdue, now: now, &effects)
                continue
            }
            _ = fresh.take(slot)
            // The entry must be due at its deadline, so that it bounces on time.
            let due = min(
                until + spread * Double.random(in: 0...1, using: &random), scheduler.deadline(slot))
            scheduler.putOff(slot, until: due, failures: scheduler.failures(slot), restsWithSite: true)
            counters.suspended += 1
        }
        if scheduler.readyCount(of: domain) > 0 { wakeLater(domain) }
        return ids
    }

    private mutating func settleAll(
        _ domain: DomainIndex, _ cause: PendingOutcome.Cause, now: Timestamp, _ effects: inout Effects
    ) {
        for _ in 0..<Self.suspensionBatch {
            guard let slot = scheduler.take(from: domain) else { return }
            settle(slot, cause, now: now, &effects)
        }
        if scheduler.readyCount(of: domain) > 0 { wakeLater(domain) }
    }

    private mutating func settle(
        _ slot: Slot, _ cause: PendingOutcome.Cause, now: Timestamp, _ effects: inout Effects
    ) {
        settle(PendingOutcome(work: work(slot, takingFresh: true), cause: cause), now: now, &effects)
    }

    mutating func work(_ slot: Slot, takingFresh: Bool) -> Work {
        let domain = scheduler.domainIndex(slot)
        return Work(
            slot: slot, isLarge: scheduler.isLarge(domain), id: scheduler.id(slot),
            domain: scheduler.domain(domain),
            failures: scheduler.failures(slot), fresh: takingFresh ? fresh.take(slot) : nil,
            recipients: scheduler.recipients(slot))
    }
}
