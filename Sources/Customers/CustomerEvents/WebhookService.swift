package import AdminProtocol
import ClusterInterface
import ClusterSharing
package import CustomerObjects
package import DNSRecords
package import HTTPClient
package import MailValues
package import QueueEngine
package import Services
import Synchronization
import Telemetry
import TenantViews
import Timers
package import TransportSecurity

/// Sends events to the webhooks, at least once. Each webhook has its own queue.
package final class WebhookService: Service, LedgerWatcher {
    package typealias Sender = @Sendable (HTTPCall, Pool) async throws -> WebAnswer

    /// Each has its own connections, so that neither failing webhooks nor backlogs can delay the others.
    package enum Pool: Int, CaseIterable, Sendable {
        case working, failing, backlog

        package var requestsMost: Int { self == .backlog ? 128 : 64 }
    }

    enum DropReason: String, CaseIterable { case age, limit }

    struct Progress: Codable, Sendable {
        var waiting = 0
        var dropped = 0
        var failure: String?

        static func + (left: Progress, right: Progress) -> Progress {
            Progress(
                waiting: left.waiting &+ right.waiting, dropped: left.dropped &+ right.dropped,
                failure: left.failure ?? right.failure)
        }
    }

    struct Overview: Codable, Sendable {
        var schema = AdminAPI.schema
        /// By the tenant, a slash and the name. Only webhooks with waiting or dropped events are listed.
        var webhooks: [String: Progress] = [:]
        var unanswered: [String: String]
    }

    private static let (progressCall, adoptCall) = ("webhooks/progress", "webhooks/adopt")

    /// True while the node may lack customers, such as after a restore. Events for an unknown webhook then wait.
    package let mayLackWebhooks = Hook<Void, Bool> { false }
    let outbox: Outbox
    let context: ServiceContext
    let directory: CustomerDirectory
    let resolver: any DNSResolver
    let send: Sender
    let limit: BacklogLimit
    let drops: CounterTable<DropReason>
    let isOurs = Hook<IPAddress, Bool> { _ in false }
    let progress = Mutex<[Outbox.Queue: Progress]>([:])
    /// By the webhook's key. The terms end when the webhook is changed.
    let endpoints = Mutex<[String: (webhook: Webhook, terms: EndpointTerms)]>([:])
    /// The queues that have a task.
    let busy = Mutex<Set<Outbox.Queue>>([])
    /// By tenant, so that a tenant's slow endpoints cannot take all connections.
    let turns = Mutex<[Substring: Slots]>([:])
    /// One for each `Pool`.
    let connections = Pool.allCases.map { Slots($0.requestsMost) }
    let shares = Mutex(BacklogShares())
    let isLeaving = Atomic(false)
    let wakeup = Wakeup()
    let announcer: Announcer
    /// The lines of the cluster's events that wait for the announcer.
    let noticed = Mutex<[[UInt8]]>([])
    let announcing = Wakeup()

    /// Reads the outbox on the caller's thread.
    package init(
        _ context: ServiceContext, _ directory: CustomerDirectory, resolver: any DNSResolver,
        eventsMost: Int, send: @escaping Sender
    ) {
        (self.context, self.directory, self.resolver, self.send) = (context, directory, resolver, send)
        drops = context.metrics.counters(
            "chappe_webhook_events_dropped_total", "Events that were dropped before a webhook accepted them.",
            label: "reason")
        outbox = Outbox(context.store, now: context.clock())
        limit = BacklogLimit(eventsMost, of: outbox, in: context.store)
        announcer = Announcer(
            "webhooks", cluster: context.cluster, store: context.store, clock: context.clock)
        announcer.answer { [weak self] in try await self?.announce($0) }
        context.metrics.gauge("chappe_webhook_events_waiting", "Events that no webhook has accepted yet.") {
            [outbox] in Double(outbox.counts.values.reduce(0, +))
        }
        context.cluster.answer(Self.progressCall, to: String.self) { [weak self] prefix in
            Dictionary(
                uniqueKeysWithValues: self?.all.filter { $0.key.hasPrefix(prefix) }.prefix(1000).map {
                    ($0, $1)
                } ?? [])
        }
        context.cluster.answer(Self.adoptCall) { [weak self] request, _ async throws(CallFailure) in
            guard let self else { throw CallFailure("the node is stopping") }
            try await adopt(request.split(separator: 0x0A).map(Array.init))
            return []
        }
    }

    /// - Parameter isOurs: The public addresses that a tenant's URL must not lead to.
    package func adopt(isOurs: @escaping @Sendable (IPAddress) -> Bool) {
        self.isOurs.set(isOurs)
    }

    // MARK: Collecting

    package func addition(for line: [UInt8]) -> Addition? {
        guard !directory.stored.isEmpty, directory.count(of: .webhook) > 0, !EventLine.isHandedOver(line)
        else {
            return nil
        }
        let types = WebhookEvent.types(ofLedger: line)
        guard !types.isEmpty else { return nil }
        let event = MessageEvent(line)
        var parts = additions(types, line, for: directory.webhooks(of: nil))
        for tenant in event.tenants {
            let webhooks = directory.webhooks(of: tenant)
            guard !webhooks.isEmpty, !directory.isOfEarlierTenant(tenant, line, now: context.clock()),
                let view = event.view(for: tenant)
            else { continue }
            let isQuarantined = EventLine.value("held_by", in: view) == "quarantine"
            parts += additions(types.filter { $0 != .quarantined || isQuarantined }, view, for: webhooks)
        }
        return joined(parts)
    }

    func addition(_ types: [WebhookEvent], _ line: [UInt8], tenant: String?) -> Addition? {
        joined(additions(types, line, for: directory.webhooks(for: tenant)))
    }

    private func additions(_ types: [WebhookEvent], _ line: [UInt8], for webhooks: [Webhook]) -> [Addition] {
        types.compactMap { type in
            let wanting = webhooks.filter { $0.wants(type) }
            return wanting.isEmpty ? nil : outbox.addition(WebhookMessage.stored(type, line), for: wanting)
        }
    }

    private func joined(_ parts: [Addition]) -> Addition? {
        guard !parts.isEmpty else { return nil }
        return (
            parts.flatMap(\.changes),
            { [wakeup] in
                for part in parts { part.whenStored() }
                wakeup.request()
            }
        )
    }

    /// Gives a restored store the events that wait in the store that it replaces. No node may be using either.
    package static func keepEvents(
        of present: any QueueStore, in restored: any QueueStore
    ) async throws(StoreError) {
        try await Outbox.merge(present, into: restored)
    }

    /// About the disk space that the tenant's waiting events take.
    package func waitingOctets(ofTenant tenant: String) -> Int {
        outbox.isEmpty ? 0 : directory.webhooks(of: tenant).reduce(0) { $0 + outbox.octets(for: $1.key) }
    }

    package var tenantsWithWaitingEvents: Set<String> {
        Set(outbox.queues.map { String($0.webhook.prefix { $0 != "/" }) }).subtracting([""])
    }

    // MARK: Leaving

    /// Ends when no event waits, or none has left for a while. This node then sends the rest itself.
    package func handOver() async {
        isLeaving.store(true, ordering: .relaxed)
        defer { isLeaving.store(false, ordering: .relaxed) }
        var (fewest, end) = (Int.max, ContinuousClock.now)
        while case let count = outbox.counts.values.reduce(0, +), count > 0,
            !context.cluster.livingOthers.isEmpty
        {
            if count < fewest { (fewest, end) = (count, .now + Self.timeout * 2) }
            guard .now < end, (try? await Task.sleep(for: .milliseconds(50))) != nil else { return }
        }
    }

    /// The request has the webhook's key in its first line, and an event in each further line.
    func pass(_ events: [[UInt8]], of key: String) async throws {
        guard let member = context.cluster.livingOthers.randomElement() else {
            throw CallFailure("no member is up")
        }
        let request = Array(([Array(key.utf8)] + events).joined(separator: [0x0A]))
        _ = try await context.cluster.call(Self.adoptCall, on: member, request, timeout: .seconds(5))
    }

    private func adopt(_ lines: [[UInt8]]) async throws(CallFailure) {
        let key = String(decoding: lines.first ?? [], as: UTF8.self)
        guard let webhook = directory.webhook(key), !isLeaving.load(ordering: .relaxed) else {
            throw CallFailure("it is leaving, or does not have this webhook")
        }
        let addition = outbox.addition(request: Array(lines.dropFirst()), for: webhook)
        if let failure = await context.store.failure(committing: addition.changes) {
            throw CallFailure("\(failure)")
        }
        addition.whenStored()
        wakeup.request()
    }

    // MARK: Showing

    private var all: [String: Progress] {
        let troubled = progress.withLock { $0 }.filter { $0.value.dropped > 0 || $0.value.failure != nil }
        var all = Dictionary(troubled.map { ($0.key.webhook, $0.value) }, uniquingKeysWith: +)
        for (key, count) in outbox.counts { all[key, default: Progress()].waiting = count }
        return all
    }

    package var problems: [NodeStatus.Problem] { backlogProblems + dropNotes + failureNotes }

    /// The key of the provider's webhook begins with a slash.
    private static func name(_ key: String) -> Substring { key.trimmingPrefix("/") }

    private static func waitingText(_ count: Int, _ key: String) -> String {
        "\(count) \(count == 1 ? "event waits" : "events wait") for the webhook \(name(key))"
    }

    private var backlogProblems: [NodeStatus.Problem] {
        let long = outbox.counts.filter { $0.value >= limit.longFrom }
        guard let (key, count) = long.max(by: { $0.value < $1.value }) else { return [] }
        let more = long.count > 1 ? " (\(long.count) webhooks have \(limit.longFrom) or more)" : ""
        let advice =
            limit.keepsEarlier(key)
            ? "repair the endpoint; the lower `events.webhook-backlog` applies when fewer than \(limit.longFrom) wait"
            : "repair the endpoint, or raise `events.webhook-backlog` and \(NodeStatus.Problem.restartAdvice)"
        let problem = NodeStatus.Problem(
            .degraded,
            "\(Self.waitingText(count, key)), and above \(limit.eventsMost(for: key)) the oldest are dropped\(more)",
            advice: advice, isAdvisory: true)
        return [problem.alerting(.webhook, about: long.keys.sorted())]
    }

    private var dropNotes: [NodeStatus.Problem] {
        let losing = all.filter { $0.value.dropped > 0 && directory.webhook($0.key) != nil }
        guard let (key, most) = losing.max(by: { $0.value.dropped < $1.value.dropped }) else { return [] }
        let more = losing.count > 1 ? " (\(losing.count) webhooks have lost events)" : ""
        return [
            .init(
                .ok,
                "\(most.dropped) events for the webhook \(Self.name(key)) were dropped since the start\(more)",
                advice:
                    "they waited for 3 days, or exceeded `events.webhook-backlog`; see runbooks/webhooks.md")
        ]
    }

    /// A customer's server is no fault of this node.
    private var failureNotes: [NodeStatus.Problem] {
        let failing = all.filter { $0.value.failure != nil && $0.value.waiting > 0 }.sorted {
            $0.key < $1.key
        }
        guard let (key, first) = failing.first else { return [] }
        let more = failing.count > 1 ? ", and \(failing.count - 1) more fail" : ""
        return [
            .init(
                .ok, "\(Self.waitingText(first.waiting, key)) (\(first.failure ?? ""))\(more)",
                advice: "the node tries again for 3 days; see runbooks/webhooks.md")
        ]
    }

    package var operations: [AdminOperation] {
        let route = Get<Overview>(
            "customers/deliveries", role: .view, isForTenants: true,
            "Show the events that wait for each webhook.")
        return [
            route.answer { [context] request in
                let prefix = request.caller.tenant.map { $0.name + "/" } ?? ""
                let all = await context.cluster.askAll(
                    Self.progressCall, prefix, for: [String: Progress].self)
                var overview = Overview(unanswered: all.unanswered)
                for (_, answer) in all.answers { overview.webhooks.merge(answer, uniquingKeysWith: +) }
                return overview
            }
        ]
    }
}

extension EventLine {
    /// A handover copies a message's history. The member that recorded it has counted and sent those events.
    static func isHandedOver(_ line: [UInt8]) -> Bool { line.withUnsafeBytes { has(field: "member", $0) } }
}
