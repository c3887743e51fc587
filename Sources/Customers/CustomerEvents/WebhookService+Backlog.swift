import CustomerObjects
import Synchronization
import Timers
import TransportSecurity

/// An endpoint that works gets its backlog in several requests at once.
extension WebhookService {
    /// One is not enough, because the other requests can overload the endpoint for a moment.
    private static let probesInBacklog = 2

    /// Ends with the backlog, or after a failure. A failed request returns to the queue, where `attempt` repeats it alone.
    @discardableResult
    func sendBacklog(of queue: Outbox.Queue, window: RequestWindow = RequestWindow()) async -> RequestWindow {
        guard !queue.isAside, let webhook = directory.webhook(queue.webhook) else { return window }
        return await withTaskGroup(of: ([UInt64], [[UInt8]], PostResult).self) { group in
            var (window, running) = (window, 0)
            repeat {
                dropExcess(in: queue)
                while running < min(window.size, terms(of: webhook).requestsMost()),
                    let (numbers, events) = beginRequest(in: queue, to: webhook)
                {
                    running += 1
                    group.addTask { (numbers, events, await self.offer(events, to: webhook)) }
                }
                guard let (numbers, events, sent) = await group.next() else { break }
                shares.withLock { $0.release(for: webhook.tenant) }
                outbox.end(numbers, in: queue, isTaken: sent.isTaken)
                if sent.clearsEvents { changeTerms(of: webhook) { $0.noteOverload(running: running) } }
                if sent.isTaken {
                    window.note(successAfter: sent.time, running: running)
                    changeTerms(of: webhook) { $0.note(successOf: events, after: sent.time) }
                } else if sent.isRefused, sent.followsProbe {
                    changeTerms(of: webhook) { $0.note(refusalOf: events, status: sent.answer?.status) }
                    outbox.setFirstAside(in: queue)
                    wakeup.request()
                } else if events.count > 1, maySearch(sent, at: webhook) {
                    changeTerms(of: webhook) { $0.shrink(below: events) }
                    outbox.splitFirst(in: queue)
                } else {
                    // The requests that fail after the first one must not lower the limit again.
                    note(sent, of: events, in: queue, to: webhook, running: window.size > 0 ? running : nil)
                    window.close()
                }
                running -= 1
            } while running > 0 || window.size > 0
            return window
        }
    }

    private func offer(_ events: [[UInt8]], to webhook: Webhook) async -> PostResult {
        func post(_ events: [[UInt8]]) async -> PostResult {
            await PostResult { try await self.post(events, to: webhook, in: .backlog) }
        }
        var sent = await post(events)
        guard events.count == 1, maySearch(sent, at: webhook) else { return sent }
        for _ in 0..<Self.probesInBacklog {
            sent = await .probing(events, post: post)
            guard sent.isRefused, sent.followsProbe else { break }
        }
        return sent
    }

    /// The search for a refused event runs beside the other requests. Each step spends credit.
    private func maySearch(_ sent: PostResult, at webhook: Webhook) -> Bool {
        sent.isRefused && changeTerms(of: webhook) { $0.spendCredit() }
    }

    /// The failed request is the first of its queue again.
    private func note(
        _ sent: PostResult, of events: [[UInt8]], in queue: Outbox.Queue, to webhook: Webhook, running: Int?
    ) {
        guard let answer = sent.answer else { return }
        changeTerms(of: webhook) { $0.note(answer, running: running) }
        progress.withLock { $0[queue, default: Progress()].failure = sent.detail }
        guard sent.isTooLarge, events.count > 1 else { return }
        changeTerms(of: webhook) { $0.note(refusalOf: events, status: answer.status) }
        outbox.dissolveFirst(in: queue)
    }

    /// Takes a connection, and a request that is full or already formed. `attempt` deals with all that is unusual.
    private func beginRequest(
        in queue: Outbox.Queue, to webhook: Webhook
    ) -> (numbers: [UInt64], events: [[UInt8]])? {
        guard outbox.count(in: queue) >= Outbox.eventsPerRequest || !outbox.firstNumbers(in: queue).isEmpty,
            !Task.isCancelled,
            !isLeaving.load(ordering: .relaxed),
            let first = try? firstRequest(in: queue, of: outbox, octetsMost: { terms(of: $0).octetsMost() }),
            first.webhook == webhook, case let events = first.events.filter({ !$0.isEmpty }), !events.isEmpty,
            shares.withLock({ $0.take(for: webhook.tenant) })
        else { return nil }
        return (outbox.beginFirst(in: queue), events)
    }
}
