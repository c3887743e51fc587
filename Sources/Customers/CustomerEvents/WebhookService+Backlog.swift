import CustomerObjects
import Synchronization
import Timers
import TransportSecurity

/// An endpoint that works gets its backlog in several requests at once.
extension WebhookService {
    private struct Sent {
        let numbers: [UInt64]
        let events: [[UInt8]]
        let answer: WebAnswer?
        let time: Duration
        var followsProbe = false

        var isTaken: Bool { (200..<300).contains(answer?.status ?? 0) }
        /// One of the events may be the cause.
        var isRefused: Bool { !isTaken && answer?.asksForPause == false && answer?.status != 413 }
    }

    /// One is not enough, because the other requests can overload the endpoint for a moment.
    private static let probesInBacklog = 2

    /// Ends with the backlog, or after a failure. A failed request returns to the queue, where `attempt` repeats it alone.
    @discardableResult
    func sendBacklog(of queue: Outbox.Queue, window: RequestWindow = RequestWindow()) async -> RequestWindow {
        guard !queue.isAside, let webhook = directory.webhook(queue.webhook) else { return window }
        return await withTaskGroup(of: Sent.self) { group in
            var (window, running) = (window, 0)
            repeat {
                dropExcess(in: queue)
                while running < min(window.size, terms(of: webhook).requestsMost()),
                    let (numbers, events) = beginRequest(in: queue, to: webhook)
                {
                    running += 1
                    group.addTask { await self.offer(events, numbers, to: webhook) }
                }
                guard let sent = await group.next() else { break }
                shares.withLock { $0.release(for: webhook.tenant) }
                outbox.end(sent.numbers, in: queue, isTaken: sent.isTaken)
                if sent.isTaken {
                    window.note(successAfter: sent.time, running: running)
                    changeTerms(of: webhook) { $0.note(successOf: sent.events, after: sent.time) }
                } else if sent.isRefused, sent.followsProbe {
                    changeTerms(of: webhook) { $0.note(refusalOf: sent.events, status: sent.answer?.status) }
                    outbox.setFirstAside(in: queue)
                    wakeup.request()
                } else if sent.events.count > 1, maySearch(sent, at: webhook) {
                    changeTerms(of: webhook) { $0.shrink(below: sent.events) }
                    outbox.splitFirst(in: queue)
                } else {
                    // The requests that fail after the first one must not lower the limit again.
                    note(failureOf: sent, in: queue, to: webhook, running: window.size > 0 ? running : nil)
                    window.close()
                }
                running -= 1
            } while running > 0 || window.size > 0
            return window
        }
    }

    /// As in `attempt`, a single event is the cause only if it fails before and after an empty request passes.
    private func offer(_ events: [[UInt8]], _ numbers: [UInt64], to webhook: Webhook) async -> Sent {
        func post(_ events: [[UInt8]]) async -> Sent {
            let start = ContinuousClock.now
            let answer = try? await send(call(to: webhook, events), .backlog)
            return Sent(numbers: numbers, events: events, answer: answer, time: .now - start)
        }
        var sent = await post(events)
        guard events.count == 1, maySearch(sent, at: webhook) else { return sent }
        for _ in 0..<Self.probesInBacklog where sent.isRefused {
            let probe = await post([])
            guard probe.isTaken else {
                return Sent(numbers: numbers, events: events, answer: probe.answer, time: probe.time)
            }
            sent = await post(events)
        }
        sent.followsProbe = true
        return sent
    }

    /// The search for a refused event runs beside the other requests. Each step spends credit.
    private func maySearch(_ sent: Sent, at webhook: Webhook) -> Bool {
        sent.isRefused && changeTerms(of: webhook) { $0.spendCredit() }
    }

    /// The request is the first of its queue again.
    private func note(failureOf sent: Sent, in queue: Outbox.Queue, to webhook: Webhook, running: Int?) {
        guard let answer = sent.answer else { return }
        changeTerms(of: webhook) { $0.note(answer, running: running) }
        progress.withLock {
            $0[queue, default: Progress()].failure = "the answer has status \(answer.status)"
        }
        guard answer.status == 413, sent.events.count > 1 else { return }
        changeTerms(of: webhook) { $0.note(refusalOf: sent.events, status: answer.status) }
        outbox.dissolveFirst(in: queue)
    }

    /// Takes a connection, and a request that is full or already formed. `attempt` deals with all that is unusual.
    private func beginRequest(
        in queue: Outbox.Queue, to webhook: Webhook
    ) -> (numbers: [UInt64], events: [[UInt8]])? {
        guard outbox.count(in: queue) >= Outbox.eventsPerRequest || !outbox.firstNumbers(in: queue).isEmpty,
            !Task.isCancelled,
            !isLeaving.load(ordering: .relaxed), directory.webhook(queue.webhook) == webhook,
            let first = try? outbox.first(
                in: queue, for: webhook, octetsMost: terms(of: webhook).octetsMost()),
            case let events = first.filter({ !$0.isEmpty }), !events.isEmpty,
            shares.withLock({ $0.take(for: webhook.tenant) })
        else { return nil }
        return (outbox.beginFirst(in: queue), events)
    }
}
