import Synchronization

/// What `chappe status` reports about the resolver.
package enum ResolverCondition: Sendable {
    case working
    /// DNS has lately answered only a part of the queries in time, or checks have timed out in the queue.
    case overloaded
    /// No query gets an answer, not even in zones that worked.
    case down
}

/// Tells lookups that fail from overload from those whose name servers are dead.
///
/// A dead zone fails alone and stays silent. An overloaded resolver loses queries of many zones that have just answered.
struct ResolverLoad: Sendable {
    typealias Instant = LookupTime

    /// What is known of a lookup that has no answer.
    struct Lookup {
        enum Stage {
            case queued
            /// Its caller has stopped waiting.
            case running(for: Duration)
            /// It failed within `patience`, and has not had its second try.
            case refused
            case failed
        }
        var zone: Int
        var isOfList: Bool
        var stage: Stage
    }

    /// One load for all threads of a resolver. A single thread gets too few answers to tell which zones work.
    final class Shared: Sendable {
        private let load: Mutex<ResolverLoad>

        init(burstLookups: Int) { load = Mutex(ResolverLoad(burstLookups: burstLookups, now: .now)) }

        func with<Value: Sendable>(_ body: (inout ResolverLoad) -> Value) -> Value {
            load.withLock { body(&$0) }
        }
    }

    private struct Zone {
        /// Its last prompt answer.
        let answeredAt: Instant
        var hasStalled = false
        /// Its first stalled lookup since any answer.
        var silentSince: Instant?
    }

    static let interval = Duration.seconds(2)
    /// How long a sign of load, or an answer of a zone, counts.
    static let memory = Duration.seconds(15)
    /// After this time without any answer, DNS is down. Waiting would not help.
    static let silenceLongest = Duration.seconds(60)
    /// An outage is reported if several zones have stopped answering, and no answer comes for this long after a probe.
    static let silenceReported = Duration.seconds(5)
    /// Queries are being lost if this many zones stop answering in one interval,
    static let stalledZonesLeast = 3
    /// if at most this many zones have answered for each of them,
    static let answeringPerStalled = 16
    /// and if there are at most this many answers for each slow lookup. A healthy resolver has a few slow ones too.
    static let answersPerStall = 20
    /// A failure counts as this many slow lookups, because libunbound does not repeat it.
    static let stallsPerFailure = 4
    static let zonesMost = 4096

    private let burstLookups: Int
    private var zones = RecentMap<Int, Zone>(capacity: zonesMost)
    private var start: Instant
    private var (lookupCount, answeringCount) = (0, 0)
    /// Of zones that work. Both are halved in each interval.
    private var (answerCount, stallCount) = (0, 0)
    private var stalled: Set<Int> = []
    /// Zones that have stalled since the last answer of any zone. While DNS is up, only those that once worked count.
    private var silentZones: Set<Int> = []
    private var probes: (first: Instant, last: Instant)?
    private var lastAnswer, lastPromptAnswer, lastBurst, lastQueue, firstLoss, lastLoss, lastRepeat: Instant?

    init(burstLookups: Int, now: Instant) { (self.burstLookups, start) = (burstLookups, now) }

    mutating func asked(mustWait: Bool, now: Instant) {
        advance(to: now)
        lookupCount += 1
        if lookupCount >= burstLookups { lastBurst = now }
        if mustWait { lastQueue = now }
    }

    mutating func answered(zone: Int, isPrompt: Bool, isLocal: Bool = false, now: Instant) {
        lastAnswer = now
        if !isLocal, !silentZones.isEmpty { (silentZones, probes) = ([], nil) }
        guard isPrompt else {
            guard var known = zones.value(zone) else { return }
            known.silentSince = nil
            return zones.set(zone, known)
        }
        lastPromptAnswer = now
        advance(to: now)
        answerCount += 1
        if zones.value(zone).map({ $0.answeredAt < start }) ?? true { answeringCount += 1 }
        zones.set(zone, Zone(answeredAt: now))
    }

    /// A lookup has become slow or has failed. A zone counts only once until it answers again.
    mutating func stalled(zone: Int, hasFailed: Bool = false, now: Instant) {
        // On a quiet node, the retries for a zone that never answers must not prolong an overload.
        if isSwamped(now: now), isRecent(lastQueue, now) || zones.value(zone) != nil { noteLoss(at: now) }
        let known = zones.value(zone)
        if silentZones.count < Self.stalledZonesLeast, known != nil || !isUp(now: now) {
            silentZones.insert(zone)
        }
        guard let known else { return }
        zones.set(
            zone, Zone(answeredAt: known.answeredAt, hasStalled: true, silentSince: known.silentSince ?? now))
        guard isRecent(known.answeredAt, now) else { return }
        advance(to: now)
        stallCount += hasFailed ? Self.stallsPerFailure : 1
        if !known.hasStalled { stalled.insert(zone) }
        guard stallCount * Self.answersPerStall >= answerCount else { return }
        let needed = max(Self.stalledZonesLeast, answeringCount / Self.answeringPerStalled)
        if stalled.count >= needed, isRecent(lastBurst, now) { noteLoss(at: now) }
    }

    /// A check must be repeated because of the overload.
    mutating func repeatedCheck(now: Instant) { lastRepeat = now }

    /// The running lookups are limited to one in this many. libunbound repeats each lost query several times.
    ///
    /// - Parameter hasManySlow: Those repeats alone are a heavy load.
    func throttle(hasManySlow: Bool = false, now: Instant) -> Int {
        guard losesQueries(now: now) else { return 1 }
        return hasManySlow || isSwamped(now: now) ? 16 : 4
    }

    func isUp(now: Instant) -> Bool { isRecent(lastAnswer, now, within: Self.silenceLongest) }
    func losesQueries(now: Instant) -> Bool { isRecent(lastLoss, now) }
    func isOverloaded(now: Instant) -> Bool { isRecent(lastQueue, now) || losesQueries(now: now) }

    func condition(now: Instant) -> ResolverCondition {
        if losesQueries(now: now) || isRecent(lastRepeat, now), isUp(now: now) { return .overloaded }
        return now - (probes?.first ?? now) < Self.silenceReported ? .working : .down
    }

    /// Whether the caller must make a test lookup now. A quiet node may have asked only for broken names.
    mutating func takeProbe(now: Instant) -> Bool {
        guard silentZones.count >= Self.stalledZonesLeast,
            !isRecent(probes?.last, now, within: Self.silenceReported)
        else { return false }
        probes = (probes?.first ?? now, now)
        return true
    }

    /// Whether overload can be the reason why the lookup has no answer.
    func explains(_ lookup: Lookup, now: Instant) -> Bool {
        guard isUp(now: now) else { return false }
        let zone = zones.value(lookup.zone)
        let (answeredAt, workedAt) = (zone?.answeredAt, zone.map { $0.silentSince ?? now })
        // All mail asks the lists, so a list that works answers some queries also during an overload.
        let works =
            isRecent(workedAt, firstLoss ?? now) && isRecent(workedAt, now, within: Self.silenceLongest)
        if losesQueries(now: now), !lookup.isOfList || works { return true }
        let isBusy = isRecent(lastBurst, now)
        switch lookup.stage {
        case .queued: return true
        case .running(let time):
            // It may have spent its caller's time in the queue.
            if time < Self.interval, isOverloaded(now: now) { return true }
            return lookup.isOfList && isBusy && isRecent(answeredAt, now, within: min(time, Self.interval))
        case .refused: return isBusy && (!lookup.isOfList || isRecent(answeredAt, now))
        case .failed: return false
        }
    }

    /// The resolver's queue has become so long that no answer comes in time.
    private func isSwamped(now: Instant) -> Bool {
        losesQueries(now: now) && isUp(now: now) && !isRecent(lastPromptAnswer, now, within: Self.interval)
    }

    private mutating func noteLoss(at time: Instant) {
        if !losesQueries(now: time) { firstLoss = time }
        lastLoss = time
    }

    private func isRecent(_ time: Instant?, _ now: Instant, within span: Duration = memory) -> Bool {
        time.map { now - $0 < span } ?? false
    }

    private mutating func advance(to now: Instant) {
        guard now - start >= Self.interval else { return }
        let passed = Int((now - start) / Self.interval)
        (answerCount, stallCount) = (answerCount >> passed, stallCount >> passed)
        (start, lookupCount, answeringCount, stalled) = (now, 0, 0, [])
    }
}
