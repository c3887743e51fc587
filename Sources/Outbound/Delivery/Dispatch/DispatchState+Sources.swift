import MailValues
import QueueEngine
import SourceAddresses

/// Takes source addresses out of use, and back into use.
extension DispatchState {
    /// - Returns: The domains for `retryDeferred`: those whose pool lost an address, or that may have one again.
    mutating func adopt(
        _ conditions: [IPAddress: SourceCondition], _ effects: inout Effects
    ) -> Set<DomainIndex> {
        let starved = obstacles.keys.filter { isStarved($0) }
        guard let lost = sources.adopt(conditions) else { return [] }
        revokePoolTickets()
        reviewMoves()
        retireUnusable(&effects)
        var moved = Set(starved.filter { !isStarved($0) })
        for domain in moved { obstacles[domain] = nil }
        guard !lost.isEmpty else { return moved }
        for place in domains.indices {
            let domain = DomainIndex(rawValue: UInt32(place))
            guard let pool = sources.pool(poolNumber(domain)),
                lost.contains(where: { pool.weights[$0] != nil }),
                !settings.staysInside(scheduler.domain(domain), route: scheduler.route(domain))
            else { continue }
            moved.insert(domain)
        }
        return moved
    }

    /// A host replied that it blocks the worker's source address.
    ///
    /// - Returns: Whether the address is out of use for this provider, so that a retry would use another one.
    @discardableResult
    mutating func blocked(
        _ worker: Int, _ reply: Reply, causedBy message: QueueID?, _ effects: inout Effects
    ) -> Bool {
        let (source, target) = (
            sites[workers[worker].site].source, sites[workers[worker].site].destination.target
        )
        guard let address = source.address else { return false }
        let refusal = SourceReport.Refusal(of: address, by: target.provider, reply)
        if sources.note(refusal, causedBy: message) {
            for site in sites.places
            where sites.holds(site) && sites[site].source == source
                && sites[site].destination.target.provider == target.provider
            { revokeTickets(of: site) }
            retireUnusable(&effects)
        }
        return !sources.isUsable(address, for: target)
    }

    /// Ends the connections of pools for which `isOver` is true, each after its current message.
    mutating func retireWorkers(
        _ effects: inout Effects, where isOver: (IPAddress, SourceTable.Target, SourceTable) -> Bool
    ) {
        for worker in workers.places where workers.holds(worker) {
            if case .ended = workers[worker].phase { continue }
            let site = workers[worker].site
            guard let address = sites[site].source.address,
                isOver(address, sites[site].destination.target, sources)
            else { continue }
            retire(worker, &effects)
        }
    }

    /// Ends a connection after its current message.
    mutating func retire(_ worker: Int, _ effects: inout Effects) {
        workers[worker].isRetired = true
        switch workers[worker].phase {
        case .idle, .awaitingRecord: close(worker, &effects)
        case .opening, .busy, .ended: break
        }
    }

    private mutating func retireUnusable(_ effects: inout Effects) {
        retireWorkers(&effects) { address, target, sources in !sources.isUsable(address, for: target) }
    }

    private mutating func isStarved(_ domain: DomainIndex) -> Bool {
        guard case .pooled(let destination, _) = domains[Int(domain.rawValue)].kind else { return false }
        return sources.rotation(of: poolNumber(domain), to: destination.target).addresses.isEmpty
    }
}
