import DequeModule
import MailValues
import Pacing
import QueueEngine

extension DispatchState {
    /// Assigns a site's ready entries to its idle connections, and opens more connections if entries remain.
    mutating func assignWork(
        _ site: Int, near executorIndex: Int? = nil, now: Timestamp, _ effects: inout Effects
    ) {
        guard mayDeliver else { return }
        while let last = sites[site].idle.indices.last {
            let place = idlePlace(site, near: executorIndex) ?? last
            guard let work = takeToSend(for: sites[site].idle[place].worker, now: now) else { return }
            let worker = sites[site].idle.remove(at: place).worker
            guard case .idle = workers[worker].phase else {
                preconditionFailure("the idle list holds only idle workers")
            }
            workers[worker].phase = .busy
            effects.append(.deliver(work, worker: worker))
        }
        openMore(site, now: now, &effects)
    }

    /// Finds an idle connection on the caller's executor. Passing a message to another thread costs a wake-up
    /// and cache misses.
    private func idlePlace(_ site: Int, near executorIndex: Int?) -> Int? {
        guard let executorIndex else { return nil }
        return sites[site].idle.lastIndex { $0.executorIndex == executorIndex }
    }

    /// Opens one connection for each ready entry, within the limits.
    ///
    /// - Parameter claimed: Entries that an open connection is about to take.
    private mutating func openMore(_ site: Int, claimed: Int = 0, now: Timestamp, _ effects: inout Effects) {
        guard !isStopping, mayDeliver, !sites[site].queue.isEmpty, !sites[site].isWaiting,
            case .open = sites[site].concurrency.permission(now: now)
        else { return }
        dequeueStopped(at: site)
        var ready = -claimed
        for domain in sites[site].queue where isSendable(domain) {
            ready += min(scheduler.readyCount(of: domain), sites[site].tickets[domain] ?? .max)
            if ready > sites[site].concurrency.ceiling { break }
        }
        while ready > sites[site].concurrency.opening {
            guard case .open(let share) = sites[site].concurrency.permission(now: now) else { return }
            guard !pacer.isActive || mayConnect(site, claimed: claimed, now: now) else { return }
            guard hasCapacity(share, site) else {
                wait(site, for: share)
                return
            }
            open(site, share, now: now, &effects)
        }
    }

    /// The site accepted or refused a message. It works, so it may get one more connection.
    mutating func answered(_ worker: Int, now: Timestamp, _ effects: inout Effects) {
        let site = workers[worker].site
        sites[site].concurrency.answered(now: now)
        openMore(site, now: now, &effects)
    }

    private func hasCapacity(_ share: SiteConcurrency.Share, _ site: Int) -> Bool {
        switch share {
        case .unknown: return openingUnknown.hasCapacityForNewest
        case .probe: return openingProbes.hasCapacity
        case .reachable:
            if let provider = sites[site].provider,
                providerCounts[provider, default: 0] >= settings.limits.connectionsPerProvider
            {
                return false
            }
            return reachableCount < settings.limits.connectionsTotal
        }
    }

    private mutating func wait(_ site: Int, for share: SiteConcurrency.Share) {
        sites[site].isWaiting = true
        switch share {
        case .reachable: waitingReachable.append(site)
        case .unknown: waitingUnknown.append(site)
        case .probe: waitingProbes.append(site)
        }
    }

    private mutating func open(
        _ site: Int, _ share: SiteConcurrency.Share, now: Timestamp, _ effects: inout Effects
    ) {
        sites[site].concurrency.openingBegan()
        let provider = sites[site].provider
        if let provider { providerCounts[provider, default: 0] += 1 }
        var place = TieredLimit.Tier.quick
        switch share {
        case .reachable: reachableCount += 1
        case .unknown: place = openingUnknown.enter()
        case .probe: place = openingProbes.enter()
        }
        let worker = workers.insert(
            Worker(site: site, share: share, phase: .opening(since: now, place), provider: provider))
        if pacer.isActive { countConnection(of: worker, now: now) }
        effects.append(.start(.serve(worker: worker)))
    }

    /// Opens connections for waiting sites, as far as the limits now allow.
    mutating func openWaiting(now: Timestamp, _ effects: inout Effects) {
        for _ in 0..<min(waitingReachable.count, 64) where reachableCount < settings.limits.connectionsTotal {
            guard let site = waitingReachable.popFirst() else { break }
            openWaiting(site, now: now, &effects)
        }
        while openingUnknown.hasCapacity, let site = nextUnknown() {
            openWaiting(site, now: now, &effects)
        }
        while openingUnknown.hasCapacityForNewest, let site = waitingUnknown.popLast() {
            openWaiting(site, now: now, &effects)
        }
        while openingProbes.hasCapacity, let site = waitingProbes.popFirst() {
            openWaiting(site, now: now, &effects)
        }
    }

    /// Alternates between the oldest and the newest waiting site. A new site must not wait minutes behind ten
    /// thousand dead ones, and old ones must not starve.
    private mutating func nextUnknown() -> Int? {
        takesNewestUnknown.toggle()
        if takesNewestUnknown, let newest = waitingUnknown.popLast() { return newest }
        return waitingPreempted.popFirst() ?? waitingUnknown.popFirst()
    }

    private mutating func openWaiting(_ site: Int, now: Timestamp, _ effects: inout Effects) {
        sites[site].isWaiting = false
        assignWork(site, now: now, &effects)
    }

    mutating func enqueue(_ domain: DomainIndex, at site: Int) {
        sites[site].queue.append(domain, domains[Int(domain.rawValue)].seat)
    }

    /// Takes the domain that has the next turn out of the site's queue, with its tickets.
    mutating func dequeue(_ domain: DomainIndex, at site: Int) {
        sites[site].queue.removeFirst()
        noteDequeued(domain, at: site)
    }

    mutating func noteDequeued(_ domain: DomainIndex, at site: Int) {
        domains[Int(domain.rawValue)].isQueued = false
        domains[Int(domain.rawValue)].ticketCount -= sites[site].tickets.removeValue(forKey: domain) ?? 0
    }

    /// Removes the domain that has the next turn.
    mutating func nextInTurn(at site: Int) -> DomainIndex? {
        dequeueStopped(at: site)
        return sites[site].queue.popFirst()
    }

    /// A stopped domain leaves the queue when its turn comes, so that an order need not visit any site.
    private mutating func dequeueStopped(at site: Int) {
        while let domain = sites[site].queue.peek(), !isSendable(domain) { dequeue(domain, at: site) }
    }

    /// The next entry for a site.
    mutating func take(_ site: Int) -> Work? {
        sites[site].stalledSince = nil
        if sites[site].isPooled { return takeByTicket(site) }
        while let domain = nextInTurn(at: site) {
            if let slot = scheduler.take(from: domain) {
                if scheduler.readyCount(of: domain) > 0 {
                    enqueue(domain, at: site)
                } else {
                    domains[Int(domain.rawValue)].isQueued = false
                }
                return work(slot, takingFresh: true)
            }
            domains[Int(domain.rawValue)].isQueued = false
        }
        return nil
    }

    // MARK: Connection events

    /// The connection is open and ready for a transaction.
    mutating func opened(_ worker: Int, at executorIndex: Int?, now: Timestamp, _ effects: inout Effects) {
        endOpening(worker)
        let site = workers[worker].site
        if workers[worker].share != .reachable { reachableCount += 1 }
        workers[worker].share = .reachable
        workers[worker].phase = .busy
        workers[worker].executorIndex = executorIndex
        sites[site].concurrency.opened()
        sites[site].lastFailure = nil
        sites[site].refusals = nil
        if !obstacles.isEmpty { for domain in sites[site].tickets.keys { obstacles[domain] = nil } }
        openMore(site, claimed: 1, now: now, &effects)
        openWaiting(now: now, &effects)
    }

    /// No host of the site accepted the connection.
    ///
    /// The failure is recorded for one entry, and the others are suspended with the site. If all hosts have
    /// refused all mail for `greetingPatience`, or none of them meets REQUIRETLS, the ready entries bounce.
    mutating func openingFailed(
        _ worker: Int, _ failure: HostFailure, isRefusalByAll: Bool, isFinal: Bool = false, now: Timestamp,
        _ effects: inout Effects
    ) {
        endOpening(worker)
        let (site, isPreempted) = (workers[worker].site, workers[worker].isPreempted)
        if workers[worker].share == .reachable { reachableCount -= 1 }
        forget(worker)
        if isStopping {
            sites[site].concurrency.openingAbandoned()
        } else if isPreempted {
            sites[site].concurrency.openingAbandoned()
            sites[site].isWaiting = true
            waitingPreempted.append(site)
        } else if sites[site].concurrency.openingFailed(
            spoke: !failure.isLocalReply, now: now, limits: settings.limits, using: &random)
        {
            counters.sitesFailed += 1
            sites[site].lastFailure = failure
            let patience = settings.greetingPatience
            // Hosts that refuse one address of a pool may accept the others.
            let refusals =
                isRefusalByAll && !sites[site].isPooled
                ? Site.Refusals(after: sites[site].refusals, now: now, longestGap: patience / 2) : nil
            sites[site].refusals = refusals
            noteObstacle(at: site)
            if isFinal || refusals.map({ now - $0.since >= patience }) == true {
                for _ in 0..<Self.suspensionBatch {
                    guard let work = take(site) else { break }
                    settle(PendingOutcome(work: work, cause: .returned(failure)), now: now, &effects)
                }
            } else if let work = take(site) {
                settle(PendingOutcome(work: work, cause: .failed(failure)), now: now, &effects)
            }
            rest(site, now: now)
        }
        removeIfUnused(site)
        openWaiting(now: now, &effects)
    }

    /// The worker had a connection, but then every host of the site refused or dropped the session.
    ///
    /// - Parameter work: The entry, if the failure came within its transaction.
    mutating func refusedByAllHosts(_ worker: Int, _ failure: HostFailure, during work: Work?, now: Timestamp)
    {
        let site = workers[worker].site
        if let work, restTenant(of: work, at: site, failure, now: now) { return }
        rest(site, after: failure, limits: settings.limits, now: now)
    }

    mutating func rest(_ site: Int, after failure: HostFailure, limits: ConcurrencyLimits, now: Timestamp) {
        sites[site].concurrency.rest(now: now, limits: limits, using: &random)
        sites[site].lastFailure = failure
        noteObstacle(at: site)
        rest(site, now: now)
    }

    /// Empties the site's queue. The next ticks suspend the entries.
    mutating func rest(_ site: Int, now: Timestamp) {
        if sites[site].isPooled { return revokeTickets(of: site) }
        for domain in sites[site].queue {
            domains[Int(domain.rawValue)].isQueued = false
            wakeLater(domain)
        }
        sites[site].queue.removeAll()
    }

    /// When the entry's dead route is probed again. An entry that failed only because the route was down is
    /// retried then, together with the route's other mail.
    mutating func routeRestEnd(of slot: Slot, now: Timestamp) -> Timestamp? {
        if case .pooled(let destination, _) = domains[Int(scheduler.domainIndex(slot).rawValue)].kind {
            return poolRetryTime(of: slot, destination, now: now)
        }
        guard case .site(let number, _) = domains[Int(scheduler.domainIndex(slot).rawValue)].kind,
            sites[number].concurrency.isRoute
        else { return nil }
        let own = sites[number].tenantRests[seatedTenant(of: scheduler.domainIndex(slot))]?.until
        return own ?? now > now ? own : sites[number].restEnd
    }

    /// The last connection failure of the entry's site.
    func lastFailure(of slot: Slot) -> HostFailure? {
        if let obstacle = obstacles[scheduler.domainIndex(slot)] { return obstacle }
        guard case .site(let site, _) = domains[Int(scheduler.domainIndex(slot).rawValue)].kind else {
            return nil
        }
        return sites[site].lastFailure
            ?? sites[site].tenantRests[seatedTenant(of: scheduler.domainIndex(slot))]?.failure
    }

    private mutating func endOpening(_ worker: Int) {
        guard case .opening(_, let place) = workers[worker].phase else {
            preconditionFailure("a connection opens once")
        }
        switch workers[worker].share {
        case .reachable: break
        case .unknown: openingUnknown.leave(place)
        case .probe: openingProbes.leave(place)
        }
    }

    /// The worker has finished with its connection.
    mutating func closed(_ worker: Int, now: Timestamp, _ effects: inout Effects) {
        let site = workers[worker].site
        sites[site].concurrency.closed()
        reachableCount -= 1
        forget(worker)
        assignWork(site, now: now, &effects)
        removeIfUnused(site)
        openWaiting(now: now, &effects)
    }

    private mutating func forget(_ worker: Int) {
        if let provider = workers[worker].provider {
            let count = providerCounts[provider, default: 1] - 1
            providerCounts[provider] = count == 0 ? nil : count
        }
        leaveServer(worker)
        workers[worker].phase = .ended
        if workers[worker].unrecordedCount == 0 { workers.remove(worker, leaving: .gone) }
    }
}
