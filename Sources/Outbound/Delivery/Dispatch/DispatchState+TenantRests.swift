import MailValues
import Pacing
import QueueEngine
import RoutingPolicy

/// Keeps one tenant away from a site that goes on for the others. See `TenantRests`.
extension DispatchState {
    func seatedTenant(of domain: DomainIndex) -> UInt16 { domains[Int(domain.rawValue)].seat.tenant }

    /// When the rest of each resting tenant ends, for each provider.
    func tenantRestEnds(now: Timestamp) -> [PaceKey: Timestamp] {
        var ends: [PaceKey: Timestamp] = [:]
        for site in sites.places where sites.holds(site) {
            for (tenant, rest) in sites[site].tenantRests.rests where rest.until > now && tenant != 0 {
                let key = sites[site].destination.paceKey(of: .tenant(tenants.name(of: tenant)))
                ends[key] = min(ends[key] ?? rest.until, rest.until)
            }
        }
        return ends
    }

    /// All hosts have failed, the last one within the entry's transaction. False if it is no tenant's fault.
    mutating func restTenant(of work: Work, at site: Int, _ failure: HostFailure, now: Timestamp) -> Bool {
        guard failure.reply.code == 421, let tenant = separableTenant(of: work, at: site),
            settings.pace.rules(matching: failure.reply, sites[site].paceKey).isEmpty
        else { return false }
        // Longer than the rest of a site, so that the mail of another tenant probes the site afterwards.
        let until = now + settings.limits.siteRestFirst * 2
        let steps = sites[site].tenantRests.begin(for: tenant, failure, until: until, now: now)
        guard steps == 0 else {
            var limits = settings.limits
            limits.siteRestLongest = min(
                limits.siteRestLongest, limits.siteRestFirst * steps / TenantRests.stepsInSiteRest)
            rest(site, after: failure, limits: limits, now: now)
            return true
        }
        let leaving = sites[site].queue.filter { seatedTenant(of: $0) == tenant }
        sites[site].queue.removeAll(where: Set(leaving).contains)
        for domain in leaving {
            noteDequeued(domain, at: site)
            wakeLater(domain)
        }
        return true
    }

    /// Whether an entry that got 421 on a kept connection must be the first one on a new connection.
    ///
    /// Otherwise it would wait for its tenant's next turn, and end another kept connection in each round.
    mutating func needsOwnConnection(_ work: Work, worker: Int) -> Bool {
        let site = workers[worker].site
        return separableTenant(of: work, at: site) != nil
            && sites[site].tenantRests.noteInterruption(of: work.id)
    }

    /// At MX hosts, mail without a tenant counts as one more tenant, if there are others.
    private func separableTenant(of work: Work, at site: Int) -> UInt16? {
        let tenant = seatedTenant(of: scheduler.domainIndex(work.slot))
        return tenant != 0 || sites[site].destination.isFromDNS && settings.relay?.hasCustomers == true
            ? tenant : nil
    }
}
