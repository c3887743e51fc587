import DNSRecords
import MailValues
import Synchronization
import Threads

/// One thread of a resolver, which runs libunbound, and the state of its part of the names.
///
/// A running lookup is a *flight*, which all callers with the same query share. After a timeout the callers
/// get an error, but the flight counts against the limits until libunbound finishes it or is renewed.
final class ResolverCore: Sendable {
    typealias Instant = LookupTime

    /// After a turn with work, the thread pauses this long. Queries and answers then share one wake-up.
    private static let turnPause = Duration.milliseconds(2)
    /// A name that fails without a query more often in a row is itself the cause, as with a cached CNAME loop.
    static let unsentRetries = 2

    private typealias Waiter = (batch: LookupBatch, index: Int)
    private typealias Reply = (waiters: [Waiter], outcome: LookupOutcome)

    private struct Flight: Sendable {
        enum Phase: Sendable { case waiting, running(LookupGate<LookupKey>.Place) }
        let number: UInt64
        let history: LookupGate<LookupKey>.History
        /// When its askers hear "later": counted from the beginning of the wait, then anew from the beginning
        /// of the run.
        var deadline: Instant
        /// A DNS list has its own health test, so its countless names need no history.
        let isOfList: Bool
        let zone: Int
        var phase: Phase
        var waiters: [Waiter]
        /// What callers get after the timeout.
        var overdue: LookupOutcome?
    }

    private struct Timer: Sendable {
        let due: Instant
        let key: LookupKey
        let number: UInt64
    }

    /// It stays in the cache after it expires, until it is replaced or pushed out.
    private struct Entry: Sendable {
        let outcome: LookupOutcome
        let expires: Instant
        /// The lookup failed while no queries were being lost, so its next failure is final.
        var hasFailedAlone = false
        /// Failures without a query, in a row.
        var unsentCount = 0
    }

    private struct State: Sendable {
        var flights: [LookupKey: Flight] = [:]
        var gate: LookupGate<LookupKey>
        var cache: RecentMap<LookupKey, Entry>
        /// By the hash of a name: whether its last lookup was answered.
        var answered: RecentMap<Int, Bool>
        /// In order of time, because each queue adds the same span to the clock.
        var patience = FIFO<Timer>()
        var timeouts = FIFO<Timer>()
        /// When the places of refused lookups become free.
        var resting = FIFO<Instant>()
        var flightNumber: UInt64 = 0
        var overdueCount = 0
        var renewedAt: Instant?
        /// Flights that the thread passes to libunbound in its next turn.
        var starting: [LookupKey] = []
        var needsWakeUp = false
        var isStopping = false
        var isStopped = false
        var stopWaiters: [CheckedContinuation<Void, Never>] = []
        var statistics = ResolverStatistics()
    }

    private let context: UnboundContext
    private let limits: ResolverLimits
    private let load: ResolverLoad.Shared
    private let state: Mutex<State>

    init(_ context: UnboundContext, limits: ResolverLimits, load: ResolverLoad.Shared) {
        self.load = load
        self.context = context
        self.limits = limits
        state = Mutex(
            State(
                gate: LookupGate(limits: limits),
                cache: RecentMap(capacity: limits.cachedAnswers),
                answered: RecentMap(capacity: limits.rememberedNames)))
    }

    var statistics: ResolverStatistics {
        state.withLock { state in
            var statistics = state.statistics
            statistics.prompt = state.gate.promptCount
            statistics.slow = state.gate.slowCount
            statistics.failing = state.gate.failingCount
            statistics.waiting = state.gate.waitingCount
            statistics.cached = state.cache.count
            return statistics
        }
    }

    var hasBacklog: Bool { state.withLock { $0.gate.hasBacklog } }
    var hasSpareRoom: Bool { state.withLock { $0.gate.hasSpareRoom } }

    // MARK: Asking

    /// The answer that is at hand, with the time that it may still be kept.
    func cached(_ key: LookupKey) -> LookupOutcome? {
        let now = Instant.now
        return state.withLock { Self.cached(key, in: &$0, now: now) }
    }

    private static func cached(_ key: LookupKey, in state: inout State, now: Instant) -> LookupOutcome? {
        guard let entry = state.cache.value(key), entry.expires > now else { return nil }
        state.statistics.cacheHits += 1
        var outcome = entry.outcome
        outcome.timeToLive = entry.expires - now
        return outcome
    }

    /// Starts the lookups that are neither cached nor running. Without a batch, they only fill the cache.
    func ask(_ keys: [(index: Int, key: LookupKey)], for batch: LookupBatch?, isOfList: Bool) {
        let mustWake = state.withLock { state in
            let (now, lastNumber) = (Instant.now, state.flightNumber)
            for (index, key) in keys {
                let outcome = admit(key, batch.map { ($0, index) }, isOfList: isOfList, in: &state, now: now)
                if let outcome { batch?.finish(index, with: outcome) }
            }
            return state.flightNumber != lastNumber && exchange(&state.needsWakeUp, with: false)
        }
        if mustWake { context.wake() }
    }

    /// The outcome for a caller that has stopped waiting.
    func abandoned(_ key: LookupKey) -> LookupOutcome {
        state.withLock { state in
            let now = Instant.now
            return Self.cached(key, in: &state, now: now)
                ?? .temporary(
                    "the DNS lookup was cancelled",
                    isFromOverload: state.flights[key].map { isHeldUp($0, now: now) }
                        ?? load.with { $0.isOverloaded(now: now) })
        }
    }

    /// Whether overload can be the reason why the flight has no answer.
    ///
    /// - Parameter end: How it has ended, if it has.
    private func isHeldUp(
        _ flight: Flight, end: ResolverLoad.Lookup.Stage? = nil, now: Instant
    ) -> Bool {
        let stage: ResolverLoad.Lookup.Stage =
            switch flight.phase {
            case .waiting: flight.history == .failing ? .failed : .queued
            case .running: end ?? .running(for: now + limits.timeout - flight.deadline)
            }
        return load.with {
            $0.explains(.init(zone: flight.zone, isOfList: flight.isOfList, stage: stage), now: now)
        }
    }

    /// Returns nil if the waiter gets the outcome later.
    private func admit(
        _ key: LookupKey, _ waiter: Waiter?, isOfList: Bool, in state: inout State, now: Instant
    ) -> LookupOutcome? {
        if state.isStopping { return .temporary("the resolver is closed") }
        if let outcome = Self.cached(key, in: &state, now: now) { return outcome }
        if let index = state.flights.index(forKey: key) {
            if let outcome = state.flights.values[index].overdue { return outcome }
            state.statistics.joined += 1
            if let waiter { state.flights.values[index].waiters.append(waiter) }
            return nil
        }
        let history = isOfList ? .proven : Self.history(of: key, in: state)
        state.flightNumber += 1
        var flight = Flight(
            number: state.flightNumber, history: history, deadline: now + limits.timeout, isOfList: isOfList,
            zone: NameGroup.zone(of: key.name), phase: .waiting, waiters: waiter.map { [$0] } ?? [])
        let admission = state.gate.request(key, history: history, isPreferred: PreferredLookups.areCurrent)
        load.with { $0.asked(mustWait: history != .failing && admission != .run(.prompt), now: now) }
        switch admission {
        case .refuse:
            state.statistics.overLimit += 1
            return .temporary(
                "too many DNS lookups are waiting", isFromOverload: isHeldUp(flight, now: now))
        case .wait: state.timeouts.append(Timer(due: flight.deadline, key: key, number: flight.number))
        case .run(let place): begin(key, &flight, at: place, in: &state, now: now)
        }
        state.flights[key] = flight
        return nil
    }

    /// A name counts as proven if it or the name above it has answered: `mx1.example.org` by `example.org`.
    private static func history(of key: LookupKey, in state: State) -> LookupGate<LookupKey>.History {
        if let answered = state.answered.value(key.nameHash) { return answered ? .proven : .failing }
        let isBulk = BulkLookups.areCurrent
        // An answer below `co.uk` says nothing about the other domains there.
        if isBulk, NameGroup.zone(of: key.name) == key.nameHash { return .bulk }
        if let parent = NameGroup.parent(of: key.name), state.answered.value(parent) == true {
            return .proven
        }
        return isBulk ? .bulk : .unknown
    }

    // MARK: Running

    private func begin(
        _ key: LookupKey, _ flight: inout Flight, at place: LookupGate<LookupKey>.Place,
        in state: inout State, now: Instant
    ) {
        flight.phase = .running(place)
        flight.deadline = now + limits.timeout
        state.timeouts.append(Timer(due: flight.deadline, key: key, number: flight.number))
        state.patience.append(Timer(due: now + limits.patience, key: key, number: flight.number))
        state.statistics.lookups += 1
        state.starting.append(key)
    }

    private func finish(
        _ key: LookupKey, _ outcome: LookupOutcome, in state: inout State, now: Instant
    ) -> Reply {
        guard let flight = state.flights.removeValue(forKey: key), case .running(let place) = flight.phase
        else {
            preconditionFailure("a running lookup is missing from the table")
        }
        var outcome = outcome
        var rests = false
        if flight.overdue != nil { state.overdueCount -= 1 }
        if case .failure(.temporary) = outcome.result {
            if place == .prompt, !outcome.isUnsent {
                load.with { $0.stalled(zone: flight.zone, hasFailed: true, now: now) }
            }
            let mayRetry = place == .prompt && state.cache.value(key)?.hasFailedAlone != true
            let end: ResolverLoad.Lookup.Stage =
                if outcome.isUnsent { state.gate.hasManyDead ? .queued : .failed } else {
                    mayRetry ? .refused : .failed
                }
            outcome.isFromOverload = flight.overdue?.isFromOverload ?? isHeldUp(flight, end: end, now: now)
            // Retry even if DNS seems to be down: a quiet node may have looked up only dead names.
            if outcome.isUnsent, state.cache.value(key)?.unsentCount ?? 0 < Self.unsentRetries {
                outcome.isFromOverload = true
            }
            // A refusal takes no time. If it freed its place at once, all waiting lookups would be refused too.
            rests = place == .prompt && outcome.isFromOverload && load.with { $0.losesQueries(now: now) }
        } else {
            load.with {
                $0.answered(zone: flight.zone, isPrompt: place == .prompt, isLocal: outcome.isLocal, now: now)
            }
        }
        if rests { state.resting.append(now + limits.patience) } else { state.gate.finished(place) }
        file(key, outcome, remembers: !flight.isOfList, in: &state, now: now)
        return (flight.waiters, outcome)
    }

    private func file(
        _ key: LookupKey, _ outcome: LookupOutcome, remembers: Bool, in state: inout State, now: Instant
    ) {
        let kept: Duration
        var hasFailedAlone = false
        // A check that is repeated must find its earlier answers, or it may never have all at once.
        let lifetime = max(
            outcome.timeToLive, load.with { $0.isOverloaded(now: now) } ? ResolverLoad.memory : .zero)
        switch outcome.result {
        case .success(let records):
            kept = min(lifetime, records.isEmpty ? limits.negativeLongest : limits.cacheLongest)
            remember(key, answered: true, in: &state)
        case .failure(.noSuchName):
            kept = min(lifetime, limits.negativeLongest)
            if remembers { remember(key, answered: true, in: &state) }
        case .failure(.bogus(let detail)):
            kept = limits.failureHold
            if DNSError.bogus(detail: detail).isForWantOfSignatures {
                state.statistics.signatures = .init(areMissing: true, at: now)
            }
            state.statistics.bogus += 1
        case .failure(.temporary), .failure(.badName):
            kept = min(
                limits.failureHold, outcome.isFromOverload ? UnboundContext.failureHold : limits.failureHold)
            state.statistics.failures += 1
            hasFailedAlone =
                outcome.isUnsent
                ? state.cache.value(key)?.hasFailedAlone == true : !load.with { $0.losesQueries(now: now) }
            if !outcome.isFromOverload { remember(key, answered: false, in: &state) }
        }
        if outcome.isSecure {
            state.statistics.secure += 1
            state.statistics.signatures = .init(areMissing: false, at: now)
        }
        guard kept > .zero else { return state.cache.remove(key) }
        var entry = Entry(outcome: outcome, expires: now + kept, hasFailedAlone: hasFailedAlone)
        if outcome.isUnsent { entry.unsentCount = (state.cache.value(key)?.unsentCount ?? 0) + 1 }
        state.cache.set(key, entry, weight: outcome.weight(name: key.name))
    }

    private func remember(_ key: LookupKey, answered: Bool, in state: inout State) {
        state.answered.set(key.nameHash, answered)
        if answered, let parent = NameGroup.parent(of: key.name) { state.answered.set(parent, true) }
    }

    private func beginNext(in state: inout State, now: Instant) {
        let hasManySlow = state.gate.slowCount >= limits.promptLookups
        state.gate.throttle = load.with { $0.throttle(hasManySlow: hasManySlow, now: now) }
        while let next = state.gate.next() {
            guard var flight = state.flights[next.id], case .waiting = flight.phase else {
                preconditionFailure("a queued lookup is missing from the table")
            }
            begin(next.id, &flight, at: next.place, in: &state, now: now)
            state.flights[next.id] = flight
        }
    }

    // MARK: Time

    /// Handles the timers that are due. It drops those of finished flights early, so that they wake nothing.
    private func tick(in state: inout State, now: Instant) -> [Reply] {
        var replies: [Reply] = []
        while let due = state.resting.first, due <= now {
            _ = state.resting.popFirst()
            state.gate.finished(.prompt)
        }
        while let timer = state.patience.first {
            if let flight = state.flights[timer.key], flight.number == timer.number,
                case .running(let place) = flight.phase
            {
                guard timer.due <= now else { break }
                state.flights[timer.key]?.phase = .running(state.gate.slowed(place))
                if place == .prompt { load.with { $0.stalled(zone: flight.zone, now: now) } }
            }
            _ = state.patience.popFirst()
        }
        while let timer = state.timeouts.first {
            if let flight = state.flights[timer.key], flight.number == timer.number,
                flight.deadline == timer.due
            {
                guard timer.due <= now else { break }
                replies.append(expire(timer.key, flight, in: &state, now: now))
            }
            _ = state.timeouts.popFirst()
        }
        return replies
    }

    private func expire(_ key: LookupKey, _ flight: Flight, in state: inout State, now: Instant) -> Reply {
        state.statistics.timeouts += 1
        let isFromOverload = isHeldUp(flight, end: .failed, now: now)
        var reply = LookupOutcome.temporary("the DNS lookup timed out", isFromOverload: isFromOverload)
        switch flight.phase {
        case .waiting:
            // It never left the queue, so nothing is remembered about the name.
            reply.isUnsent = true
            state.gate.gaveUp(key, history: flight.history)
            state.flights[key] = nil
        case .running:
            state.flights[key]?.waiters = []
            let outcome = LookupOutcome.temporary(
                "DNS lookup of \(key.name) timed out", isFromOverload: isFromOverload)
            state.flights[key]?.overdue = outcome
            state.overdueCount += 1
            guard !isFromOverload else { break }
            remember(key, answered: false, in: &state)
            let entry = Entry(outcome: outcome, expires: now + limits.failureHold, hasFailedAlone: true)
            state.cache.set(key, entry, weight: outcome.weight(name: key.name))
        }
        return (flight.waiters, reply)
    }

    // MARK: The thread

    /// Starts the thread, which holds the core until `stop()`. Returns false if the system refuses a thread.
    func run(as name: String) -> Bool {
        let hasStarted = WorkerThread.detachIfAllowed(name: name) { [self] in
            while let (keys, timeout) = nextTurn() {
                for key in keys { context.resolve(key) }
                let answers = context.process(timeout: timeout)
                endTurn(answers)
                if context.isRecursive { endOverdueFlights() }
                if !keys.isEmpty || !answers.isEmpty { WorkerThread.nap(Self.turnPause) }
            }
            context.delete()
            finishStop()
        }
        if !hasStarted { context.delete() }
        return hasStarted
    }

    /// The lookups to start, and how long the thread may wait. Nil after `stop()`.
    private func nextTurn() -> (keys: [LookupKey], timeout: Duration?)? {
        state.withLock { state in
            guard !state.isStopping else { return nil }
            guard state.starting.isEmpty else { return (exchange(&state.starting, with: []), .zero) }
            state.needsWakeUp = true
            // The throttle and the pause between renewals end without an event.
            let recheck: Instant? =
                state.gate.throttle > 1 || state.overdueCount > 0 ? .now + ResolverLoad.interval : nil
            let due = [state.patience.first?.due, state.timeouts.first?.due, state.resting.first, recheck]
            return ([], due.lazy.compactMap { $0 }.min().map { max(.zero, $0 - .now) })
        }
    }

    private func endTurn(_ answers: [(key: LookupKey, outcome: LookupOutcome)]) {
        let replies: [Reply] = state.withLock { state in
            let now = Instant.now
            state.needsWakeUp = false
            var replies = answers.map { finish($0.key, $0.outcome, in: &state, now: now) }
            replies += tick(in: &state, now: now)
            beginNext(in: &state, now: now)
            return replies
        }
        replies.forEach(Self.send)
    }

    /// † With recursion, libunbound tries dead name servers for minutes, and cannot cancel one lookup.
    ///
    /// Before such lookups take all places, the library is replaced, and the other lookups begin again.
    private func endOverdueFlights() {
        let isDue = state.withLock { state in
            guard state.overdueCount * 4 > limits.slowLookups,
                state.renewedAt.map({ .now - $0 >= limits.timeout / 2 }) ?? true
            else { return false }
            state.renewedAt = .now
            return true
        }
        guard isDue else { return }
        let ended = context.renew()
        let overdue: [(key: LookupKey, outcome: LookupOutcome)] = state.withLock { state in
            state.starting += ended.filter { state.flights[$0]?.overdue == nil }
            return ended.compactMap { key in state.flights[key]?.overdue.map { (key, $0) } }
        }
        endTurn(overdue)
    }

    private static func send(_ reply: Reply) {
        for (batch, index) in reply.waiters { batch.finish(index, with: reply.outcome) }
    }

    /// Everybody who waits hears "later"; the thread ends after what it is doing.
    func stop() {
        let waiters: [Waiter] = state.withLock { state in
            guard !state.isStopping else { return [] }
            state.isStopping = true
            let waiters = state.flights.values.flatMap(\.waiters)
            for key in state.flights.keys { state.flights[key]?.waiters = [] }
            return waiters
        }
        Self.send((waiters, .temporary("the resolver is closed")))
        context.wake()
    }

    /// Returns when the thread has ended.
    func stopped() async {
        await withCheckedContinuation { continuation in
            let isStopped = state.withLock { state in
                if !state.isStopped { state.stopWaiters.append(continuation) }
                return state.isStopped
            }
            if isStopped { continuation.resume() }
        }
    }

    private func finishStop() {
        let waiters = state.withLock { state in
            state.isStopped = true
            state.flights = [:]
            defer { state.stopWaiters = [] }
            return state.stopWaiters
        }
        for waiter in waiters { waiter.resume() }
    }
}
