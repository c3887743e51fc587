import DequeModule
import MailValues
import QueueEngine

/// Entries that wait behind connections which hang. They get no attempt, so no attempt can expire them.
///
/// While a site takes mail, its overdue entries keep their turn. After a long downtime, all mail is overdue.
extension DispatchState {
    /// A site that takes no entry for this long, or for the first retry delay, is stalled.
    static let stallLongest: Duration = .seconds(60)

    /// Records one batch of expiries and delay notices. Call it once per round.
    mutating func expireAtStalledSites(now: Timestamp, _ effects: inout Effects) {
        let patience = min(Self.stallLongest, settings.retry.retryDelayFirst)
        let atSites = domainsAtStalledSites(for: patience, now: now)
        let shares = transfers.stalled(for: patience, now: now)
        guard !atSites.isEmpty || !shares.isEmpty else { return }
        let start = overdueScanSlot < scheduler.slotEnd ? overdueScanSlot : 0
        overdueScanSlot = min(start + Self.scanBatch, scheduler.slotEnd)
        let slots = scheduler.overdue(in: start..<overdueScanSlot, now: now).filter { slot in
            let domain = scheduler.domainIndex(slot)
            let isInStalledLine =
                transfers.waiting.contains(domain) && shares.contains(transferShare(of: domain))
            return (atSites.contains(domain) || isInStalledLine) && isSendable(domain)
        }
        // All are taken first, so that the entries of one message share a report.
        for slot in slots { scheduler.take(slot) }
        for slot in slots {
            let outcome = PendingOutcome(work: work(slot, takingFresh: true), cause: .overdue)
            settle(outcome, now: now, &effects)
        }
    }

    private mutating func domainsAtStalledSites(for patience: Duration, now: Timestamp) -> Set<DomainIndex> {
        var stalled: Set<DomainIndex> = []
        for site in sites.places where sites.holds(site) {
            guard sites[site].waitsForOpenConnections else {
                sites[site].stalledSince = nil
                continue
            }
            let since = sites[site].stalledSince ?? now
            sites[site].stalledSince = since
            if now - since >= patience { stalled.formUnion(sites[site].queue) }
        }
        return stalled
    }
}

extension Site {
    /// Its own, or those that fill a limit. A first connection attempt is left alone, because it has its own timeout.
    fileprivate var waitsForOpenConnections: Bool {
        guard !queue.isEmpty else { return false }
        return concurrency.open > 0
            || concurrency.health == .reachable && concurrency.opening == 0 && (isWaiting || waitsForPace)
    }
}
