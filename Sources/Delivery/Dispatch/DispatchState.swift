import DequeModule
import MailValues
import QueueEngine

/// Everything the dispatcher knows, behind one lock: short steps, no waiting, no disk.
///
/// Domains lead to sites, sites to connections. Each step says in `effects` what is to be done once the lock
/// is free.
struct DispatchState: ~Copyable, Sendable {
    var scheduler = Scheduler()
    var settings: DeliverySettings
    /// Counts the settings: what was found out under earlier ones is not believed.
    var settingsNumber = 0
    /// Under which entries were scheduled, the latest last.
    var schedules: [RetrySchedule]
    /// Set if a stored due time was too far in the future to be right.
    var dueCorrection: DueCorrection?
    var random: SplitMix
    var fresh: FreshCache
    var fingerprints = FingerprintIndex()
    /// By which messages were held when they were admitted, and nobody has asked yet.
    var verdictHolds: Set<Fingerprint> = []
    var counters = DeliveryCounters()
    /// At most one for each host and credentials of the configuration.
    var refusedLogins: [RefusedLogin] = []

    /// By `DomainIndex`.
    var domains: [DomainKnowledge] = []
    var sites = Slots<Site>()
    var siteNumbers: [SiteKey: Int] = [:]
    var workers = Slots<Worker>()

    var resolving: TieredLimit
    var resolveQueue: Deque<DomainIndex> = []
    var lookUps: [DomainIndex: (since: Timestamp, place: TieredLimit.Tier)] = [:]

    var openingUnknown: TieredLimit
    var openingProbes: TieredLimit
    /// Connections to living sites, on their way and open.
    var reachableCount = 0
    var providerCounts: [ProviderKey: Int] = [:]
    /// Sites that wait for a place, by share.
    var waitingReachable: Deque<Int> = []
    var waitingUnknown: Deque<Int> = []
    /// Those that gave way once, and do not again.
    var waitingPreempted: Deque<Int> = []
    var takesNewestUnknown = true
    var waitingProbes: Deque<Int> = []

    /// Domains with ready entries that are to be looked at with the next ticks, a batch at a time.
    var wakeQueue: Deque<DomainIndex> = []
    /// What is to be settled without a connection; that of one message together.
    var pendingOutcomes: Deque<[PendingOutcome]> = []
    /// Matters of messages of which more may end at any moment, and until when each is waited for.
    var failureGroups: [QueueID: [PendingOutcome]] = [:]
    var groupDeadlines: Deque<(until: Timestamp, id: QueueID)> = []
    var settlerCount = 0

    /// Outcomes that the store refused.
    var unrecorded: [Record] = []
    var unrecordedNext = Timestamp(milliseconds: .min)

    /// Messages whose envelopes an operator's order is rewriting: nobody else may meanwhile.
    var amending: Set<QueueID> = []

    /// Everything that the store held at the start is scheduled.
    var isRebuilt = false

    /// The store can record outcomes: without that nothing is attempted.
    var mayDeliver = true

    /// Set once: nothing new is begun, and after `abortAt` what still runs is cut.
    var isStopping = false
    var nextRound = Timestamp(milliseconds: .min)
    var abortAt: Timestamp?

    init(settings: DeliverySettings, seed: UInt64) {
        self.settings = settings
        schedules = [settings.retry]
        random = SplitMix(seed: seed)
        fresh = FreshCache(octetLimit: settings.freshOctetLimit)
        let limits = settings.limits
        resolving = TieredLimit(quickLimit: limits.resolvingQuick, slowLimit: limits.resolvingSlow)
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

    /// Takes a message into the schedule, unless it is there already; wakes nobody.
    ///
    /// - Parameters:
    ///   - ahead: by how much the machine's clock, whose time the envelope bears, is ahead of `now`.
    ///   - ready: collects the domains that got a ready entry.
    private mutating func admit(
        _ envelope: Envelope, content: [[UInt8]]?, now: Timestamp, ahead: Duration, ready: inout [DomainIndex]
    ) {
        // What was offered to another node may be attempted there.
        guard !isStopping, envelope.offered == nil, !scheduler.knows(envelope.id) else { return }
        index(envelope)
        let schedule = settings.retry
        let dated = content == nil ? redatedAtStart(envelope, now: now + ahead) : envelope
        let terms = Scheduler.Terms(
            deadline: schedule.deadline(of: dated) - ahead,
            noticeAt: schedule.noticeAt(of: dated).map { $0 - ahead },
            sizeOctets: envelope.sizeOctets, priority: envelope.priority, isHeld: envelope.hold != nil,
            pool: settings.pool(envelope))
        let recipients = envelope.recipients
        let isOneDomain = recipients.dropFirst().allSatisfy {
            $0.mailbox.domain == recipients[0].mailbox.domain
        }
        if isOneDomain {
            var first: EntryStart?
            for recipient in recipients where recipient.progress.state == .waiting {
                first.join(recipient.progress)
            }
            guard let first else { return }
            let slot = add(
                envelope, terms, recipients[0].mailbox.domain, first, now: now, ahead: ahead, ready: &ready)
            keep(envelope, content, slots: [slot])
            return
        }
        var order: [Domain] = []
        var starts: [Domain: EntryStart] = [:]
        for recipient in recipients where recipient.progress.state == .waiting {
            let domain = recipient.mailbox.domain
            if starts[domain] == nil { order.append(domain) }
            starts[domain].join(recipient.progress)
        }
        let slots = order.map {
            add(envelope, terms, $0, starts[$0] ?? EntryStart(), now: now, ahead: ahead, ready: &ready)
        }
        keep(envelope, content, slots: slots)
    }

    private mutating func add(
        _ envelope: Envelope, _ terms: Scheduler.Terms, _ domain: Domain, _ start: EntryStart, now: Timestamp,
        ahead: Duration, ready: inout [DomainIndex]
    ) -> Slot {
        let storedDue = start.due(notBefore: envelope.notBefore)
        var start = start
        start.earliest = retryDue(start.earliest, now: now + ahead)
        let added = scheduler.add(
            envelope.id, terms: terms, domain: domain,
            due: start.due(notBefore: envelope.notBefore).map { $0 - ahead },
            failures: start.failures, now: now)
        if let storedDue { keepIfImplausible(storedDue, of: added.slot, now: now, ahead: ahead) }
        while domains.count <= Int(added.domain.rawValue) { domains.append(DomainKnowledge()) }
        if added.isReady { ready.append(added.domain) }
        return added.slot
    }

    /// Content stays in memory where it will be wanted soon; for who must wait, a quarter of the room at
    /// most.
    private mutating func keep(_ envelope: Envelope, _ content: [[UInt8]]?, slots: [Slot]) {
        guard let content, !content.isEmpty, envelope.hold == nil, fresh.hasRoom(for: envelope.sizeOctets)
        else { return }
        let message = FreshMessage(envelope: envelope, content: content)
        for slot in slots {
            let index = scheduler.domainIndex(slot)
            if !isReachable(index) && fresh.octets > fresh.octetLimit / 4 { continue }
            fresh.insert(message, for: slot, entryCount: slots.count)
        }
    }

    /// The domain is looked at with one of the next ticks.
    mutating func wakeLater(_ domain: DomainIndex) {
        guard !domains[Int(domain.rawValue)].isInWakeQueue else { return }
        domains[Int(domain.rawValue)].isInWakeQueue = true
        wakeQueue.append(domain)
    }

    /// Everything known of domains is looked up again, while mail goes on the old way.
    mutating func expireKnowledge() {
        for place in domains.indices {
            switch domains[place].kind {
            case .site(let site, _): domains[place].kind = .site(site, until: Timestamp(milliseconds: .min))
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
        status.inFlight = scheduler.inFlightCount
        status.held = scheduler.heldCount
        status.octets = scheduler.octets
        status.connections = reachableCount
        status.sites = sites.count
        for number in sites.places where sites.holds(number) {
            status.connectionsIdle += sites[number].idle.count
            if case .dead = sites[number].concurrency.health { status.sitesResting += 1 }
        }
        status.freshOctets = fresh.octets
        status.refusedLogins = refusedLogins
        return status
    }

    private func isReachable(_ domain: DomainIndex) -> Bool {
        guard case .site(let number, _) = domains[Int(domain.rawValue)].kind else { return false }
        return sites[number].concurrency.health == .reachable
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
