import ClusterInterface
import ClusterSharing
import HostSystem
package import MailValues
import QueueEngine
import Services
import Synchronization
import Telemetry
import Timers

/// Keeps a copy of this node's outbox on one other member, whose `OutboxHolder` stores it.
///
/// A copy is never repaired. After a start, a failed call or the loss of its holder, the node makes a new one. The
/// holders drop the earlier ones when the new one is complete.
package final class OutboxCopier: Service {
    private struct Copy {
        let number = UInt64.random(in: 1 ... .max)
        let holder: NodeID
        /// The notes that have changed since the last call. Nil is a removal.
        var changes: [[UInt8]: [UInt8]?] = [:]
        var changedOctets = 0
        var isComplete = false
        /// The holder has not confirmed the last changes that were taken.
        var isSending = false

        var isCurrent: Bool { isComplete && !isSending && changes.isEmpty }
    }

    /// If more changes wait for a slow holder, the node makes a new copy.
    static let backlogOctetsMost = 16 << 20
    /// A lost disk loses the events of this time.
    private static let pause = Duration.milliseconds(20)
    private static let checkInterval = Duration.seconds(1)
    private static let notesPerRead = 1000
    private static let diskKey = Array("outbox-disk".utf8)

    private let context: ServiceContext
    private let outbox: Outbox
    private let holders: @Sendable () -> [NodeID]
    /// Tells this store from an empty one of the same member.
    private let disk: UInt64
    private let copy = Mutex<Copy?>(nil)
    private let rounds = SerialTasks<Void>()
    private let wakeup = Wakeup()
    private let isStopping = Atomic(false)

    /// Reads the store on the caller's thread.
    ///
    /// - Parameter holders: The members that can store a copy, the best one first.
    package init(_ webhooks: WebhookService, holders: @escaping @Sendable () -> [NodeID]) {
        (context, outbox, self.holders) = (webhooks.context, webhooks.outbox, holders)
        disk = (try? webhooks.context.store.note(Self.diskKey))?.words.first ?? .random(in: 1 ... .max)
        outbox.changed.set { [weak self] in self?.add($0) }
        context.cluster.answer(OutboxCall.state, to: Bool.self) { [weak self] _ in self?.state }
        context.cluster.answer(OutboxCall.taken, to: [OutboxCall.Taken].self) { [outbox] all in
            for taken in all { outbox.discard(taken.numbers, of: taken.webhook) }
            return true
        }
        context.metrics.gauge(
            "chappe_webhook_events_uncopied",
            "Waiting events while no other member has a complete copy of them."
        ) { [weak self] in
            guard let self, !copy.withLock({ $0?.isCurrent == true }) else { return 0 }
            return Double(outbox.counts.values.reduce(0, +))
        }
    }

    private var state: OutboxCall.State {
        let (number, isComplete) = copy.withLock { ($0?.number, $0?.isComplete == true) }
        return .init(
            disk: disk, copy: number, needsEarlierCopies: !isComplete && !outbox.isEmpty,
            skippedNumbers: outbox.skippedNumbers)
    }

    private func add(_ changes: [QueueChange]) {
        copy.withLock { copy in
            for case .note(let key, let value) in changes {
                copy?.changes[key] = .some(value)
                copy?.changedOctets += key.count + (value?.count ?? 0)
            }
            if copy?.changedOctets ?? 0 > Self.backlogOctetsMost { copy = nil }
        }
        wakeup.request()
    }

    package func run() async {
        wakeup.request()
        (context.cluster as? SharedCluster)?.wakeForMembers(wakeup)
        await withTaskCancellationHandler {
            await wakeup.run(pause: Self.pause, timeout: { outbox.isEmpty ? nil : Self.checkInterval }) {
                await update()
                if !outbox.isEmpty, copy.withLock({ $0 == nil }) {
                    await SharedTimer.pause(about: Self.checkInterval)
                }
            }
        } onCancel: {
            isStopping.store(true, ordering: .relaxed)
        }
        await update()
    }

    /// The events have gone to other members, so the holder must not take them over.
    package func handOver() async { await update() }

    /// Sends the changes, or makes a new copy.
    func update() async {
        await rounds.run(on: DiskExecutor.shared) { [self] in
            if let holder = copy.withLock({ $0?.holder }), context.cluster.livingOthers.contains(holder),
                (try? await send(takeChanges())) != nil
            {
                return
            }
            for holder in holders() where !outbox.isEmpty && !isStopping.load(ordering: .relaxed) {
                if (try? await makeCopy(on: holder)) != nil { return }
            }
            copy.withLock { $0 = nil }
        }
    }

    private func makeCopy(on holder: NodeID) async throws {
        if try context.store.note(Self.diskKey) == nil {
            try await context.store.commit([.note(key: Self.diskKey, value: disk.bigEndianOctets)])
        }
        copy.withLock { $0 = Copy(holder: holder) }
        var (listed, changed) = (outbox.notes.makeIterator(), Set<[UInt8]>())
        while case let some = (0..<Self.notesPerRead).compactMap({ _ in listed.next() }), !some.isEmpty {
            guard !isStopping.load(ordering: .relaxed) else { throw CancellationError() }
            var notes = takeChanges()
            // The store may still have a note whose removal the holder has got.
            changed.formUnion(notes.keys)
            for (key, known) in some where !changed.contains(key) {
                if let value = try known ?? outbox.note(key) { notes[key] = value }
            }
            try await send(notes)
        }
        copy.withLock { $0?.isComplete = true }
    }

    private func takeChanges() -> [[UInt8]: [UInt8]?] {
        copy.withLock { copy in
            copy?.changedOctets = 0
            copy?.isSending = true
            defer { copy?.changes = [:] }
            return copy?.changes ?? [:]
        }
    }

    private func send(_ notes: [[UInt8]: [UInt8]?]) async throws(CallFailure) {
        guard let (holder, number) = copy.withLock({ $0.map { ($0.holder, $0.number) } }) else {
            throw CallFailure("the holder is too slow")
        }
        for request in OutboxCall.Write(disk: disk, copy: number, notes: notes).requests {
            _ = try await context.cluster.call(
                OutboxCall.write, on: holder, request, timeout: OutboxCall.timeout)
        }
        copy.withLock { $0?.isSending = false }
    }
}
