import ClusterSharing
import CustomerObjects
import DequeModule
import MailValues
import QueueEngine
import Synchronization
import Timers

/// The events that wait for each webhook. They are notes in the store, and their numbers are in memory.
///
/// Events that were sent together stay together, also across a restart, so a repeated request has the same id.
final class Outbox: Sendable {
    typealias Note = (key: [UInt8], value: [UInt8]?)

    /// Any thread may add to a queue, but only one task works on its first request.
    struct Queue: Hashable {
        let webhook: String
        /// For the events that the endpoint refuses even alone, so that they do not block the others.
        var isAside = false
    }

    private struct Waiting {
        var requests: Deque<[UInt64]> = []
        /// Not yet in a request.
        var events: Deque<UInt64> = []
        /// Of the events in `requests` and `events`.
        var count = 0
        /// Requests between `beginFirst` and `end`.
        var running: [[UInt64]] = []
        /// Another member has taken these over. They leave before the next request.
        var discarded: Set<UInt64> = []
        /// The mean size of an event. Those that leave are taken to have that size.
        var octetsEach = 0.0

        var total: Int { running.reduce(count) { $0 + $1.count } }

        mutating func grow(by added: Int, octets: Int) {
            octetsEach = (octetsEach * Double(total) + Double(octets)) / Double(total + added)
            count += added
        }
    }

    static let eventsPerRequest = 200
    private static let (eventPrefix, requestPrefix) = (Array("outbox/".utf8), Array("outbox-request/".utf8))

    /// Gets each change of the notes.
    let changed = Hook<[QueueChange], Void> { _ in }
    /// Between the stored events and those of this run. If the disk is an old snapshot, it has lost events with these.
    let skippedNumbers: Range<UInt64>
    private let store: any QueueStore
    private let root: [UInt8]
    private let waiting = Mutex<[Queue: Waiting]>([:])
    private let last: Atomic<UInt64>

    /// Reads on the caller's thread.
    ///
    /// - Parameters:
    ///   - root: Precedes all keys in the copy of another member's outbox. Nothing is added to a copy.
    ///   - now: New numbers follow from it, so that they differ from those in a copy of an earlier run.
    init(_ store: any QueueStore, root: [UInt8] = [], now: Timestamp = Timestamp(seconds: 0)) {
        func queue(_ key: [UInt8], _ prefix: [UInt8]) -> Queue {
            Queue(
                webhook: String(decoding: key.dropFirst(root.count + prefix.count).dropLast(9), as: UTF8.self)
            )
        }
        var (found, taken, highest) = ([Queue: Waiting](), [Queue: Set<UInt64>](), UInt64(0))
        store.readRecords(under: root + Self.requestPrefix) { key, value in
            let (queue, numbers) = (queue(key, Self.requestPrefix), value.words)
            guard numbers.first == UInt64(bigEndian: key.suffix(8)) else { throw RecordError.malformed }
            found[queue, default: Waiting()].requests.append(numbers)
            found[queue]?.count += numbers.count
            taken[queue, default: []].formUnion(numbers)
            highest = numbers.reduce(highest, max)
        }
        var sizes: [Queue: Int] = [:]
        store.readRecords(under: root + Self.eventPrefix) { key, value in
            let (queue, number) = (queue(key, Self.eventPrefix), UInt64(bigEndian: key.suffix(8)))
            sizes[queue, default: 0] += value.count
            guard taken[queue]?.contains(number) != true else { return }
            found[queue, default: Waiting()].events.append(number)
            found[queue]?.count += 1
            highest = max(highest, number)
        }
        for (queue, waiting) in found {
            found[queue]?.octetsEach = Double(sizes[queue] ?? 0) / Double(waiting.total)
        }
        (self.store, self.root) = (store, root)
        let start = max(highest, UInt64(clamping: now.milliseconds) << 16)
        last = Atomic(start)
        skippedNumbers = min(highest &+ 1, start)..<start
        waiting.withLock { [found] in $0 = found }
    }

    var queues: [Queue] { waiting.withLock { Array($0.keys) } }

    var isEmpty: Bool { waiting.withLock { $0.isEmpty } }

    /// The notes that exist at this moment. A request comes with its value, because the store may not have it yet.
    var notes: some Sequence<Note> {
        waiting.withLock { $0 }.lazy.flatMap { queue, waiting in
            let formed = (waiting.running + Array(waiting.requests)).filter { !$0.isEmpty }
            let requests = formed.lazy.map { numbers -> Note in
                (Self.key(queue.webhook, numbers[0], under: Self.requestPrefix), [UInt8](words: numbers))
            }
            let events = (Array(formed.joined()) + waiting.events).lazy.map { number -> Note in
                (Self.key(queue.webhook, number), nil)
            }
            return [AnySequence(requests), AnySequence(events)].joined()
        }
    }

    /// By webhook.
    var counts: [String: Int] {
        waiting.withLock { Dictionary($0.map { ($0.key.webhook, $0.value.total) }, uniquingKeysWith: +) }
    }

    /// About the size of a webhook's events.
    func octets(for webhook: String) -> Int {
        let queues = [Queue(webhook: webhook), Queue(webhook: webhook, isAside: true)]
        return waiting.withLock { all in
            queues.reduce(0) { $0 + (all[$1].map { Int($0.octetsEach * Double($0.total)) } ?? 0) }
        }
    }

    /// Without the requests that `beginFirst` has taken.
    func count(in queue: Queue) -> Int { waiting.withLock { $0[queue]?.count ?? 0 } }

    // MARK: Adding

    /// The notes for one event, and what to do when they are stored.
    func addition(_ event: [UInt8], for webhooks: [Webhook]) -> LedgerWatcher.Addition {
        let (number, queues) = (nextNumber(), webhooks.map { Queue(webhook: $0.key) })
        let notes = webhooks.map { QueueChange.note(key: Self.key($0.key, number), value: $0.mark + event) }
        return addition(notes) { all in
            for queue in queues {
                all[queue, default: Waiting()].events.append(number)
                all[queue]?.grow(by: 1, octets: event.count)
            }
        }
    }

    /// The same for a request that another member may have sent already.
    func addition(request events: [[UInt8]], for webhook: Webhook) -> LedgerWatcher.Addition {
        let (numbers, queue) = (events.map { _ in nextNumber() }, Queue(webhook: webhook.key))
        let notes = zip(numbers, events).map {
            QueueChange.note(key: Self.key(webhook.key, $0), value: webhook.mark + $1)
        }
        return addition(notes + Self.notes(ofRequest: numbers, in: queue, exists: true)) { all in
            guard !numbers.isEmpty else { return }
            all[queue, default: Waiting()].requests.append(numbers)
            all[queue]?.grow(by: numbers.count, octets: events.reduce(0) { $0 + $1.count })
        }
    }

    /// Under one lock, so that a new copy cannot miss the notes, and their removal cannot overtake them.
    private func addition(
        _ notes: [QueueChange], _ add: @escaping @Sendable (inout [Queue: Waiting]) -> Void
    ) -> LedgerWatcher.Addition {
        let whenStored: @Sendable () -> Void = { [self] in
            waiting.withLock {
                add(&$0)
                changed(notes)
            }
        }
        return (notes, whenStored)
    }

    // MARK: Events that another member has taken over

    func discard(_ numbers: [UInt64], of webhook: String) {
        for isAside in [false, true] {
            change(Queue(webhook: webhook, isAside: isAside)) { $0.discarded.formUnion(numbers) }
        }
        commit(numbers.map { .note(key: Self.key(webhook, $0), value: nil) })
    }

    private func removeDiscarded(from queue: Queue) {
        let requests: [[UInt64]] = change(queue) { waiting in
            let gone = exchange(&waiting.discarded, with: [])
            guard !gone.isEmpty else { return [] }
            let requests = Array(waiting.requests.filter(gone.isSuperset))
            waiting.requests.removeAll(where: gone.isSuperset)
            waiting.events.removeAll(where: gone.contains)
            waiting.count = waiting.requests.reduce(waiting.events.count) { $0 + $1.count }
            return requests
        }
        commit(requests.flatMap { Self.notes(ofRequest: $0, in: queue, exists: false) })
    }

    // MARK: The first request

    /// Its events, which stay in the outbox. If there is no request, the oldest events form one. Reads on the caller's thread.
    ///
    /// An event is empty if it cannot be read, or if it was for another webhook than `current`.
    func first(in queue: Queue, for current: Webhook?, octetsMost: Int) throws(StoreError) -> [[UInt8]] {
        removeDiscarded(from: queue)
        let (request, oldest) = change(queue) {
            ($0.requests.first, Array($0.events.prefix(Self.eventsPerRequest)))
        }
        var (events, octets) = ([[UInt8]](), 0)
        for number in request ?? oldest {
            let event = try read(number, of: current)
            octets += WebhookMessage.octetsMost(for: event)
            guard request != nil || events.isEmpty || octets <= octetsMost else { break }
            events.append(event)
        }
        guard request == nil, !events.isEmpty else { return events }
        let numbers = Array(oldest.prefix(events.count))
        change(queue) {
            $0.events.removeFirst(numbers.count)
            $0.requests.prepend(numbers)
        }
        commit(Self.notes(ofRequest: numbers, in: queue, exists: true))
        return events
    }

    /// Whether the first request has an event for a webhook that was created after `current`. Reads on the caller's thread.
    func firstIsNewer(than current: Webhook?, in queue: Queue) throws(StoreError) -> Bool {
        for number in firstNumbers(in: queue) {
            guard let octets = try note(Self.key(queue.webhook, number)) else { continue }
            guard let mark = current?.mark else { return true }
            if mark.lexicographicallyPrecedes(octets.prefix(mark.count)) { return true }
        }
        return false
    }

    func firstNumbers(in queue: Queue) -> [UInt64] { change(queue) { $0.requests.first ?? [] } }

    func removeFirst(in queue: Queue) { removeNotes(ofRequest: takeFirst(in: queue), in: queue) }

    /// Lets the next request become the first while this one is sent. It stays in the store and in the copy until `end`.
    func beginFirst(in queue: Queue) -> [UInt64] {
        change(queue) { waiting in
            guard let numbers = waiting.requests.popFirst() else { return [] }
            waiting.count -= numbers.count
            waiting.running.append(numbers)
            return numbers
        }
    }

    /// A request that the endpoint has not taken becomes the first again.
    func end(_ numbers: [UInt64], in queue: Queue, isTaken: Bool) {
        change(queue) { waiting in
            waiting.running.removeAll { $0.first == numbers.first }
            guard !isTaken else { return }
            waiting.requests.prepend(numbers)
            waiting.count += numbers.count
        }
        if isTaken { removeNotes(ofRequest: numbers, in: queue) }
    }

    /// If the commit is lost, the request is sent again after the next start.
    private func removeNotes(ofRequest numbers: [UInt64], in queue: Queue) {
        commit(
            numbers.map { .note(key: Self.key(queue.webhook, $0), value: nil) }
                + Self.notes(ofRequest: numbers, in: queue, exists: false))
    }

    /// Its events will form new requests.
    func dissolveFirst(in queue: Queue) {
        let numbers = change(queue) { waiting in
            let numbers = waiting.requests.popFirst() ?? []
            waiting.events.prepend(contentsOf: numbers)
            return numbers
        }
        commit(Self.notes(ofRequest: numbers, in: queue, exists: false))
    }

    /// Its halves become requests, so that a refused event is not mixed with further events.
    func splitFirst(in queue: Queue) {
        let halves: [[UInt64]] = change(queue) { waiting in
            let numbers = waiting.requests.popFirst() ?? []
            let middle = numbers.count / 2
            let halves = [Array(numbers[..<middle]), Array(numbers[middle...])].filter { !$0.isEmpty }
            waiting.requests.prepend(contentsOf: halves)
            return halves
        }
        commit(halves.flatMap { Self.notes(ofRequest: $0, in: queue, exists: true) })
    }

    /// Moves it to the end of the webhook's queue for refused events.
    func setFirstAside(in queue: Queue) {
        let (octetsEach, request) = (change(queue) { $0.octetsEach }, takeFirst(in: queue))
        guard !request.isEmpty else { return }
        change(Queue(webhook: queue.webhook, isAside: true)) {
            $0.requests.append(request)
            $0.grow(by: request.count, octets: Int(octetsEach) * request.count)
        }
    }

    private func takeFirst(in queue: Queue) -> [UInt64] {
        change(queue) { waiting in
            let numbers = waiting.requests.popFirst() ?? []
            waiting.count -= numbers.count
            return numbers
        }
    }

    private func change<Value: Sendable>(_ queue: Queue, _ body: (inout Waiting) -> Value) -> Value {
        waiting.withLock { all in
            defer { if all[queue]?.total == 0 { all[queue] = nil } }
            return body(&all[queue, default: Waiting()])
        }
    }

    // MARK: In the store

    /// Adds the events of another store that this one lacks, while no node uses them.
    static func merge(_ source: any QueueStore, into target: any QueueStore) async throws(StoreError) {
        let outbox = Outbox(target)
        var (known, notes) = (Set<[UInt8]>(), [QueueChange]())
        for store in [target, source] {
            try store.notes(under: eventPrefix) { key, value in
                let webhook = Array(key.dropLast(8))
                if known.insert(webhook + value).inserted, store === source {
                    notes.append(.note(key: webhook + outbox.nextNumber().bigEndianOctets, value: value))
                }
                return true
            }
        }
        if !notes.isEmpty { try await target.commit(notes) }
    }

    private func nextNumber() -> UInt64 { last.add(1, ordering: .relaxed).newValue }

    private func read(_ number: UInt64, of webhook: Webhook?) throws(StoreError) -> [UInt8] {
        guard let webhook, let octets = try note(Self.key(webhook.key, number)),
            octets.starts(with: webhook.mark)
        else { return [] }
        return Array(octets[webhook.mark.count...])
    }

    /// Nil if it is missing or damaged. Reads on the caller's thread.
    func note(_ key: [UInt8]) throws(StoreError) -> [UInt8]? {
        do { return try store.note(root + key) } catch {
            guard error.isDamage else { throw error }
            return nil
        }
    }

    private func commit(_ notes: [QueueChange]) {
        var changes: [QueueChange] = []
        for case .note(let key, let value) in notes { changes.append(.note(key: root + key, value: value)) }
        guard !changes.isEmpty else { return }
        store.commitWithoutWaiting(changes)
        changed(notes)
    }

    /// A request's note lists its events, under the number of the first.
    private static func notes(ofRequest numbers: [UInt64], in queue: Queue, exists: Bool) -> [QueueChange] {
        numbers.prefix(1).map {
            .note(
                key: key(queue.webhook, $0, under: requestPrefix),
                value: exists ? [UInt8](words: numbers) : nil)
        }
    }

    private static func key(
        _ webhook: String, _ number: UInt64, under prefix: [UInt8] = eventPrefix
    ) -> [UInt8] {
        prefix + webhook.utf8 + [0] + number.bigEndianOctets
    }
}

extension Webhook {
    /// Tells it from an earlier webhook of the same name, which may have belonged to another customer.
    fileprivate var mark: [UInt8] { UInt64(bitPattern: createdAt.milliseconds).bigEndianOctets }
}
