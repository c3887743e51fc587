import DequeModule
package import MailValues
package import Pacing
import QueueEngine
import RoutingPolicy
import SMTPProtocol
import SourceAddresses
import Telemetry

extension Dispatcher {
    /// A crash forgets the messages of this time, so a daily limit can be exceeded by that many.
    static let paceStoreInterval = Duration.seconds(5)
    /// Different refusals of one attempt that are compared with the rules.
    private static let repliesMost = 8

    /// Each source address and tenant at each provider with mail or a limit in use. The longest queue comes first.
    package func paceOverview(provider: String?) -> PaceOverview {
        let (now, ahead) = (seams.clock.now, seams.clock.ahead)
        let (pacer, loads, unshared, rests) = state.withLock {
            ($0.pacer, $0.paceLoads, $0.unshared.keys.compactMap(\.share), $0.tenantRestEnds(now: now))
        }
        let name = provider.map(SourceTable.Target.name)
        let rows = Set(pacer.keys + loads.keys).union(unshared + (name == nil ? [] : pacer.sharedWarmUpKeys))
            .union(rests.keys)
            .filter { name ?? $0.provider == $0.provider }
            .map { key in
                var row = pacer.row(key, now: now, ahead: ahead)
                (row.connections, row.ready) = loads[key] ?? (0, 0)
                row.waitsFor =
                    row.waitsFor
                    ?? rests[key].map { "the next attempt after a 421, at \(($0 + ahead).rfc3339)" }
                return row
            }
        return PaceOverview(
            rows: rows.sorted { ($1.ready, $0.provider, $0.source) < ($0.ready, $1.provider, $1.source) })
    }

    /// Ends the rules in force for a provider and the wait for earlier holders of its rates, and retries its mail.
    package func resumePace(provider: String, by who: String) -> PaceOverview {
        let (name, now) = (SourceTable.Target.name(provider), seams.clock.now)
        let (count, domains) = state.withLock { state in
            let domains = state.domains(of: [name])
            let isWaived = !domains.isEmpty && state.pacer.waiveEarlierCounts(provider: name)
            if isWaived { state.unshared.forget(provider: name) }
            return (state.pacer.resume(provider: name, now: now) + (isWaived ? 1 : 0), domains)
        }
        if count > 0 {
            retryDeferred(of: domains)
            var event = Event(.pace, at: seams.clock.wallTime)
            event.add("provider", name)
            event.add("state", "resumed")
            event.add("by", who)
            seams.events.write(event.encoded())
        }
        return PaceOverview(rows: paceOverview(provider: name).rows, endedRules: count)
    }

    /// Compares a host's refusals with the rules.
    func learn(from replies: [Reply], in session: SiteSession) {
        guard !replies.isEmpty else { return }
        let key = session.destination.paceKey(from: session.poolAddress.map { .fixed($0) } ?? .standard)
        var seen: Set<Reply> = []
        for reply in replies where seen.count < Self.repliesMost && seen.insert(reply).inserted {
            let now = seams.clock.now
            let rule = change { state, effects in state.learn(from: reply, key, now: now, &effects) }
            if let rule { log(rule, key, after: reply) }
        }
    }

    /// Applies the rules that blame the sender's domain or a link, and returns the refusals that they match.
    func blame(
        for replies: [Reply], _ stream: @autoclosure () -> MailStream, _ work: Work,
        at destination: Destination
    ) -> Set<Reply> {
        guard !replies.isEmpty else { return [] }
        let (pace, provider) = state.withLock {
            ($0.settings.pace, $0.settings.relay?.provider ?? ProviderName())
        }
        var (seen, blaming) = (Set<Reply>(), Set<Reply>())
        for reply in replies where seen.count < Self.repliesMost && seen.insert(reply).inserted {
            guard let blame = pace.rules(matching: reply, destination.paceKey(from: .standard)).first?.blames,
                blame != .address
            else { continue }
            blaming.insert(reply)
            let isShared = blame == .domain && stream().isSharedDomain(namedIn: reply, provider)
            let origin = isShared ? .sharedDomain : stream().origin(blamedFor: blame)
            let (key, now) = (destination.paceKey(of: origin), seams.clock.now)
            let (begun, record) = state.withLock { $0.blame(key, for: reply, to: work, now: now) }
            if let begun { log(begun, key, after: reply) }
            if let record { shareBlame(record) }
        }
        return blaming
    }

    /// Applies the rules that other nodes have put in force for a sender's domain or a mailing.
    package func adoptBlame(_ records: [[UInt8]]) {
        let now = seams.clock.now
        for record in records {
            guard let begun = state.withLock({ $0.pacer.adoptBlame(record, now: now) }) else { continue }
            state.withLock { $0.separateBlamed(begun.key) }
            log(begun.rule, begun.key, after: begun.reply)
        }
    }

    /// Counts the recipients of a tenant that the provider does not know.
    func noteRecipients(
        _ outcomes: [TransactionOutcome.RecipientOutcome], of work: Work, at destination: Destination
    ) {
        let watched = state.withLock { state -> PaceKey? in
            guard let key = state.tenantKey(state.scheduler.domainIndex(work.slot), destination) else {
                return nil
            }
            return state.settings.pace.watchesRecipients(of: key) ? key : nil
        }
        guard let key = watched else { return }
        let now = seams.clock.now
        for outcome in outcomes {
            let refusal: Reply?
            switch outcome {
            case .delivered: refusal = nil
            case .refused(let reply, "RCPT") where reply.code >= 500: refusal = reply
            case .refused, .lost: continue
            }
            if let rule = state.withLock({ $0.pacer.noteRecipient(refusal: refusal, key, now: now) }),
                let refusal
            {
                log(rule, key, after: refusal)
            }
        }
    }

    private func log(_ rule: ReplyRule, _ key: PaceKey, after reply: Reply) {
        var event = Event(.pace, at: seams.clock.wallTime)
        event.add("provider", key.provider)
        event.add("source", key.origin.description)
        event.add("state", rule.pauses ? "paused" : "slowed")
        event.add("rule", rule.name)
        event.add("seconds", .number(rule.duration.components.seconds))
        event.add("reply", reply.eventText)
        seams.events.write(event.encoded())
    }

    // MARK: The store

    /// If the notes cannot be read, the counts begin again.
    func loadPace() {
        let (now, ahead) = (seams.clock.now, seams.clock.ahead)
        seams.store.readRecords(under: Pacer.notePrefix) { key, note in
            let isWhole = state.withLock { $0.pacer.restore(key: key, note: note, ahead: ahead, now: now) }
            if !isWhole { throw RecordError.malformed }
        }
        state.withLock { $0.hasLoadedPace = true }
    }

    /// What the next node needs to go on with these floating addresses.
    package func paceRecords(of addresses: Set<IPAddress>) -> [[UInt8]] {
        let ahead = seams.clock.ahead
        return state.withLock { $0.pacer.records(of: addresses, ahead: ahead) }
    }

    package func adoptPace(_ records: [[UInt8]], of addresses: Set<IPAddress>) {
        let (now, ahead) = (seams.clock.now, seams.clock.ahead)
        change { state, _ in
            for record in records { state.pacer.adopt(record, of: addresses, ahead: ahead, now: now) }
        }
    }

    /// Nil if nothing has changed.
    func paceNotes() -> [QueueChange]? {
        let (now, ahead) = (seams.clock.now, seams.clock.ahead)
        let notes = state.withLock { state in
            state.pacer.forgetIdle(now: now)
            if state.paceWaits.isEmpty { state.pacer.stopIfUnneeded(now: now) }
            state.unshared.adopted = state.unshared.adopted.filter {
                $1.until > now && state.scheduler.knows($0)
            }
            return state.pacer.takeNotes(ahead: ahead)
        }
        return notes.isEmpty ? nil : notes.map { .note(key: $0.key, value: $0.value) }
    }

    func storePace() async {
        if let notes = paceNotes() { try? await seams.store.commit(notes) }
    }
}

extension DispatchState {
    /// The limit that an entry waits for. For a pool: the first one, if all its addresses wait.
    mutating func paceObstacle(of slot: Slot, now: Timestamp, ahead: Duration) -> HostFailure? {
        let domain = scheduler.domainIndex(slot)
        guard pacer.isActive, let destination = destination(of: domain) else { return nil }
        let pacer = pacer
        let limits = sourceAddresses(of: domain, destination).map {
            pacer.obstacle(for: destination.paceKey(from: $0), now: now, ahead: ahead)
        }
        let ofTenant = senderKeys(domain, destination).compactMap {
            pacer.obstacle(for: $0, now: now, ahead: ahead)
        }.last
        guard let text = ofTenant ?? (limits.contains(nil) ? nil : limits.first ?? nil) else { return nil }
        return HostFailure(
            reply: Reply(451, .congestion, "Waiting for \(text)"), host: nil, isLocalReply: true)
    }

    var paceLoads: [PaceKey: (connections: Int, ready: Int)] {
        var loads: [PaceKey: (connections: Int, ready: Int)] = [:]
        for site in sites.places where sites.holds(site) {
            var ready = 0
            for domain in sites[site].queue where isSendable(domain) {
                let count = min(scheduler.readyCount(of: domain), sites[site].tickets[domain] ?? .max)
                ready += count
                for key in senderKeys(domain, sites[site].destination) {
                    loads[key, default: (0, 0)].ready += count
                }
            }
            guard ready > 0 || sites[site].concurrency.isInUse else { continue }
            loads[sites[site].paceKey, default: (0, 0)].connections += sites[site].concurrency.open
            loads[sites[site].paceKey]?.ready += ready
        }
        for domain in paceWaits.domains.keys {
            guard isSendable(domain), let destination = destination(of: domain) else { continue }
            for key in senderKeys(domain, destination) {
                loads[key, default: (0, 0)].ready += scheduler.readyCount(of: domain)
            }
        }
        return loads
    }

    func domains(of providers: Set<String>) -> Set<DomainIndex> {
        var found: Set<DomainIndex> = []
        for place in domains.indices {
            let domain = DomainIndex(rawValue: UInt32(place))
            if let hosts = destination(of: domain), providers.contains(hosts.paceProvider) {
                found.insert(domain)
            }
        }
        return found
    }
}

extension EnhancedStatus {
    /// RFC 3463 §3.5: mail system congestion. Here, a limit of this node.
    static let congestion = EnhancedStatus(4, 4, 5)
}

extension Recipient {
    /// The last attempt ended with something other than a limit of this node.
    var wasAsked: Bool {
        progress.lastReply.map { $0.enhanced != .congestion || progress.lastHost != nil } ?? false
    }

    /// An earlier refusal stays visible.
    func result(_ index: Int, waitingFor limit: String) -> RecipientResult {
        guard wasAsked, let reply = progress.lastReply else {
            return RecipientResult(
                index: index, kind: .deferred, reply: Reply(451, .congestion, "Waiting for \(limit)"))
        }
        return RecipientResult(
            index: index, kind: .deferred,
            HostFailure(reply: reply, host: progress.lastHost, isLocalReply: true))
    }
}
