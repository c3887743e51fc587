import ClusterInterface
import CustomerObjects
import DNSRecords
import HTTPClient
import HostSystem
import MailValues
import QueueEngine
import Services
import Synchronization
import Telemetry
import Timers
import TransportSecurity

/// Each queue with events has one task, which sends one request at a time unless there is a backlog.
extension WebhookService {
    enum Outcome {
        /// The request had all events that waited.
        case done
        case more
        /// The request was split or set aside.
        case rearranged
        case failed
    }

    /// An older event is dropped if its webhook still fails.
    static let keptFor = Duration.seconds(3 * 86_400)
    static let timeout = Duration.seconds(20)
    /// Shorter than `timeout`, so that a retry never meets another connection that a firewall has dropped.
    private static let idleLongest = Duration.seconds(10)
    /// The events of this time share a request.
    private static let linger = Duration.milliseconds(200)
    private static let retryPauses = Duration.seconds(1)...Duration.seconds(120)

    package func run() async {
        wakeup.request()
        await withDiscardingTaskGroup { group in
            group.addTask { await self.announceClusterEvents() }
            await askForTakenEvents()
            await wakeup.run(pause: Self.linger) {
                limit.update()
                for queue in outbox.queues where busy.withLock({ $0.insert(queue).inserted }) {
                    group.addTask(executorPreference: DiskExecutor.shared) { [self] in
                        await drain(queue)
                        busy.withLock { _ = $0.remove(queue) }
                        wakeup.request()
                    }
                }
            }
        }
    }

    /// Another member may have sent the stored events while this node was down.
    private func askForTakenEvents() async {
        let (cluster, end) = (context.cluster, ContinuousClock.now + OutboxCall.timeout)
        var members = outbox.isEmpty ? [] : cluster.otherMembers.map(\.id)
        while !members.isEmpty, .now < end, await SharedTimer.pause(about: Self.linger) {
            let answers = await cluster.call(
                OutboxCall.returned, onEach: members, [], timeout: OutboxCall.timeout)
            members.removeAll { (try? answers[$0]?.get()) != nil }
        }
    }

    private func drain(_ queue: Outbox.Queue) async {
        var (pause, webhook, outcome) = (Duration.zero, directory.webhook(queue.webhook), Outcome.more)
        var window = RequestWindow()
        while await wait(outcome == .failed ? pause : .zero, for: queue, webhook) {
            webhook = directory.webhook(queue.webhook)
            let start = ContinuousClock.now
            outcome = await attempt(queue, isRetry: pause > .zero)
            switch outcome {
            case .done: return
            case .more:
                pause = .zero
                if ContinuousClock.now - start <= RequestWindow.answerTimeLongest {
                    window = await sendBacklog(of: queue, window: window).reopened
                }
            case .rearranged: break
            case .failed:
                window = RequestWindow()
                pause = min(max(pause * 2, Self.retryPauses.lowerBound), Self.retryPauses.upperBound)
            }
        }
    }

    /// A time that the endpoint has named can lengthen the pause. A changed webhook and a leave end the wait.
    private func wait(_ pause: Duration, for queue: Outbox.Queue, _ webhook: Webhook?) async -> Bool {
        var end = ContinuousClock.now + pause * Double.random(in: 0.8...1.2)
        repeat {
            if let named = terms(of: webhook).notBefore { end = max(end, named) }
            guard .now < end, await SharedTimer.pause(about: .seconds(1)) else { break }
            dropExcess(in: queue)
        } while directory.webhook(queue.webhook) == webhook && !isLeaving.load(ordering: .relaxed)
        return !Task.isCancelled
    }

    /// Sends the first request of the queue, or passes it to another member if this node leaves.
    func attempt(_ queue: Outbox.Queue, isRetry: Bool = false) async -> Outcome {
        dropExcess(in: queue)
        do {
            let waiting = outbox.count(in: queue)
            let request = try firstRequest(in: queue, of: outbox) { terms(of: $0).octetsMost() }
            guard let (webhook, first) = request else {
                progress.withLock {
                    $0[queue, default: Progress()].failure = "this node may lack the webhook"
                }
                return .failed
            }
            let events = first.filter { !$0.isEmpty }
            if isLeaving.load(ordering: .relaxed), !events.isEmpty {
                try await pass(events, of: queue.webhook)
            } else if let webhook, !events.isEmpty {
                guard try await offer(events, in: queue, to: webhook, isRetry: isRetry) else {
                    return .rearranged
                }
            }
            if !first.isEmpty { outbox.removeFirst(in: queue) }
            progress.withLock { $0[queue]?.failure = nil }
            return first.count < waiting ? .more : .done
        } catch {
            // A stop of the node is no failure of the endpoint.
            guard !Task.isCancelled else { return .failed }
            progress.withLock { $0[queue, default: Progress()].failure = "\(error)".printable(limit: 200) }
            let oldest = context.expiry().cutoff(after: Self.keptFor)?.rfc3339 ?? ""
            func isOld(_ event: [UInt8]) -> Bool {
                EventLine.timeText(of: WebhookMessage.line(of: event)) < oldest
            }
            while dropFirst(in: queue, for: .age, if: isOld) {}
            return .failed
        }
    }

    /// The webhook, and the events of its first request as `Outbox.first` returns them.
    ///
    /// Nil if the events are for a webhook that this node lacks and may still get. They must not be removed.
    func firstRequest(
        in queue: Outbox.Queue, of outbox: Outbox, octetsMost: (Webhook?) -> Int
    ) throws(StoreError) -> (webhook: Webhook?, events: [[UInt8]])? {
        // † The doubt comes first, because the arrival of the webhook ends it.
        let (mayLack, webhook) = (mayLackWebhooks(()), directory.webhook(queue.webhook))
        let events = try outbox.first(in: queue, for: webhook, octetsMost: octetsMost(webhook))
        if mayLack, events.contains([]), try outbox.firstIsNewer(than: webhook, in: queue) { return nil }
        return (webhook, events)
    }

    /// Returns false if the request was split or set aside, and the next one can follow at once.
    private func offer(
        _ events: [[UInt8]], in queue: Outbox.Queue, to webhook: Webhook, isRetry: Bool
    ) async throws(WebError) -> Bool {
        var sent = await postAlone(events, to: webhook, isRetry: isRetry)
        if sent.isTaken { return true }
        if queue.isAside {
            outbox.setFirstAside(in: queue)
            throw .failed(
                detail:
                    "\(sent.detail), for a single event of up to \(WebhookMessage.octetsMost(for: events[0])) bytes"
            )
        }
        if !sent.isTooLarge {
            // In an outage the request must keep its id, so it is split only after a probe.
            if !sent.isOutage, terms(of: webhook).needsProbe {
                sent = await .probing(events) { await postAlone($0, to: webhook, isRetry: true) }
            }
            if sent.isTaken { return true }
            guard sent.followsProbe, !sent.isOutage else { throw .failed(detail: sent.detail) }
        }
        changeTerms(of: webhook) { $0.note(refusalOf: events, status: sent.answer?.status) }
        guard events.count == 1 else {
            if sent.isTooLarge { outbox.dissolveFirst(in: queue) } else { outbox.splitFirst(in: queue) }
            return false
        }
        outbox.setFirstAside(in: queue)
        wakeup.request()
        // An endpoint whose database is down fails for each event, and must not get them one by one without a pause.
        guard (400..<500).contains(sent.answer?.status ?? 0) || changeTerms(of: webhook, { $0.spendCredit() })
        else { throw .failed(detail: sent.detail) }
        return false
    }

    private func postAlone(_ events: [[UInt8]], to webhook: Webhook, isRetry: Bool) async -> PostResult {
        let sent = await PostResult { try await post(events, to: webhook, isRetry: isRetry) }
        changeTerms(of: webhook) { terms in
            if sent.isTaken {
                terms.note(successOf: events, after: sent.time)
            } else if let answer = sent.answer {
                terms.note(answer)
            }
            terms.failuresInRow = sent.isTaken ? 0 : terms.failuresInRow + 1
        }
        return sent
    }

    func changeTerms<Value: Sendable>(of webhook: Webhook, _ change: (inout EndpointTerms) -> Value) -> Value
    {
        endpoints.withLock { endpoints in
            var terms =
                endpoints[webhook.key].flatMap { $0.webhook == webhook ? $0.terms : nil } ?? EndpointTerms()
            defer { endpoints[webhook.key] = (webhook, terms) }
            return change(&terms)
        }
    }

    func terms(of webhook: Webhook?) -> EndpointTerms {
        guard let webhook, let known = endpoints.withLock({ $0[webhook.key] }), known.webhook == webhook
        else { return EndpointTerms() }
        return known.terms
    }

    private func post(_ events: [[UInt8]], to webhook: Webhook, isRetry: Bool) async throws -> WebAnswer {
        let job = { @Sendable [self] in
            try await post(events, to: webhook, in: isRetry ? .failing : .working)
        }
        guard !isRetry, case let tenant = webhook.tenant, !tenant.isEmpty else {
            return try await job()
        }
        let slots = turns.withLock { turns in
            turns[tenant] = turns[tenant] ?? Slots(2)
            return turns[tenant]!
        }
        return try await slots.with(job)
    }

    /// Signs after the wait for a connection, because endpoints refuse a signature that is some minutes old.
    func post(_ events: [[UInt8]], to webhook: Webhook, in pool: Pool) async throws -> WebAnswer {
        let empty = try await call(to: webhook)
        return try await connections[pool.rawValue].with { [self] in
            let message = WebhookMessage(events, secret: webhook.secret, now: context.clock())
            var call = empty
            (call.body, call.fields) = (message.body, message.fields)
            return try await send(call, pool)
        }
    }

    private func call(to webhook: Webhook) async throws -> HTTPCall {
        var call = HTTPCall(
            webhook.publicURL?.description ?? webhook.url, timeout: Self.timeout, answerOctetsLongest: 1 << 20
        )
        (call.dropsAnswer, call.idleLongest) = (true, Self.idleLongest)
        guard let url = webhook.publicURL else { return call }
        let found =
            ((try? await resolver.addressesV4(url.host).values) ?? [])
            + ((try? await resolver.addressesV6(url.host).values) ?? [])
        // The same words for a name that does not exist, so that a tenant cannot explore our names.
        let addresses = found.filter { $0.isPubliclyDialable && !isOurs($0) }
        guard !addresses.isEmpty else { throw WebError.failed(detail: "\(url.host) has no public address") }
        call.pin(url, to: addresses)
        return call
    }

    func dropExcess(in queue: Outbox.Queue) {
        let eventsMost = limit.eventsMost(for: queue.webhook)
        while outbox.count(in: queue) > eventsMost, dropFirst(in: queue, for: .limit, if: { _ in true }) {}
    }

    /// Drops the first request if all its events meet the condition, and returns whether it did.
    private func dropFirst(
        in queue: Outbox.Queue, for reason: DropReason, if isUnwanted: ([UInt8]) -> Bool
    ) -> Bool {
        let webhook = directory.webhook(queue.webhook)
        guard
            let events = try? outbox.first(
                in: queue, for: webhook, octetsMost: terms(of: webhook).octetsMost()),
            !events.isEmpty, events.allSatisfy(isUnwanted)
        else { return false }
        outbox.removeFirst(in: queue)
        progress.withLock { $0[queue, default: Progress()].dropped += events.count }
        drops[reason].increment(by: events.count)
        return true
    }
}

extension Webhook {
    /// Empty for the provider.
    var tenant: Substring { key.prefix { $0 != "/" } }
}
