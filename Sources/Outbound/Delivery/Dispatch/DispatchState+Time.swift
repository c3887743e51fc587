import DequeModule
import MailValues
import Pacing
import QueueEngine

extension DispatchState {
    /// The interval between two checks of all sites and connections.
    static let round: Duration = .milliseconds(250)
    /// Entries that become due in one step.
    static let dueBatch = 1_024
    /// Slots that one step examines in a scan of the whole schedule.
    static let scanBatch = 4_096
    /// Domains that are woken in one step.
    static let wakeBatch = 16
    /// Domains without mail that are remembered, so that the next message needs no look-up.
    static let idleDomainLimit = 8_192

    /// Handles timeouts and due entries.
    ///
    /// - Parameter ahead: How far the wall clock is ahead of `now`.
    /// - Returns: True if work remains and the caller should tick again at once.
    mutating func tick(now: Timestamp, ahead: Duration, mayDeliver: Bool, _ effects: inout Effects) -> Bool {
        self.mayDeliver = mayDeliver
        // Full checks run once per round. Ticks in between only continue the batches.
        let isRound = now >= nextRound || isStopping
        if isRound {
            nextRound = now + Self.round
            watchOpenings(now: now, &effects)
            watchLookUps(now: now)
            closeIdleConnections(now: now, &effects)
            if pacer.isActive { resetUnclaimed(now: now, &effects) }
        }
        guard !isStopping else {
            if let abortAt, now >= abortAt { abortAll(&effects) }
            return false
        }
        let isCorrecting = correctDueTimes(ahead: ahead)
        let isResuming = continueResuming()
        var isMore = false
        if mayDeliver {
            var ready: [DomainIndex] = []
            isMore = scheduler.advance(to: now, limit: Self.dueBatch) {
                if ready.last != $0 { ready.append($0) }
            }
            for domain in ready { wake(domain, now: now, &effects) }
            if isRound { giveTransferTurns(now: now) }
            for _ in 0..<min(wakeQueue.count, Self.wakeBatch) {
                guard let domain = wakeQueue.popFirst() else { break }
                domains[Int(domain.rawValue)].isInWakeQueue = false
                wake(domain, now: now, &effects)
            }
            if pacer.isActive { resumePaced(isRound: isRound, now: now, &effects) }
            closeDueGroups(now: now, &effects)
            startSettlers(&effects)
            isMore = isMore || !wakeQueue.isEmpty
            // Resume sites that waited for the store or for a limit.
            if isRound {
                expireAtStalledSites(now: now, &effects)
                startCancelling(&effects)
                for site in sites.places where sites.holds(site) {
                    if !sites[site].queue.isEmpty {
                        assignWork(site, now: now, &effects)
                    } else if sites[site].isPooled {
                        forgetPooledSite(site, now: now)
                    }
                }
            }
        }
        openWaiting(now: now, &effects)
        startLookUps(now: now, &effects)
        if scheduler.idleDomainCount > Self.idleDomainLimit { forgetIdle() }
        return isMore || isCorrecting || isResuming
    }

    // MARK: Timeouts

    private mutating func watchOpenings(now: Timestamp, _ effects: inout Effects) {
        let limits = settings.limits
        for number in workers.places where workers.holds(number) {
            guard case .opening(let since, let place) = workers[number].phase else { continue }
            let age = now - since
            if place != .slow && age >= limits.patienceQuick {
                if becameSlow(workers[number].share, place) {
                    workers[number].phase = .opening(since: since, .slow)
                } else if place == .reserved {
                    workers[number].isPreempted = true
                }
            }
            let isPressed =
                switch workers[number].share {
                case .reachable: false
                case .unknown:
                    openingUnknown.isCrowded && !(waitingUnknown.isEmpty && waitingPreempted.isEmpty)
                case .probe: openingProbes.isCrowded && !waitingProbes.isEmpty
                }
            if isStopping || workers[number].isPreempted || age >= limits.patience(of: workers[number].share)
                || (isPressed && age >= limits.patienceUnderPressure)
            {
                workers[number].isCancelled = true
                effects.append(.cancelOpening(worker: number))
            }
        }
    }

    private mutating func becameSlow(_ share: SiteConcurrency.Share, _ place: TieredLimit.Tier) -> Bool {
        switch share {
        case .reachable: false
        case .unknown: openingUnknown.becameSlow(place)
        case .probe: openingProbes.becameSlow(place)
        }
    }

    private mutating func watchLookUps(now: Timestamp) {
        guard !lookUps.isEmpty else { return }
        let patience = settings.limits.patienceQuick
        let late = lookUps.filter { $0.value.place != .slow && now - $0.value.since >= patience }
        // Sorted, so that the same events give the same actions in every process.
        for (domain, lookUp) in late.sorted(by: { $0.key.rawValue < $1.key.rawValue }) {
            if resolving.becameSlow(lookUp.place) { lookUps[domain] = (lookUp.since, .slow) }
        }
    }

    private mutating func closeIdleConnections(now: Timestamp, _ effects: inout Effects) {
        // If reachable sites wait for the total limit, idle connections close early.
        let isCrowded = !waitingReachable.isEmpty && reachableCount >= settings.limits.connectionsTotal
        for number in workers.places where workers.holds(number) {
            if isStopping, case .awaitingRecord = workers[number].phase { close(number, &effects) }
            guard case .idle(let since) = workers[number].phase else { continue }
            if isStopping || isCrowded || now - since >= settings.limits.idleReuse {
                close(number, &effects)
            }
        }
    }

    // MARK: Shutdown

    /// Stops new attempts, closes idle connections and cancels connection attempts.
    mutating func stop(abortAt moment: Timestamp, now: Timestamp, _ effects: inout Effects) {
        isStopping = true
        abortAt = moment
        lookUpShares.dropWaiting()
        wakeQueue.removeAll()
        closeAllGroups(&effects)
        watchOpenings(now: now, &effects)
        closeIdleConnections(now: now, &effects)
    }

    private mutating func abortAll(_ effects: inout Effects) {
        for number in workers.places where workers.holds(number) {
            switch workers[number].phase {
            case .busy, .idle, .awaitingRecord: effects.append(.abort(worker: number))
            case .opening, .ended: break
            }
        }
    }

    /// No job is running, and no outcome is being stored.
    var hasNothingRunning: Bool {
        workers.count == 0 && settlerCount == 0 && lookUps.isEmpty && cancellations.nextSlot == nil
    }

    private mutating func forgetIdle() {
        var forgotten: [DomainIndex] = []
        scheduler.forgetIdleDomains { domain in
            guard Int(domain.rawValue) < domains.count, !domains[Int(domain.rawValue)].isResolving,
                !domains[Int(domain.rawValue)].isInWakeQueue, !transfers.waiting.contains(domain)
            else { return false }
            forgotten.append(domain)
            return true
        }
        for domain in forgotten {
            leaveSite(domain)
            transfers.forget(domain)
            domains[Int(domain.rawValue)] = DomainKnowledge()
        }
        for number in sites.places where sites.holds(number) { removeIfUnused(number) }
    }
}
