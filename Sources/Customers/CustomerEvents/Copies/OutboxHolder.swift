import ClusterInterface
import ClusterSharing
import CustomerObjects
import FoundationEssentials
import HostSystem
package import MailValues
import QueueEngine
import Services
import Synchronization
import Timers

/// Stores copies of other members' outboxes, and takes one over if its owner is down or has lost its disk.
///
/// It needs no agreement: an event that both send has the same id, and endpoints must expect that anyway. An owner
/// that returns is told which events it need not send.
package final class OutboxHolder: Service {
    private struct Copy: Hashable {
        let owner: NodeID
        let disk: UInt64
        let number: UInt64

        var name: [UInt8] { owner.octets + [UInt8](words: [disk, number]) }
        /// Exists as long as any of the other notes.
        var key: [UInt8] { indexPrefix + name }
        var root: [UInt8] { Array("outbox-copy/".utf8) + name }
        /// The receipts for the events that were taken over from any copy of that disk.
        var receipts: [UInt8] { Array("outbox-taken/".utf8) + name.dropLast(8) }
    }

    static let patience = Duration.seconds(10)
    private static let checkInterval = Duration.seconds(2)
    private static let notesPerCommit = 20_000
    /// So that they fit into a call.
    private static let receiptsPerCall = 50
    private static let indexPrefix = Array("outbox-copies/".utf8)

    private let webhooks: WebhookService
    private let uptime: @Sendable () -> Timestamp
    private let isMember: @Sendable () -> Bool
    private let copies = Mutex<Set<Copy>>([])
    private let downSince = Mutex<[NodeID: Timestamp]>([:])
    private let reviews = SerialTasks<Void>()
    private let wakeup = Wakeup()
    private let isStopping = Atomic(false)
    private var store: any QueueStore { webhooks.context.store }
    private var cluster: any ClusterAccess { webhooks.context.cluster }

    /// Reads the store on the caller's thread.
    ///
    /// - Parameter isMember: False for a node that has left or was evicted, to which all owners seem to be down.
    package init(
        _ webhooks: WebhookService, uptime: @escaping @Sendable () -> Timestamp,
        isMember: @escaping @Sendable () -> Bool
    ) {
        (self.webhooks, self.uptime, self.isMember) = (webhooks, uptime, isMember)
        store.readRecords(under: Self.indexPrefix) { key, _ in
            let words = Array(key.suffix(16)).words
            guard let owner = NodeID(octets: key.dropFirst(Self.indexPrefix.count).dropLast(16)) else {
                throw RecordError.malformed
            }
            copies.withLock { _ = $0.insert(Copy(owner: owner, disk: words[0], number: words[1])) }
        }
        cluster.answer(OutboxCall.write) { [weak self] request, owner async throws(CallFailure) in
            guard let self, let write = OutboxCall.Write(request) else {
                throw CallFailure("it cannot read the events")
            }
            try await apply(write, of: owner.id)
            return []
        }
        cluster.answer(OutboxCall.returned) { [weak self] _, owner async throws(CallFailure) in
            guard let self, cluster.livingOthers.contains(owner.id) else {
                throw CallFailure("it cannot answer yet")
            }
            await review()
            return []
        }
    }

    private func apply(_ write: OutboxCall.Write, of owner: NodeID) async throws(CallFailure) {
        guard store.intakeRefusal == nil, !webhooks.directory.stored.isEmpty else {
            throw CallFailure("its disk is full, or it does not have the customers")
        }
        let copy = Copy(owner: owner, disk: write.disk, number: write.copy)
        let changes = write.notes.map { [root = copy.root] in QueueChange.note(key: root + $0, value: $1) }
        if let failure = await store.failure(committing: changes + [.note(key: copy.key, value: [1])]) {
            throw CallFailure("\(failure)")
        }
        if copies.withLock({ $0.insert(copy).inserted }) { wakeup.request() }
    }

    package func run() async {
        await withTaskCancellationHandler {
            while await wakeup.wait(until: { copies.withLock { !$0.isEmpty } }),
                await SharedTimer.pause(about: Self.checkInterval)
            {
                await review()
            }
        } onCancel: {
            isStopping.store(true, ordering: .relaxed)
        }
    }

    /// Takes over at once from the owners that are down, so that their events leave with this node's own.
    package func handOver() async {
        await review(patience: .zero)
        await webhooks.handOver()
    }

    /// What fails here is repeated in the next review.
    func review(patience: Duration = patience) async {
        await reviews.run(on: DiskExecutor.shared) { [self] in
            guard isMember() else { return downSince.withLock { $0 = [:] } }
            for copy in copies.withLock({ $0 }) {
                let owner = cluster.otherMembers.first { $0.id == copy.owner }
                let since = owner?.isAlive == true ? nil : downSince.withLock { $0[copy.owner] } ?? uptime()
                downSince.withLock { $0[copy.owner] = since }
                if let since, uptime() - since >= patience {
                    try? await takeOver(copy, mayReturn: owner != nil)
                } else if let owner, owner.isAlive {
                    try? await compare(copy, with: owner)
                }
            }
        }
    }

    private func compare(_ copy: Copy, with owner: MemberIdentity) async throws {
        let state: OutboxCall.State = try await cluster.ask(
            owner, OutboxCall.state, true, timeout: OutboxCall.timeout)
        guard state.disk == copy.disk else { return try await takeOver(copy, mayReturn: false) }
        try await removeNotes(under: copy.receipts, each: Self.receiptsPerCall) { receipts in
            let _: Bool = try await cluster.ask(
                owner, OutboxCall.taken, receipts.compactMap(Self.taken), timeout: OutboxCall.timeout)
        }
        guard state.copy != copy.number, !state.needsEarlierCopies else { return }
        try await takeOver(copy, only: state.skippedNumbers, mayReturn: false)
    }

    /// Moves each request into this node's own outbox, where it keeps its id and gets a new copy.
    private func takeOver(_ copy: Copy, only wanted: Range<UInt64> = 0 ..< .max, mayReturn: Bool) async throws
    {
        let outbox = Outbox(store, root: copy.root)
        var isComplete = true
        for queue in outbox.queues {
            let known = try taken(from: copy, queue)
            while outbox.count(in: queue) > 0 {
                guard !isStopping.load(ordering: .relaxed) else { return }
                let request = try webhooks.firstRequest(in: queue, of: outbox) { _ in
                    EndpointTerms.octetsPerRequest
                }
                guard let (webhook, events) = request else {
                    isComplete = false
                    break
                }
                let new = zip(outbox.firstNumbers(in: queue), events).filter {
                    wanted.contains($0) && !known.contains($0) && !$1.isEmpty
                }
                if let webhook, let (first, _) = new.first {
                    let addition = webhooks.outbox.addition(request: new.map(\.1), for: webhook)
                    let receipt = try JSONEncoder().encode(
                        OutboxCall.Taken(webhook: webhook.key, numbers: new.map(\.0)))
                    let key = copy.receipts + webhook.key.utf8 + [0] + first.bigEndianOctets
                    try await store.commit(addition.changes + [.note(key: key, value: Array(receipt))])
                    addition.whenStored()
                    webhooks.wakeup.request()
                }
                outbox.removeFirst(in: queue)
            }
        }
        if isComplete, !mayReturn { try await drop(copy) }
    }

    /// An event can be in two copies, and a crash can interrupt a take-over.
    private func taken(from copy: Copy, _ queue: Outbox.Queue) throws -> Set<UInt64> {
        var numbers = Set<UInt64>()
        try store.notes(under: copy.receipts + queue.webhook.utf8 + [0]) { _, receipt in
            numbers.formUnion(Self.taken(receipt)?.numbers ?? [])
            return true
        }
        return numbers
    }

    private static func taken(_ receipt: [UInt8]) -> OutboxCall.Taken? {
        try? JSONDecoder().decode(OutboxCall.Taken.self, from: Data(receipt))
    }

    private func drop(_ copy: Copy) async throws {
        let isLast = copies.withLock { $0.count { $0.receipts == copy.receipts } } == 1
        for prefix in [copy.root] + (isLast ? [copy.receipts] : []) + [copy.key] {
            try await removeNotes(under: prefix, each: Self.notesPerCommit) { _ in }
        }
        copies.withLock { _ = $0.remove(copy) }
    }

    private func removeNotes(
        under prefix: [UInt8], each count: Int, after use: ([[UInt8]]) async throws -> Void
    ) async throws {
        while !isStopping.load(ordering: .relaxed) {
            var notes: [(key: [UInt8], value: [UInt8])] = []
            try store.notes(under: prefix) {
                notes.append(($0, $1))
                return notes.count < count
            }
            guard !notes.isEmpty else { return }
            try await use(notes.map(\.value))
            try await store.commit(notes.map { .note(key: $0.key, value: nil) })
        }
        throw CancellationError()
    }
}
