import DequeModule
import MailValues
import Pacing
import QueueEngine
import SourceAddresses

/// The state machine that decides which entry is sent over which connection, and when.
///
/// Each event is a mutating method that gets the time as an argument and appends actions to `Effects`. The
/// machine does no I/O and holds no task, connection or continuation. The same seed and events always give
/// the same actions.
struct DispatchState: ~Copyable, Sendable {
    var scheduler = Scheduler()
    var settings: DeliverySettings
    /// Increases with each change of the settings. Lookup results from earlier settings are discarded.
    var settingsNumber = 0
    /// The retry schedules under which entries were scheduled, newest last.
    var schedules: [RetrySchedule]
    /// Set if a stored due time was too far in the future to be right.
    var dueCorrection: DueCorrection?
    var random: SplitMix
    var fresh: FreshCache
    var fingerprints = FingerprintIndex()
    /// Fingerprints for which messages were already on hold when they were scheduled. Each is reported once.
    var campaignHolds: Set<Fingerprint> = []
    var counters = DeliveryCounters()
    var logins = LoginRests()
    var archiveFailures: [Mailbox: ArchiveFailure] = [:]

    /// By `DomainIndex`.
    var domains: [DomainKnowledge] = []
    var routeHosts = RouteHosts()
    var sites = NumberedValues<Site>()
    var siteNumbers: [SiteKey: Int] = [:]
    var workers = NumberedValues<Worker>()
    var sources: SourceTable
    var pacer: Pacer
    var tenants: Tenants
    var paceWaits = PaceWaits()
    var unshared = UnsharedMail()
    var moving = MovingMail()
    /// The domains whose suspended entries the next ticks make ready, and where that scan continues.
    var resuming: (domains: Set<DomainIndex>, slot: Int) = ([], 0)
    /// The stored counts are in `pacer`.
    var hasLoadedPace = false
    /// Why the mail of a pool cannot go to a domain, as of its last attempt.
    var obstacles: [DomainIndex: HostFailure] = [:]

    var resolving: TieredLimit
    var lookUpShares: LookUpShares
    var transfers: TransferRoom
    var lookUps: [DomainIndex: (since: Timestamp, place: TieredLimit.Tier)] = [:]

    var openingUnknown: TieredLimit
    var openingProbes: TieredLimit
    /// Open and opening connections to reachable sites.
    var reachableCount = 0
    var providerCounts: [ProviderKey: Int] = [:]
    /// The open connections to hosts from DNS, oldest first.
    var serverWorkers: [Server: [Int]] = [:]
    /// Sites that wait because a connection limit is reached, one queue per share.
    var waitingReachable: Deque<Int> = []
    var waitingUnknown: Deque<Int> = []
    /// Sites whose first attempt was preempted. They are not preempted again.
    var waitingPreempted: Deque<Int> = []
    var takesNewestUnknown = true
    var waitingProbes: Deque<Int> = []

    /// Domains with ready entries that the next ticks wake in batches.
    var wakeQueue: Deque<DomainIndex> = []
    /// Outcomes that wait for a `settle` job, grouped by message.
    var pendingOutcomes: Deque<[PendingOutcome]> = []
    /// Failures that wait for the other entries of their message, so that the sender gets one report.
    var failureGroups: [QueueID: [PendingOutcome]] = [:]
    var groupDeadlines: Deque<(until: Timestamp, id: QueueID)> = []
    var settlerCount = 0
    /// Where the search for overdue entries of stalled sites continues.
    var overdueScanSlot = 0

    /// Outcomes that the store refused.
    var unrecorded: [Record] = []
    var unrecordedNext = Timestamp(milliseconds: .min)

    /// Messages whose envelope a queue operation is rewriting. Other operations skip them.
    var amending: Set<QueueID> = [] { didSet { amendingVersion &+= 1 } }
    /// While it stays the same, no rewriting has begun or ended.
    private(set) var amendingVersion = 0

    /// The sizes of the messages in quarantine. They are not in the schedule.
    var quarantined: [QueueID: Int] = [:]
    /// The tenants of those that have one.
    var quarantineTenants: [QueueID: String] = [:]
    /// Those of them that are bounces to own senders.
    var undeliverableBounces: Set<QueueID> = []
    /// Those of them that a full quarantine deletes first.
    var expendable: Set<QueueID> = []
    /// The dropped messages, and when each was dropped. They are neither in the schedule nor in quarantine.
    var dropped: [QueueID: Timestamp] = [:]
    var droppedShares = DroppedShares()

    var heldForReview = HeldForReview()
    var cancellations = Cancellations()

    /// Everything that the store held at the start is scheduled.
    var isRebuilt = false

    /// False while delivery is paused or the store cannot record outcomes.
    var mayDeliver = true

    /// Once set, no new attempt starts. Connections that are still open at `abortAt` are reset.
    var isStopping = false
    var nextRound = Timestamp(milliseconds: .min)
    var abortAt: Timestamp?

    init(settings: DeliverySettings, seed: UInt64) {
        self.settings = settings
        schedules = [settings.retry]
        sources = SourceTable(settings.pools)
        (pacer, tenants) = (Pacer(settings.pace), Tenants(settings.pace))
        random = SplitMix(seed: seed)
        fresh = FreshCache(octetLimit: settings.freshOctetLimit)
        transfers = TransferRoom(octets: settings.transferOctetLimit)
        let limits = settings.limits
        resolving = TieredLimit(
            quickLimit: limits.resolvingQuick, slowLimit: limits.resolvingSlow,
            reservedLimit: limits.resolvingQuick / 4)
        lookUpShares = LookUpShares(share: limits.resolvingQuick / 8)
        openingUnknown = TieredLimit(
            quickLimit: limits.openingUnknown, slowLimit: limits.openingSlow,
            reservedLimit: limits.openingNewest)
        openingProbes = TieredLimit(quickLimit: limits.openingProbes, slowLimit: limits.openingProbesSlow)
    }

    // MARK: New mail

    /// Schedules a message and starts its delivery.
    ///
    /// - Parameter executorIndex: The executor that received the message.
    mutating func arrived(
        _ envelope: Envelope, content: [[UInt8]], at executorIndex: Int?, mayDeliver: Bool, now: Timestamp,
        ahead: Duration, _ effects: inout Effects
    ) {
        var ready: [DomainIndex] = []
        admit(envelope, content: content, now: now, ahead: ahead, ready: &ready)
        if envelope.adopted != nil, pacer.hasShares { noteAdoption(of: envelope.id, now: now) }
        if !sources.members.staying.isEmpty {
            considerMove(of: envelope, ready: ready, now: now, ahead: ahead)
        }
        for domain in ready {
            if mayDeliver { wake(domain, near: executorIndex, now: now, &effects) } else { wakeLater(domain) }
        }
    }

    /// Schedules a message that was in the store at startup. A later tick starts its delivery.
    mutating func restored(_ envelope: Envelope, now: Timestamp, ahead: Duration) {
        var ready: [DomainIndex] = []
        admit(envelope, content: nil, now: now, ahead: ahead, ready: &ready)
        for domain in ready where !domains[Int(domain.rawValue)].isQueued { wakeLater(domain) }
    }

    /// Adds a message to the schedule, unless it is already there.
    ///
    /// - Parameters:
    ///   - ahead: How far the wall clock, which the envelope uses, is ahead of `now`.
    ///   - ready: Collects the domains that got a ready entry.
    private mutating func admit(
        _ envelope: Envelope, content: [[UInt8]]?, now: Timestamp, ahead: Duration, ready: inout [DomainIndex]
    ) {
        // A message that was offered to another node may be delivered by that node.
        guard !isStopping, envelope.offered == nil, !scheduler.knows(envelope.id) else { return }
        guard !envelope.isQuarantined else {
            dropped[envelope.id] = envelope.drop?.since
            if envelope.drop != nil { droppedShares.add(envelope) }
            quarantined[envelope.id] = envelope.drop == nil ? envelope.sizeOctets : nil
            quarantineTenants[envelope.id] = envelope.drop == nil ? envelope.keeper.tenant : nil
            if envelope.isExpendable, envelope.drop == nil { expendable.insert(envelope.id) }
            if envelope.isMissedBounce, envelope.drop == nil { undeliverableBounces.insert(envelope.id) }
            return
        }
        index(envelope)
        heldForReview.add(envelope.id, firstHold: envelope.hold)
        let schedule = settings.retry
        let dated = content == nil ? redatedAtStart(envelope, now: now + ahead) : envelope
        var terms = Scheduler.Terms(
            deadline: schedule.deadline(of: dated) - ahead,
            noticeAt: schedule.noticeAt(of: dated).map { $0 - ahead },
            sizeOctets: envelope.sizeOctets, priority: envelope.priority, isHeld: envelope.hold != nil,
            pool: PoolID(rawValue: UInt16(sources.number(of: envelope.pool))))
        // RFC 8689 §5: a bounce must not be lost because its way back lacks REQUIRETLS.
        terms.tls = envelope.tls == .required && envelope.reversePath == .null ? .standard : envelope.tls
        terms.share = QueueShare(envelope)
        if pacer.isActive || terms.share != nil {
            terms.tenant = tenants.number(
                account: envelope.origin.account, sender: envelope.reversePath.mailbox?.domain,
                owner: envelope.tenantToOutside)
        }
        let recipients = envelope.recipients
        if settings.needsOneEntry(for: envelope) {
            var first: EntryStart?
            for index in recipients.indices where recipients[index].progress.state == .waiting {
                first.join(recipients[index].progress)
            }
            guard let first else { return }
            let recipient = recipients[0]
            terms.route = settings.routeName(envelope.route, for: recipient, of: envelope)
            let slot = add(envelope, terms, recipient, first, now: now, ahead: ahead, ready: &ready)
            keep(envelope, content, slots: [slot])
            return
        }
        let waiting = recipients.indices.filter { recipients[$0].progress.state == .waiting }
        let slots = settings.entries(for: waiting, of: envelope).map { entry in
            var start: EntryStart?
            for index in entry.recipients { start.join(recipients[index].progress) }
            let own = self.terms(terms, of: entry)
            return add(
                envelope, own, recipients[entry.recipients[0]], start ?? EntryStart(), now: now, ahead: ahead,
                ready: &ready)
        }
        keep(envelope, content, slots: slots)
    }

    private mutating func add(
        _ envelope: Envelope, _ terms: Scheduler.Terms, _ recipient: Recipient, _ start: EntryStart,
        now: Timestamp,
        ahead: Duration, ready: inout [DomainIndex]
    ) -> Slot {
        let storedDue = start.due(notBefore: envelope.notBefore)
        var (start, terms) = (start, terms)
        let domain = recipient.mailbox.domain
        setStream(in: &terms, for: recipient, of: envelope)
        if terms.tenant != 0, settings.staysInside(domain, route: terms.route) { terms.tenant = 0 }
        start.earliest = retryDue(start.earliest, now: now + ahead)
        let added = scheduler.add(
            envelope.id, terms: terms, domain: domain,
            due: start.due(notBefore: envelope.notBefore(now: now + ahead)).map { $0 - ahead },
            failures: start.failures, now: now)
        if let time = envelope.requestedStart, time > now + ahead { scheduler.markScheduled(added.slot) }
        if let storedDue { keepIfImplausible(storedDue, of: added.slot, now: now, ahead: ahead) }
        noteEntry(of: added.domain, for: recipient)
        if added.isReady { ready.append(added.domain) }
        return added.slot
    }

    /// Caches the content for the first attempt. Mail for sites that are not known to be reachable is cached
    /// only while at most a quarter of the cache is in use.
    private mutating func keep(_ envelope: Envelope, _ content: [[UInt8]]?, slots: [Slot]) {
        guard let content, !content.isEmpty, envelope.hold == nil, fresh.hasCapacity(for: envelope.sizeOctets)
        else { return }
        let message = FreshMessage(envelope: envelope, content: content)
        for slot in slots {
            let index = scheduler.domainIndex(slot)
            guard isSendable(index) else { continue }
            if !isReachable(index) && fresh.octets > fresh.octetLimit / 4 { continue }
            fresh.insert(message, for: slot, entryCount: slots.count)
        }
    }

    /// Lets one of the next ticks wake the domain.
    mutating func wakeLater(_ domain: DomainIndex) {
        guard !domains[Int(domain.rawValue)].isInWakeQueue else { return }
        domains[Int(domain.rawValue)].isInWakeQueue = true
        wakeQueue.append(domain)
    }

    /// Expires all lookup results. Mail uses the old site until the new result arrives.
    mutating func expireKnowledge() {
        routeHosts = RouteHosts()
        for place in domains.indices {
            switch domains[place].kind {
            case .site(let site, _): domains[place].kind = .site(site, until: Timestamp(milliseconds: .min))
            case .pooled(let hosts, _):
                domains[place].kind = .pooled(hosts, until: Timestamp(milliseconds: .min))
            case .unknown, .never, .resting: domains[place].kind = .unknown
            }
        }
    }

    var status: DeliveryStatus {
        var status = DeliveryStatus()
        status.counters = counters
        status.messages = scheduler.messageCount
        status.waiting = scheduler.waitingCount
        status.ready = scheduler.readyCount
        status.waitingForMemory = entriesWaitingForMemory
        status.inFlight = scheduler.inFlightCount
        status.held = scheduler.heldCount
        status.heldForReview = heldForReview.counts
        status.quarantined = quarantined.count
        status.undeliverableBounces = undeliverableBounces.count
        status.unreturnable = expendable.count
        status.octets = scheduler.octets
        status.connections = reachableCount
        status.sites = sites.count
        for number in sites.places where sites.holds(number) {
            status.connectionsIdle += sites[number].idle.count
            if case .dead = sites[number].concurrency.health { status.sitesResting += 1 }
        }
        status.refusedLogins = logins.refused
        status.archiveFailures = archiveFailures
        return status
    }

    private func isReachable(_ domain: DomainIndex) -> Bool {
        if case .pooled = domains[Int(domain.rawValue)].kind { return obstacles[domain] == nil }
        guard case .site(let number, _) = domains[Int(domain.rawValue)].kind else { return false }
        return sites[number].concurrency.health == .reachable
    }
}

extension Envelope {
    /// The tenant that sends or forwards the message to the outside.
    fileprivate var tenantToOutside: String? {
        guard let approach = recipients.first(where: { $0.approach?.receiver == nil })?.approach else {
            return recipients.first?.approach == nil ? tenant : nil
        }
        return (approach.aliases.last { $0.owner != nil }?.owner ?? approach.sender)?.tenant
    }
}

/// When an entry may first be tried, from the progress of its recipients.
private struct EntryStart {
    var earliest: Timestamp?
    var failures = 0

    func due(notBefore: Timestamp?) -> Timestamp? {
        guard let notBefore else { return earliest }
        return earliest.map { max($0, notBefore) } ?? notBefore
    }
}

extension EntryStart? {
    fileprivate mutating func join(_ progress: Recipient.Progress) {
        let next = progress.nextAttempt
        guard var start = self else {
            self = EntryStart(earliest: next, failures: Int(progress.attempts))
            return
        }
        start.earliest = start.earliest.flatMap { earliest in next.map { min(earliest, $0) } }
        start.failures = max(start.failures, Int(progress.attempts))
        self = start
    }
}
