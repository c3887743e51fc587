package import ClusterInterface
import Cryptography
package import DNSRecords
import FilterValues
package import MailValues
import Synchronization

/// Queries one DNS list and keeps track of its health. The caller limits the time by cancelling its task.
package final class ListClient: Sendable {
    package struct Settings: Sendable, Equatable {
        package var testInterval = Duration.seconds(300)
        /// Addresses that no working block list contains.
        package var knownGood: [IPAddress] = []
        package init() {}
    }

    /// Repeated lookups within this time count as one query, because the resolver caches them.
    static let repeatInterval = Duration.seconds(60)
    static let recentMost = 16_384
    static let timeoutsInRowMost = 20
    /// A hit of this weight counts only after a canary query.
    static let verifiedWeight = 2.0

    struct RecentLookup {
        var expires: Timestamp
        var answer: (records: Set<IPAddress>, result: Result<[Listing], ListFault>)?
    }

    struct State {
        var recent: [ListSubject: RecentLookup] = [:]
        var hitRate = HitRate()
        var timeoutsInRow = 0
        /// A fault that this node saw between two tests.
        var pause: (fault: ListFault, until: Timestamp)?
        var tests = TestSchedule()
        var queries = QueryCount()
        var hitCount = 0
        var canaryNumber: UInt32
    }

    package let list: DNSList
    package let settings: Settings
    let cluster: (any ClusterAccess)?
    let clock: @Sendable () -> Timestamp
    let state: Mutex<State>
    /// Identifies the list in shared tables. It does not depend on the value of the subscription key.
    let tableKey: [UInt8]
    private let resolver: any DNSResolver

    package init(
        _ list: DNSList, settings: Settings, resolver: any DNSResolver, cluster: (any ClusterAccess)?,
        clock: @escaping @Sendable () -> Timestamp
    ) {
        self.list = list
        self.settings = settings
        self.resolver = resolver
        self.cluster = cluster
        self.clock = clock
        tableKey = SHA256.digest(of: Array("\(list.name) \(list.zone) \(list.key != nil)".utf8))
        state = Mutex(State(canaryNumber: UInt32(truncatingIfNeeded: clock().milliseconds)))
    }

    /// Why the list should not be queried now; nil if it can be.
    package func obstacle(isDoubtful: Bool = true) -> ListFault? {
        let now = clock()
        return state.withLock { state in
            guard let test = state.tests.current else { return .untested }
            if let fault = test.fault { return fault }
            if let pause = state.pause, now < pause.until { return pause.fault }
            return state.queries.fault(limit: list.dailyLimit, isDoubtful: isDoubtful)
        }
    }

    /// Why the list does not count for all mail; nil if it does.
    package var fault: ListFault? {
        obstacle() ?? state.withLock { $0.hitRate.fault } ?? obstacle(isDoubtful: false)
    }

    /// Queries the list, even if there is an obstacle.
    package func hits(for subject: ListSubject) async throws(ListFault) -> [ListHit] {
        let listings = try await listings(of: subject)
        // Queries continue during an unusual hit rate, or its end would not be noticed.
        if let fault = state.withLock({ $0.hitRate.fault }) { throw fault }
        return listings.map { list.hit(subject, $0) }
    }

    /// Queries lists that share a resolver in one batch. Where the result is nil, call `hits(for:)`.
    package static func misses(
        among questions: [(client: ListClient, subject: ListSubject)], within limit: Duration
    ) async -> [Result<[ListHit], ListFault>?] {
        guard let first = questions.first?.client else { return [] }
        let areUnlisted = await first.resolver.areUnlisted(
            questions.map { $0.client.list.queryName($0.subject) }, within: limit)
        let now = first.clock()
        return zip(questions, areUnlisted).map { $1 ? $0.client.countMiss(of: $0.subject, now: now) : nil }
    }

    /// Fills the cache of the lists' resolver, without a task. The queries count against the daily limits.
    package static func prefetch(_ questions: [(client: ListClient, subject: ListSubject)]) {
        let names = questions.map { $0.client.list.queryName($0.subject) }
        guard questions.first?.client.resolver.prefetch(listed: names) == true else { return }
        for (client, subject) in questions { _ = client.beginLookup(of: subject) }
    }

    private func countMiss(of subject: ListSubject, now: Timestamp) -> Result<[ListHit], ListFault> {
        state.withLock { state in
            state.timeoutsInRow = 0
            if beginLookup(of: subject, in: &state, now: now).answer?.records.isEmpty != true {
                state.recent[subject]?.answer = ([], .success([]))
                count(.success([]), in: &state)
            }
            return state.hitRate.fault.map { .failure($0) } ?? .success([])
        }
    }

    private func listings(of subject: ListSubject) async throws(ListFault) -> [Listing] {
        let earlier = beginLookup(of: subject)
        let answer = try await records(of: subject)
        let records = Set(answer.values)
        if let known = earlier.answer, known.records == records { return try known.result.get() }
        let result: Result<[Listing], ListFault>
        do throws(ListFault) { result = .success(try await verified(answer.values)) } catch {
            if error == .noAnswer || error == .overloaded { throw error }
            result = .failure(error)
        }
        // A wrong answer stays in the resolver's cache after the list recovers, so its result is kept as long.
        let expires = max(earlier.expires, clock() + answer.timeToLive)
        state.withLock { state in
            let isFirst = state.recent[subject]?.answer?.records != records
            state.recent[subject] = RecentLookup(expires: expires, answer: (records, result))
            if isFirst { count(result, in: &state) }
        }
        return try result.get()
    }

    func beginLookup(of subject: ListSubject) -> RecentLookup {
        let now = clock()
        return state.withLock { beginLookup(of: subject, in: &$0, now: now) }
    }

    private func beginLookup(of subject: ListSubject, in state: inout State, now: Timestamp) -> RecentLookup {
        if let recent = state.recent[subject], now < recent.expires { return recent }
        if state.recent.count >= Self.recentMost { state.recent.removeAll(keepingCapacity: true) }
        let lookup = RecentLookup(expires: now + Self.repeatInterval)
        state.recent[subject] = lookup
        state.queries.own += 1
        return lookup
    }

    private func count(_ result: Result<[Listing], ListFault>, in state: inout State) {
        switch result {
        case .failure(let fault): state.pause = (fault, clock() + settings.testInterval)
        case .success(let listings):
            state.hitRate.count(isHit: !listings.isEmpty)
            if !listings.isEmpty { state.hitCount += 1 }
        }
    }

    /// A list can begin to list everybody between two tests. The canary query shows that before mail is refused.
    private func verified(_ records: [IPAddress]) async throws(ListFault) -> [Listing] {
        let listings = try list.listings(for: records)
        if listings.contains(where: { abs($0.weight) >= Self.verifiedWeight || $0.listClass != .other }) {
            try await checkCanary()
        }
        return listings
    }

    func checkCanary() async throws(ListFault) {
        let number = state.withLock { state in
            state.canaryNumber &+= 1
            return state.canaryNumber
        }
        guard try await control(list.canary(number)).isEmpty else { throw .listsEverybody }
    }

    /// A query that does not affect the hit rate.
    package func control(_ subject: ListSubject) async throws(ListFault) -> [Listing] {
        state.withLock { $0.queries.own += 1 }
        return try list.listings(for: await records(of: subject).values)
    }

    /// What the list's TXT record says about a listed subject (RFC 5782 §2.1), in printable ASCII.
    package func explanation(of subject: ListSubject) async -> String? {
        state.withLock { $0.queries.own += 1 }
        guard let text = try? await resolver.txt(list.queryName(subject)).values.first else { return nil }
        return String(decoding: list.withoutKey(text), as: UTF8.self).printable(limit: .max)
    }

    private func records(of subject: ListSubject) async throws(ListFault) -> DNSAnswer<IPAddress> {
        var answer = DNSAnswer<IPAddress>(values: [], isSecure: false, timeToLive: .zero)
        do throws(DNSError) { answer = try await resolver.addressesV4(list.queryName(subject)) } catch {
            switch error {
            case .noSuchName, .badName: break
            case .temporary, .bogus:
                if error == .overloaded { throw .overloaded }
                countTimeout()
                throw .noAnswer
            }
        }
        state.withLock { $0.timeoutsInRow = 0 }
        return answer
    }

    private func countTimeout() {
        let until = clock() + min(settings.testInterval, TestSchedule.retryInterval)
        state.withLock { state in
            state.timeoutsInRow += 1
            if state.timeoutsInRow >= Self.timeoutsInRowMost { state.pause = (.noAnswer, until) }
        }
    }
}
