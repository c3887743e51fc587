import MailValues
import QueueEngine
import RoutingPolicy
import SourceAddresses

/// The recipients of one message that have the same domain, route and pool.
struct PlannedEntry {
    let domain: Domain
    /// For `RouteTable.choosing`.
    let route: String?
    let pool: String?
    var recipients: [Int] = []
    /// No other entry of the message is for this domain.
    var coversDomain = true
}

extension DeliverySettings {
    private struct Way: Hashable {
        let domain: Domain
        let senderRoute: String?
        let addressRoute: Route?
        let pool: String?
    }

    /// Whether all recipients are in one domain, and take the route and the pool of the envelope.
    func needsOneEntry(for envelope: Envelope) -> Bool {
        guard let first = envelope.recipients.first else { return true }
        let (domain, receiver) = (first.mailbox.domain, first.approach?.receiver)
        return !first.isAliasTarget
            && envelope.recipients.dropFirst().allSatisfy {
                $0.mailbox.domain == domain && !$0.isAliasTarget && $0.approach?.receiver == receiver
            }
            && routes.addressRoutes(in: domain, withClaims: true).isEmpty
            && (first.approach != nil || !hasProof(domain))
    }

    func entries(for indices: [Int], of envelope: Envelope) -> [PlannedEntry] {
        var (entries, places, counts) = ([PlannedEntry](), [Way: Int](), [Domain: Int]())
        for index in indices {
            let recipient = envelope.recipients[index]
            var (route, pool) = (envelope.route, envelope.pool)
            if recipient.isAliasTarget {
                let path = envelope.path(of: recipient)
                (route, pool) = (
                    path.wayOut(chosen: route, ofAlias: routeOfAlias),
                    path.wayOut(chosen: pool, ofAlias: poolOfAlias)
                )
            }
            route = routeName(route, for: recipient, of: envelope)
            let own = routes.choosing(route).addressRoute(for: recipient.mailbox)
            let way = Way(
                domain: recipient.mailbox.domain, senderRoute: route, addressRoute: own?.route, pool: pool)
            let place = places[way] ?? entries.count
            if place == entries.count {
                places[way] = place
                counts[way.domain, default: 0] += 1
                let name = own.flatMap { routeName($0.name, for: recipient, of: envelope) } ?? route
                entries.append(PlannedEntry(domain: way.domain, route: name, pool: pool))
            }
            entries[place].recipients.append(index)
        }
        for place in entries.indices { entries[place].coversDomain = counts[entries[place].domain] == 1 }
        return entries
    }
}

extension DispatchState {
    mutating func terms(_ shared: Scheduler.Terms, of entry: PlannedEntry) -> Scheduler.Terms {
        var terms = shared
        terms.pool = PoolID(rawValue: UInt16(sources.number(of: entry.pool)))
        (terms.route, terms.recipients) = (entry.route, entry.coversDomain ? nil : entry.recipients)
        return terms
    }

    /// Replaces an entry in flight with one for each route that its recipients have now.
    mutating func regroup(_ work: Work, of envelope: Envelope, now: Timestamp, _ effects: inout Effects) {
        var shared = scheduler.terms(of: work.slot)
        shared.share = QueueShare(envelope)
        var ready: [DomainIndex] = []
        for var entry in settings.entries(for: envelope.waitingIndices(of: work), of: envelope) {
            if work.recipients != nil { entry.coversDomain = false }
            var own = terms(shared, of: entry)
            let recipient = envelope.recipients[entry.recipients[0]]
            setStream(in: &own, for: recipient, of: envelope)
            let added = scheduler.add(
                work.id, terms: own, domain: entry.domain, due: nil, failures: work.failures, now: now)
            noteEntry(of: added.domain, for: recipient)
            if added.isReady { ready.append(added.domain) }
        }
        scheduler.finish(work.slot)
        for domain in ready {
            if mayDeliver { wake(domain, now: now, &effects) } else { wakeLater(domain) }
        }
    }
}
