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
        let stalled = stalledDomains(now: now)
        guard !stalled.isEmpty else { return }
        let start = overdueScanSlot < scheduler.slotEnd ? overdueScanSlot : 0
        overdueScanSlot = min(start + Self.scanBatch, scheduler.slotEnd)
        for slot in scheduler.takeOverdue(start..<overdueScanSlot, of: stalled, now: now) {
            let outcome = PendingOutcome(work: work(slot, takingFresh: true), cause: .overdue)
            settle(outcome, now: now, &effects)
        }
    }

    private mutating func stalledDomains(now: Timestamp) -> Set<DomainIndex> {
        let patience = min(Self.stallLongest, settings.retry.retryDelayFirst)
        var stalled = Set(transfers.stalled(for: patience, now: now).filter { isSendable($0) })
        for site in sites.places where sites.holds(site) {
            guard sites[site].waitsForOpenConnections else {
                sites[site].stalledSince = nil
                continue
            }
            let since = sites[site].stalledSince ?? now
            sites[site].stalledSince = since
            if now - since >= patience { stalled.formUnion(sites[site].queue.filter { isSendable($0) }) }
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
