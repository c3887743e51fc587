import DequeModule
import MailValues
import Pacing
import QueueEngine
import RoutingPolicy
import SMTPProtocol
import SourceAddresses
import TransportSecurity

extension DispatchState {
    /// Applies new settings. A domain whose route or source address changed leaves its site at once, so that
    /// no further entry uses the old site or waits for it.
    ///
    /// A new limit or a further address only affects mail that waits for one. Deferred mail keeps its time.
    ///
    /// - Returns: Those domains, for `retryDeferred`.
    mutating func adopt(
        _ settings: DeliverySettings, now: Timestamp, _ effects: inout Effects
    ) -> Set<DomainIndex> {
        let before = self.settings
        self.settings = settings
        remember(settings.retry)
        settingsNumber += 1
        archiveFailures = [:]
        reviewLogins(after: before)
        fresh.octetLimit = settings.freshOctetLimit
        expireKnowledge()
        sources.adopt(settings.pools)
        retireWorkers(&effects) { address, _, _ in
            settings.pools.sources[address] != before.pools.sources[address]
        }
        if settings.pace != before.pace { adoptPace(&effects) }
        let (affectsAll, isPaceChanged) = (
            settings.connectsDifferently(than: before), settings.pace != before.pace
        )
        guard affectsAll || isPaceChanged || settings.mayRouteElsewhere(than: before) else { return [] }
        var (rerouted, widened, resumed) = (Set<DomainIndex>(), Set<DomainIndex>(), Set<DomainIndex>())
        var poolChanges: [PoolID: SourcePools.Change] = [:]
        for place in domains.indices {
            let index = DomainIndex(rawValue: UInt32(place))
            let pool = scheduler.pool(index)
            if poolChanges[pool] == nil {
                poolChanges[pool] = settings.pools.change(
                    of: sources.name(of: Int(pool.rawValue)), since: before.pools)
            }
            let change =
                settings.staysInside(scheduler.domain(index), route: scheduler.route(index))
                ? nil : poolChanges[pool]
            let regroups =
                settings.routesAddressesElsewhere(scheduler.domain(index), than: before)
                || settings.hasProof(scheduler.domain(index)) && !before.hasProof(scheduler.domain(index))
            if regroups { scheduler.retire(index) }
            if affectsAll || regroups || change == .replaced
                || settings.routesElsewhere(scheduler.domain(index), scheduler.route(index), than: before)
            {
                rerouted.insert(index)
            } else if change == .widened {
                widened.insert(index)
            } else if isPaceChanged {
                resumed.insert(index)
            }
        }
        for site in sites.places where !rerouted.isEmpty && sites.holds(site) && sites[site].isPooled {
            sites[site].concurrency.endRest(now: now)
        }
        leavePools(rerouted.union(widened))
        leaveSites(rerouted.union(widened), now: now)
        requeuePendingOutcomes(of: rerouted)
        resumeSuspended(of: resumed.union(widened))
        if settings.pools != before.pools { reviewMoves() }
        return rerouted
    }

    /// The same for domains whose route has changed without new settings.
    mutating func reroute(_ names: Set<Domain>, now: Timestamp) -> Set<DomainIndex> {
        var rerouted = Set<DomainIndex>()
        for number in domains.indices {
            let index = DomainIndex(rawValue: UInt32(number))
            let domain = scheduler.domain(index)
            guard names.contains(domain.isASCII ? domain : domain.aLabel ?? domain) else { continue }
            rerouted.insert(index)
            if !settings.routes.addressRoutes(in: domain, withClaims: true).isEmpty
                || scheduler.route(index).map(AddressRoute.isName) == true
                || settings.hasProof(domain)
                    && !settings.routes.isClaimed(domain, route: scheduler.route(index))
            {
                scheduler.retire(index)
            }
        }
        guard !rerouted.isEmpty else { return [] }
        settingsNumber += 1
        leavePools(rerouted)
        leaveSites(rerouted, now: now)
        requeuePendingOutcomes(of: rerouted)
        return rerouted
    }

    /// Makes the deferred entries of rerouted domains ready, for one batch of slots.
    ///
    /// - Returns: The start of the next batch, or nil after the last one.
    mutating func retryDeferred(of rerouted: Set<DomainIndex>, from start: Int) -> Int? {
        let end = min(start + Self.scanBatch, scheduler.slotEnd)
        var ready: [DomainIndex] = []
        scheduler.retryDeferred(start..<end, of: rerouted) { ready.append($0) }
        for domain in ready { wakeLater(domain) }
        return end < scheduler.slotEnd ? end : nil
    }

    /// Lets the next ticks make the suspended entries ready. If the cause remains, they are suspended again.
    mutating func resumeSuspended(of domains: Set<DomainIndex>) {
        if !domains.isEmpty { resuming = (resuming.domains.union(domains), 0) }
    }

    /// Returns whether more slots remain.
    mutating func continueResuming() -> Bool {
        guard !resuming.domains.isEmpty else { return false }
        let end = min(resuming.slot + Self.scanBatch, scheduler.slotEnd)
        var ready: [DomainIndex] = []
        scheduler.retryDeferred(min(resuming.slot, end)..<end, of: resuming.domains, onlySuspended: true) {
            ready.append($0)
        }
        for domain in ready { wakeLater(domain) }
        resuming = end < scheduler.slotEnd ? (resuming.domains, end) : ([], 0)
        return !resuming.domains.isEmpty
    }

    /// As `leaveSite` for many domains, with one pass over each site's queue.
    private mutating func leaveSites(_ leaving: Set<DomainIndex>, now: Timestamp) {
        var left: Set<Int> = []
        for domain in leaving.sorted(by: { $0.rawValue < $1.rawValue }) {
            let place = Int(domain.rawValue)
            if case .site(let site, _) = domains[place].kind {
                left.insert(site)
                sites[site].domainCount -= 1
                domains[place].isQueued = false
            }
            domains[place].kind = .unknown
            domains[place].lookUpFailures = 0
            if scheduler.readyCount(of: domain) > 0 { wakeLater(domain) }
        }
        for site in left.sorted() {
            sites[site].queue.removeAll { leaving.contains($0) }
            // The domains may return to this site with another password.
            sites[site].concurrency.endRest(now: now)
            // Or from another address, which the hosts may not refuse.
            sites[site].refusals = nil
            removeIfUnused(site)
        }
    }

    /// Makes entries ready again that failed on the old route and are not being recorded yet.
    private mutating func requeuePendingOutcomes(of rerouted: Set<DomainIndex>) {
        var takenBack: [PendingOutcome] = []
        func keep(_ group: [PendingOutcome]) -> [PendingOutcome] {
            group.filter { outcome in
                guard rerouted.contains(scheduler.domainIndex(outcome.work.slot)) else { return true }
                takenBack.append(outcome)
                return false
            }
        }
        pendingOutcomes = Deque(pendingOutcomes.map(keep).filter { !$0.isEmpty })
        for (id, group) in failureGroups.sorted(by: { $0.key < $1.key }) {
            let kept = keep(group)
            failureGroups[id] = kept.isEmpty ? nil : kept
        }
        // The last first: each goes to the head of its domain.
        for outcome in takenBack.reversed() {
            scheduler.putBack(outcome.work.slot)
            if let message = outcome.work.fresh {
                fresh.insert(message, for: outcome.work.slot, entryCount: 1)
            }
            wakeLater(scheduler.domainIndex(outcome.work.slot))
        }
    }

    /// Removes a site that has no domain and no connection. `forgetPooledSite` removes those of pools.
    mutating func removeIfUnused(_ site: Int) {
        if sites[site].domainCount == 0, !sites[site].isPooled { removeIfIdle(site) }
    }

    mutating func removeIfIdle(_ site: Int) {
        guard !sites[site].concurrency.isInUse, !sites[site].isWaiting else { return }
        siteNumbers[sites[site].key] = nil
        sites.remove(site, leaving: .gone)
    }
}

extension DeliverySettings {
    /// Whether a setting changed that affects the connections for every domain.
    fileprivate func connectsDifferently(than other: DeliverySettings) -> Bool {
        hostName != other.hostName || helloName != other.helloName || ownNames != other.ownNames
            || ownAddresses != other.ownAddresses || sourceV4 != other.sourceV4 || sourceV6 != other.sourceV6
            || addressFamilies != other.addressFamilies || port != other.port
    }

    /// Whether a setting changed that may affect single domains.
    fileprivate func mayRouteElsewhere(than other: DeliverySettings) -> Bool {
        routes != other.routes || credentials != other.credentials || pools != other.pools
            || security != other.security
    }

    fileprivate func routesAddressesElsewhere(_ domain: Domain, than other: DeliverySettings) -> Bool {
        let new = routes.addressRoutes(in: domain, withClaims: true)
        return new != other.routes.addressRoutes(in: domain, withClaims: true)
            || !new.isEmpty && routes.separators != other.routes.separators
    }

    fileprivate func routesElsewhere(
        _ domain: Domain, _ senderRoute: String?, than other: DeliverySettings
    ) -> Bool {
        let route = routes.choosing(senderRoute).route(for: domain)
        guard route == other.routes.choosing(senderRoute).route(for: domain) else { return true }
        switch route {
        case .refuse: return false
        case .mx:
            let (new, old) = (
                PolicyDecision(domain, .standard, self), PolicyDecision(domain, .standard, other)
            )
            return (new.tls, new.usesDANE, new.usesSTS) != (old.tls, old.usesDANE, old.usesSTS)
                || security.requiresDANE(domain) != other.security.requiresDANE(domain)
        case .smarthost(let hosts), .lmtp(let hosts):
            guard let name = hosts.credentials else { return false }
            return credentials[name] != other.credentials[name]
        }
    }
}
