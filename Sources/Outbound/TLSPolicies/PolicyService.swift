package import DNSRecords
import FoundationEssentials
package import MailValues
package import QueueEngine
package import Services
import StoredRecords
import Synchronization
import Telemetry
import Timers
package import TransportSecurity

/// Downloads and caches MTA-STS policies, counts TLS sessions, and sends the daily reports. It lives as long as the node.
///
/// Policies and counts are notes in the queue's store, so they survive a restart. Each node has its own.
package final class PolicyService: DomainPolicies {
    /// How reports get into the queue.
    package typealias Outbox = (
        nextID: @Sendable (Timestamp) -> QueueID, signed: @Sendable (NewMessage) -> NewMessage,
        feed: any MessageFeed
    )

    struct State {
        var settings = TransportSecuritySettings()
        /// Strangers name the web servers, so internal addresses must not be reachable.
        var isDialable: @Sendable (IPAddress) -> Bool = { _ in false }
        var policies = PolicyCache()
        var tallies = Tallies()
    }

    static let roundInterval = Duration.seconds(60)
    /// Lookups and downloads that the background work runs at the same time.
    static let jobsMost = 8
    static let policyForm = RecordForm<CachedPolicy>(version: 1)
    static let tallyForm = RecordForm<Tally>(version: 1)

    let context: ServiceContext
    let resolver: any DNSResolver
    let web: any WebClient
    let state = Mutex(State())

    /// Reads the stored policies and counts, and waits for the disk.
    package init(_ context: ServiceContext, resolver: any DNSResolver, web: any WebClient) {
        (self.context, self.resolver, self.web) = (context, resolver, web)
        let policies = Self.policyForm.values(under: Array(CachedPolicy.notePrefix.utf8), in: context.store)
        let tallies = Self.tallyForm.values(under: Array(Tally.notePrefix.utf8), in: context.store)
        state.withLock { ($0.policies, $0.tallies) = (PolicyCache(policies), Tallies(tallies)) }
        context.metrics.gauge("chappe_mta_sts_policies", "Cached MTA-STS policies.") { [weak self] in
            Double(self?.state.withLock { $0.policies.entries.count } ?? 0)
        }
    }

    /// Must be called before delivery starts, and at each reload.
    package func adopt(
        _ settings: TransportSecuritySettings, isDialable: @escaping @Sendable (IPAddress) -> Bool
    ) {
        state.withLock { ($0.settings, $0.isDialable) = (settings, isDialable) }
    }

    /// The background work, until the task is cancelled.
    package func run(_ outbox: Outbox) async {
        await repeating(every: Self.roundInterval, waitsFirst: true) { await round(outbox) }
        await storeTallies()
    }

    func round(_ outbox: Outbox) async {
        await dropUnwantedTallies()
        _ = await sendReports(outbox) { [now = context.clock()] in $0.due <= now }
        await refreshPolicies()
    }

    // MARK: Shared by policies and reports

    /// Runs `jobsMost` at a time, and starts no more once the task is cancelled.
    func each<Item: Sendable, Outcome: Sendable>(
        of items: [Item], _ job: @escaping @Sendable (Item) async -> Outcome
    ) async -> [Outcome] {
        await withTaskGroup(of: Outcome.self) { group in
            var outcomes: [Outcome] = []
            for (index, item) in items.enumerated() {
                if index >= Self.jobsMost, let outcome = await group.next() { outcomes.append(outcome) }
                _ = group.addTaskUnlessCancelled { await job(item) }
            }
            return await group.reduce(into: outcomes) { $0.append($1) }
        }
    }

    /// Looks the host up with the node's resolver, and connects only to public addresses.
    func answer(
        from url: WebAddress, upload: (type: String, octets: [UInt8])? = nil
    ) async throws(WebError) -> WebAnswer {
        async let v4 = try? resolver.addressesV4(url.host).values
        async let v6 = try? resolver.addressesV6(url.host).values
        let isDialable = state.withLock { $0.isDialable }
        let addresses = await [v4, v6].flatMap { ($0 ?? []).filter(isDialable).prefix(4) }
        guard !Task.isCancelled else { throw .notTried }
        guard !addresses.isEmpty else { throw .failed(detail: "\(url.host) has no public address") }
        var request = WebRequest(url, addresses: addresses)
        (request.upload, request.answerOctetsLongest) = (upload, STSPolicy.octetsLongest)
        return try await web.answer(to: request)
    }

    func log(_ what: String, about domain: String, _ add: (inout Event) -> Void) {
        var event = Event(.tls, at: context.clock())
        event.add("event", what)
        event.add("domain", domain)
        add(&event)
        context.events.write(event.encoded())
    }

    static func json(_ value: some Encodable) -> [UInt8] {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        do { return Array(try encoder.encode(value)) } catch {
            preconditionFailure("texts and integers are JSON")
        }
    }
}
