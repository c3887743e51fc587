import DequeModule
import MailValues
import QueueEngine
import RoutingPolicy
import SMTPProtocol

extension DispatchState {
    /// Takes new settings. Domains whose mail they send elsewhere, or in another manner, leave their sites at
    /// once: not one entry more goes the old way, and the old site's rest is not theirs.
    ///
    /// - Returns: those domains. What waits of them is to be hastened.
    mutating func adopt(_ settings: DeliverySettings, now: Timestamp) -> Set<DomainIndex> {
        let before = self.settings
        self.settings = settings
        remember(settings.retry)
        settingsNumber += 1
        refusedLogins = []
        fresh.octetLimit = settings.freshOctetLimit
        expireKnowledge()
        let affectsAll = settings.connectsDifferently(than: before)
        guard affectsAll || settings.mayRouteElsewhere(than: before) else { return [] }
        var rerouted: Set<DomainIndex> = []
        for place in domains.indices {
            let index = DomainIndex(rawValue: UInt32(place))
            let pool = scheduler.pool(index)
            if affectsAll || settings.source(of: pool) != before.source(of: pool)
                || settings.routesElsewhere(scheduler.domain(index), than: before)
            {
                rerouted.insert(index)
            }
        }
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

    /// As `leaveSite`, for many domains at once: a site's queue is gone through once, however many leave it.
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
            // They may come back to it, with another password.
            sites[site].concurrency.endRest(now: now)
            // Or from another address, which the hosts may not refuse.
            sites[site].refusals = nil
            removeIfUnused(site)
        }
    }

    /// What was to be settled because of the old way, and is not on its way to the disk yet, has another
    /// chance.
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

    /// Forgets a site that no domain leads to any more, unless a connection still does.
    mutating func removeIfUnused(_ site: Int) {
        guard sites[site].domainCount == 0, !sites[site].concurrency.isInUse, !sites[site].isWaiting else {
            return
        }
        siteNumbers[sites[site].key] = nil
        sites.remove(site, leaving: .gone)
    }
}

extension DeliverySettings {
    /// Whether hosts of any domain are chosen or met in another way.
    fileprivate func connectsDifferently(than other: DeliverySettings) -> Bool {
        hostName != other.hostName || helloName != other.helloName || ownNames != other.ownNames
            || ownAddresses != other.ownAddresses || sourceV4 != other.sourceV4 || sourceV6 != other.sourceV6
            || addressFamilies != other.addressFamilies || port != other.port
    }

    /// Whether it is worth asking for each domain.
    fileprivate func mayRouteElsewhere(than other: DeliverySettings) -> Bool {
        routes != other.routes || credentials != other.credentials || poolAddresses != other.poolAddresses
    }

    fileprivate func routesElsewhere(_ domain: Domain, than other: DeliverySettings) -> Bool {
        let route = routes.route(for: domain)
        guard route == other.routes.route(for: domain) else { return true }
        switch route {
        case .refuse: return false
        case .mx: return routes.tls(for: domain) != other.routes.tls(for: domain)
        case .smarthost(let hosts), .lmtp(let hosts):
            guard let name = hosts.credentials else { return false }
            return credentials[name] != other.credentials[name]
        }
    }
}
