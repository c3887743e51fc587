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
final class ErasureService: Service, MailRestriction, LedgerWatcher {
    struct State {
        /// The checksum of the erasures that the last complete pass has applied.
        var done: UInt64 = 0
        /// The last pass over the whole store in this run.
        var searched: (checksum: UInt64, at: ContinuousClock.Instant)?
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
    private let wakeup = Wakeup()

    init(_ node: RelayNode, _ context: ServiceContext) {
        (self.node, self.context) = (node, context)
        node.customers.service.erasures.changed.set { [wakeup] in wakeup.request() }
        context.store.readRecords(under: Self.doneKey) { _, value in
            state.withLock { $0.done = value.words.first ?? 0 }
        }
        node.cluster.sharing.wakeForMembers(wakeup)
        answerCalls()
    }

    var erasures: Erasures { node.customers.service.erasures.current }
    var isDone: Bool { erasures.latest == nil || erasures.checksum == state.withLock { $0.done } }

    var problems: [NodeStatus.Problem] {
        guard let failure = state.withLock({ $0.failure }) else { return [] }
        return [.init(.degraded, "erasing has failed (\(failure))", advice: "the node tries again")]
    }

    func run() async {
        func timeout() -> Duration? {
            guard erasures.latest != nil else { return nil }
            let isOpen = state.withLock { !$0.due.isEmpty || $0.failure != nil || $0.searched == nil }
            let quiet = ContinuousClock.now - state.withLock { $0.lastChange.at }
            return isOpen ? Self.retryPause : min(max(quiet / 2, Self.retryPause), Self.recordsInterval)
        }
        wakeup.request()
        await wakeup.run(pause: .zero, timeout: timeout) {
            guard erasures.latest != nil, node.dispatcher.isRebuilt else { return }
            let took = await ContinuousClock().measure {
                await withTaskExecutorPreference(DiskExecutor.shared) { await round(erasures) }
            }
            progress.changed()
            // A stream of erasures must not keep the disk busy.
            try? await Task.sleep(for: took)
        }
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
            let busy = try await pass(erasures, due: due)
            if busy.isEmpty, state.withLock({ $0.done }) != erasures.checksum {
                try await context.store.commit([
                    .note(key: Self.doneKey, value: erasures.checksum.bigEndianOctets)
                ])
                state.withLock { $0.done = erasures.checksum }
            }
            state.withLock { ($0.due, $0.failure) = ($0.due.union(busy), nil) }
        } catch {
            state.withLock { ($0.due, $0.failure) = ($0.due.union(due), "\(error)") }
        }
    }

    /// Returns the messages that could not be changed yet.
    private func pass(_ erasures: Erasures, due: Set<QueueID>) async throws -> Set<QueueID> {
        let searched = state.withLock { $0.searched }
        let isRecent = searched.map { $0.checksum == erasures.checksum && .now < $0.at + Self.wholeInterval }
        let edit: RocksQueue.HistoryEdit = { erasures.rest(ofHistory: $1, at: $0.time) }
        // Mail that another member has taken over is dropped here under a new id.
        let since = context.clock() - Self.recordsInterval * 2
        let late = due.union(node.dispatcher.dropped.lazy.filter { $1 > since }.map(\.key))
        let busy = try await eraseMessages(isRecent == true ? late : messages(under: erasures), erasures)
        try await eraseRecords(erasures)
        guard isRecent != true, let latest = erasures.latest else {
            try await node.store.rewriteHistories(of: due, edit)
            return busy
        }
        try await node.store.rewriteHistories(until: latest, edit)
        try await eraseLargeRecords(erasures)
        let remaining = try remainingRecords(erasures)
        try Task.checkCancellation()
        state.withLock { ($0.searched, $0.remaining) = ((erasures.checksum, .now), remaining) }
        return busy
    }

    // MARK: What arrives later

    func queueLoaded() { wakeup.request() }

    /// A member that was down must not deliver what was erased meanwhile.
    func catchUp() async {
        await node.fetchPauses()
        guard !isDone else { return }
        await NodeCatchUp.retry(within: NodeCatchUp.stepTimeLongest) { _ in node.dispatcher.isRebuilt }
        await withTaskExecutorPreference(DiskExecutor.shared) {
            try? await holdBack(messages(under: erasures))
        }
    }

    func hold(forAdopted envelope: Envelope) -> Envelope.Hold? {
        guard erasures.concerns(envelope) else { return nil }
        return Envelope.Hold(by: Self.author, reason: Self.reason, since: context.clock())
    }

    func handedOver(_ envelope: Envelope) { if erasures.concerns(envelope) { addDue(envelope.id) } }

    func addition(for line: [UInt8]) -> Addition? {
        let erasures = erasures
        guard let latest = erasures.latest, let id = EventLine.value("id", in: line).flatMap({ QueueID($0) }),
            id.time <= latest, erasures.mayConcern(line)
        else { return nil }
        return ([], { self.addDue(id) })
    }

    private func addDue(_ id: QueueID) {
        state.withLock { _ = $0.due.insert(id) }
        wakeup.request()
    }
}
