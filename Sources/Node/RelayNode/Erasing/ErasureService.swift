import AdminProtocol
import ClusterInterface
import ClusterNode
import ClusterSharing
import CustomerService
import Delivery
import HostSystem
import MailValues
import QueueEngine
import QueueStorage
import Services
import Synchronization
import Telemetry
import Timers

/// Applies the erasures of the customers' log to this node's store (decision 55).
///
/// Each step can be repeated. So a crash, a restore and data that arrives late need only another pass.
///
/// A pass serves all erasures. The queue has its own share of time, so that erased mail does not wait for the history's rest.
final class ErasureService: Service, MailRestriction, LedgerWatcher {
    struct Pass {
        let checksum: UInt64
        let at = ContinuousClock.now

        func serves(_ erasures: Erasures) -> Bool {
            checksum == erasures.checksum && .now < at + wholeInterval
        }
    }

    struct State {
        /// The checksum of the erasures that the last complete pass has applied.
        var done: UInt64 = 0
        /// The last passes in this run, over the whole queue and over the rest of the store.
        var queuePass: Pass?
        var historyPass: Pass?
        var (queueTime, historyTime, previewTime) = (TimeShare(), TimeShare(), TimeShare())
        /// Messages that were busy, or that arrived or got an event after the pass.
        var due: Set<QueueID> = []
        var remaining: [String: Int] = [:]
        var failure: String?
        /// When the erasures or the living members last changed. Late records mostly come soon after.
        var lastChange: (checksum: UInt64, members: [NodeID], at: ContinuousClock.Instant) = (0, [], .now)
    }

    private static let doneKey = Array("erasures/done".utf8)
    private static let retryPause = Duration.seconds(2)
    /// The longest pause between two passes over the records that other members may have sent since.
    private static let recordsInterval = Duration.seconds(900)
    private static let wholeInterval = Duration.seconds(86_400)

    let node: RelayNode
    let context: ServiceContext
    let state = Mutex(State())
    let progress = Condition()
    let previews = SerialTasks<Result<Int, any Error>>()
    private let book: ErasureBook
    private let wakeup = Wakeup()

    init(_ node: RelayNode, _ context: ServiceContext) {
        (self.node, self.context, book) = (node, context, node.customers.service.erasures)
        book.changed.set { [wakeup] in wakeup.request() }
        node.dispatcher.awaitsErasure.set { [weak self] in self?.stopsAttempt(of: $0) ?? false }
        context.store.readRecords(under: Self.doneKey) { _, value in
            state.withLock { $0.done = value.words.first ?? 0 }
        }
        node.cluster.sharing.wakeForMembers(wakeup)
        answerCalls()
    }

    var erasures: Erasures { book.current }
    var isDone: Bool { erasures.latest == nil || erasures.checksum == state.withLock { $0.done } }

    var problems: [NodeStatus.Problem] {
        guard let failure = state.withLock({ $0.failure }) else { return [] }
        return [.init(.degraded, "erasing has failed (\(failure))", advice: "the node tries again")]
    }

    func run() async {
        wakeup.request()
        await wakeup.run(pause: .zero, timeout: pauseLongest) {
            guard !book.isEmpty, node.dispatcher.isRebuilt else { return }
            await withTaskExecutorPreference(DiskExecutor.shared) { await round(erasures) }
            progress.changed()
            try? await Task.sleep(for: state.withLock { $0.queueTime.rest(at: .now) })
        }
    }

    private func pauseLongest() -> Duration? {
        guard !book.isEmpty else { return nil }
        let state = state.withLock { $0 }
        guard state.due.isEmpty, state.failure == nil else { return Self.retryPause }
        var pause = min((.now - state.lastChange.at) / 2, Self.recordsInterval)
        if state.historyPass?.serves(erasures) != true {
            pause = min(pause, state.historyTime.rest(at: .now))
        }
        return max(pause, Self.retryPause)
    }

    private func round(_ erasures: Erasures) async {
        let members = context.cluster.livingOthers
        let due = state.withLock { state in
            if (state.lastChange.checksum, state.lastChange.members) != (erasures.checksum, members) {
                state.lastChange = (erasures.checksum, members, .now)
            }
            return exchange(&state.due, with: [])
        }
        do {
            let busy = try await eraseInQueue(erasures, due: due)
            state.withLock { $0.due.formUnion(busy) }
            // An earlier failure stays in the status while the history rests.
            guard try await eraseInHistory(erasures) else { return }
            if busy.isEmpty, state.withLock({ $0.done }) != erasures.checksum {
                try await context.store.commit([
                    .note(key: Self.doneKey, value: erasures.checksum.bigEndianOctets)
                ])
                state.withLock { $0.done = erasures.checksum }
            }
            state.withLock { $0.failure = nil }
        } catch {
            state.withLock { ($0.due, $0.failure) = ($0.due.union(due), "\(error)") }
        }
    }

    /// Returns the messages that could not be changed yet.
    private func eraseInQueue(_ erasures: Erasures, due: Set<QueueID>) async throws -> Set<QueueID> {
        let start = ContinuousClock.now
        defer { state.withLock { $0.queueTime.add(from: start, to: .now) } }
        let isRecent = state.withLock { $0.queuePass }?.serves(erasures) == true
        // Mail that another member has taken over is dropped here under a new id.
        let since = context.clock() - Self.recordsInterval * 2
        let late = due.union(node.dispatcher.dropped.lazy.filter { $1 > since }.map(\.key))
        let busy = try await eraseMessages(isRecent ? late : messages(under: erasures), erasures)
        try await eraseRecords(erasures)
        try await node.store.rewriteHistories(of: due) { erasures.rest(ofHistory: $1, at: $0.time) }
        if !isRecent { state.withLock { $0.queuePass = Pass(checksum: erasures.checksum) } }
        return busy
    }

    /// Returns false if the pass has to wait for its share of time.
    private func eraseInHistory(_ erasures: Erasures) async throws -> Bool {
        let start = ContinuousClock.now
        let (last, rest) = state.withLock { ($0.historyPass, $0.historyTime.rest(at: start)) }
        guard last?.serves(erasures) != true, let latest = erasures.latest else { return true }
        guard rest == .zero else { return false }
        defer { state.withLock { $0.historyTime.add(from: start, to: .now) } }
        try await node.store.rewriteHistories(until: latest) { erasures.rest(ofHistory: $1, at: $0.time) }
        try await eraseLargeRecords(erasures)
        let remaining = try remainingRecords(erasures)
        try Task.checkCancellation()
        state.withLock { ($0.historyPass, $0.remaining) = (Pass(checksum: erasures.checksum), remaining) }
        return true
    }

    // MARK: What arrives later

    func queueLoaded() { wakeup.request() }

    /// A member that was down must not deliver what was erased meanwhile.
    var stepAfterReturn: NodeCatchUp.Step? {
        guard context.cluster.members.count > 1 || !isDone else { return nil }
        return { [self] in
            await node.fetchMissedCustomers()
            await NodeCatchUp.retry(within: nil) { _ in isDone || node.dispatcher.isRebuilt }
            await withTaskExecutorPreference(DiskExecutor.shared) {
                while !isDone, !Task.isCancelled, (try? await holdBack(messages(under: erasures))) == nil {
                    try? await Task.sleep(for: Self.retryPause)
                }
            }
        }
    }

    func hold(forAdopted envelope: Envelope) -> Envelope.Hold? {
        guard erasures.concerns(envelope) else { return nil }
        return Envelope.Hold(by: Self.author, reason: Self.reason, since: context.clock())
    }

    /// Passes can lag, so each attempt asks.
    private func stopsAttempt(of envelope: Envelope) -> Bool {
        guard !book.isEmpty, erasures.concerns(envelope) else { return false }
        addDue(envelope.id)
        return true
    }

    func handedOver(_ envelope: Envelope) { if erasures.concerns(envelope) { addDue(envelope.id) } }

    func addition(for line: [UInt8]) -> Addition? {
        guard !book.isEmpty else { return nil }
        let erasures = erasures
        guard let latest = erasures.latest, let id = EventLine.value("id", in: line).flatMap({ QueueID($0) }),
            id.time <= latest,
            // The event of a recovery names no address, and held mail has no attempt that would ask.
            EventLine.value("operation", in: line) == "recover" || erasures.mayConcern(line)
        else { return nil }
        return ([], { self.addDue(id) })
    }

    private func addDue(_ id: QueueID) {
        state.withLock { _ = $0.due.insert(id) }
        wakeup.request()
    }
}
