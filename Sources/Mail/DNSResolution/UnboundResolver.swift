package import DNSRecords
import Glibc
package import MailValues
import Synchronization

/// The validating resolver: libunbound with a cache, concurrency limits and timeouts.
package final class UnboundResolver: DNSResolver {
    private let cores: [ResolverCore]
    private let load: ResolverLoad.Shared
    private let overloadedCount = Atomic<UInt64>(0)
    private let hosts: HostsFile
    /// Who is asked in place of the authoritative servers.
    let forwarders: [ResolverSettings.Server]
    /// What the operator should hear at start; empty when all is well.
    package let warnings: [String]

    /// Opens a resolver; the first question is asked of nobody outside.
    package init(_ settings: ResolverSettings) throws(ResolverOpenError) {
        var settings = settings
        warnings = Self.mend(&settings)
        hosts = settings.hosts
        if case .forward(let servers) = settings.mode { forwarders = servers } else { forwarders = [] }
        var contexts: [UnboundContext] = []
        do throws(ResolverOpenError) {
            for _ in 0..<settings.threadCount { contexts.append(try UnboundContext(settings)) }
        } catch {
            for context in contexts { context.delete() }
            throw error
        }
        let (limits, load) = (
            settings.limits, ResolverLoad.Shared(burstLookups: settings.limits.burstLookups)
        )
        self.load = load
        cores = contexts.map { ResolverCore($0, limits: limits, load: load) }
        let started = cores.enumerated().map { $1.run(as: "dns-\($0)") }
        guard !started.contains(false) else {
            throw .libraryFailed(
                detail: "cannot start a thread; raise the limit (TasksMax, pids.max, ulimit -u)")
        }
    }

    deinit { for core in cores { core.stop() } }

    /// Everybody who waits hears "later"; returns when the threads have ended.
    package func close() async {
        for core in cores { core.stop() }
        for core in cores { await core.stopped() }
    }

    package var statistics: ResolverStatistics {
        var sum = ResolverStatistics()
        for core in cores { sum.add(core.statistics) }
        sum.overloaded = overloadedCount.load(ordering: .relaxed)
        return sum
    }

    /// Whether new work should wait. One busy zone fills only one thread's queue, so half of them must be long.
    package var hasBacklog: Bool {
        cores.count(where: \.hasBacklog) * 2 >= cores.count && load.with { $0.isUp(now: .now) }
    }

    /// If DNS seems to be down, this starts a test lookup. A later call has the result.
    package func checkCondition() -> ResolverCondition {
        if load.with({ $0.takeProbe(now: .now) }) { Task { await answersProbe() } }
        return load.with { $0.condition(now: .now) }
    }

    private var isOverloaded: Bool { load.with { $0.isOverloaded(now: .now) && $0.isUp(now: .now) } }

    /// Adapts the settings to what the machine lacks, and returns warnings about that.
    private static func mend(_ settings: inout ResolverSettings) -> [String] {
        var warnings: [String] = []
        if let path = settings.trustAnchor.unusableFile {
            settings.trustAnchor = .none
            warnings.append(
                "dns: the trust anchor \(path) is empty or cannot be read: DNSSEC is off, so answers are not validated. "
                    + "Install the package dns-root-data, or name another file in dns.trust-anchor.")
        }
        var files = rlimit()
        let isKnown = getrlimit(__rlimit_resource_t(RLIMIT_NOFILE.rawValue), &files) == 0
        let descriptors = isKnown ? Int(clamping: files.rlim_cur) : .max
        if let warning = settings.divideAmongThreads(descriptors: descriptors) { warnings.append(warning) }
        return warnings
    }

    // MARK: DNSResolver

    package func mx(_ name: String) async throws(DNSError) -> DNSAnswer<MXRecord> {
        do {
            return try await answer(name, .mx) { if case .mx(let values) = $0 { values } else { [] } }
        } catch .noSuchName(let isSecure) {
            // A name of the hosts file exists, so it may be its own mail host (RFC 5321 §5.1).
            guard let key = DNSName.normalized(name), hosts.addresses(of: key) != nil else {
                throw .noSuchName(isSecure: isSecure)
            }
            return DNSAnswer(values: [], isSecure: false, timeToLive: .zero)
        }
    }

    package func addressesV4(_ name: String) async throws(DNSError) -> DNSAnswer<IPAddress> {
        try await addresses(name, .a) { $0.isV4 }
    }

    package func addressesV6(_ name: String) async throws(DNSError) -> DNSAnswer<IPAddress> {
        try await addresses(name, .aaaa) { !$0.isV4 }
    }

    package func names(of address: IPAddress) async throws(DNSError) -> DNSAnswer<String> {
        if let names = hosts.names(of: address) { return Self.own(names) }
        return try await answer(DNSName.reverse(of: address), .ptr) {
            if case .names(let values) = $0 { values } else { [] }
        }
    }

    package func txt(_ name: String) async throws(DNSError) -> DNSAnswer<[UInt8]> {
        try await answer(name, .txt) { if case .texts(let values) = $0 { values } else { [] } }
    }

    package func alias(_ name: String) async throws(DNSError) -> DNSAnswer<String> {
        try await answer(name, .cname) { if case .names(let values) = $0 { values } else { [] } }
    }

    /// RFC 6698 §2.
    package func tlsa(_ name: String) async throws(DNSError) -> DNSAnswer<TLSARecord> {
        try await answer(name, .tlsa) { if case .tlsa(let values) = $0 { values } else { [] } }
    }

    package func areUnlisted(_ names: [String], within limit: Duration) async -> [Bool] {
        let shares = shares(ofListed: names)
        let batch = LookupBatch(count: names.count, asked: shares.reduce(0) { $0 + $1.keys.count })
        for (core, keys) in shares { core.ask(keys, for: batch, isOfList: true) }
        return await batch.outcomes(within: limit).map { $0?.isNegative == true }
    }

    package func prefetch(listed names: [String]) -> Bool {
        let shares = shares(ofListed: names)
        guard shares.allSatisfy({ $0.core.hasSpareRoom }) else { return false }
        for (core, keys) in shares { core.ask(keys, for: nil, isOfList: true) }
        return true
    }

    package func skippedLookup() {
        guard isOverloaded, DNSOverload.report() else { return }
        countOverloadedLookup()
    }

    private func countOverloadedLookup() {
        overloadedCount.add(1, ordering: .relaxed)
        load.with { $0.repeatedCheck(now: .now) }
    }

    private typealias Share = (core: ResolverCore, keys: [(index: Int, key: LookupKey)])

    /// Divides the names among the threads. It leaves out invalid names and those of the hosts file.
    private func shares(ofListed names: [String]) -> [Share] {
        var shares: [Share] = cores.map { ($0, []) }
        for (index, name) in names.enumerated() {
            guard let name = DNSName.queried(name), hosts.addresses(of: name) == nil else { continue }
            let thread = NameGroup.thread(of: name, among: cores.count)
            shares[thread].keys.reserveCapacity(names.count)
            shares[thread].keys.append((index, LookupKey(name: name, type: .a)))
        }
        shares.removeAll { $0.keys.isEmpty }
        return shares
    }

    private func addresses(
        _ name: String, _ type: RecordType, isWanted: (IPAddress) -> Bool
    ) async throws(DNSError) -> DNSAnswer<IPAddress> {
        if !hosts.isEmpty, let key = DNSName.normalized(name), let all = hosts.addresses(of: key) {
            return Self.own(all.filter(isWanted))
        }
        return try await answer(name, type) { if case .addresses(let values) = $0 { values } else { [] } }
    }

    /// Seconds that an answer of the hosts file may be kept.
    private static func own<Value: Sendable>(_ values: [Value]) -> DNSAnswer<Value> {
        DNSAnswer(values: values, isSecure: false, timeToLive: .seconds(60))
    }

    private func answer<Value: Sendable>(
        _ name: String, _ type: RecordType, _ values: (Records) -> [Value]
    ) async throws(DNSError) -> DNSAnswer<Value> {
        guard let name = DNSName.queried(name) else { throw .badName }
        let key = LookupKey(name: name, type: type)
        var outcome = await outcome(of: key)
        // `DNSOverload` repeats checks. A delivery retries here, so that it does not lose an attempt.
        for _ in 0..<ResolverCore.unsentRetries {
            guard outcome.isUnsent, outcome.isFromOverload, !DNSOverload.isRepeating,
                case let hold = core(of: key).cached(key)?.timeToLive ?? .zero,
                (try? await Task.sleep(for: hold + .milliseconds(100))) != nil
            else { break }
            outcome = await self.outcome(of: key)
        }
        switch outcome.result {
        case .success(let records):
            return DNSAnswer(
                values: values(records), isSecure: outcome.isSecure, timeToLive: outcome.timeToLive,
                canonicalName: outcome.canonicalName)
        case .failure(let error):
            guard outcome.isFromOverload, DNSOverload.report() else { throw explained(error) }
            // A busy node also retries a single refusal, which usually comes from a broken zone.
            if isOverloaded { countOverloadedLookup() }
            throw .overloaded
        }
    }

    private func core(of key: LookupKey) -> ResolverCore {
        cores[NameGroup.thread(of: key.name, among: cores.count)]
    }

    private func outcome(of key: LookupKey) async -> LookupOutcome {
        let core = core(of: key)
        if let outcome = core.cached(key) { return outcome }
        let batch = LookupBatch(count: 1, asked: 1)
        core.ask([(0, key)], for: batch, isOfList: false)
        return await batch.outcomes()[0] ?? core.abandoned(key)
    }
}
