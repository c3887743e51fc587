import QueueEngine
import StoreFiles
import Synchronization

/// Whether the store can write, and what it has done: written by the writer's thread, read by all.
final class StoreHealth: Sendable {
    private struct State {
        var statistics = StoreStatistics()
        var refusal: StoreError?
        /// When the writer last began or finished a batch. Nil while it waits for work.
        var busySince: ContinuousClock.Instant?
        var wasLastWriteSlow = false
        /// The last write, if it and the one before it were slow.
        var slowWrite: (time: Duration, endedAt: ContinuousClock.Instant)?
        var findings: Set<StoreFinding> = []
        var log: @Sendable (String) -> Void = { _ in }
        var beforeRecovery: @Sendable () -> Void = {}
    }

    /// Findings that are told one by one; the rest is counted.
    private static let findingsTold = 8
    /// If one write takes longer, the disk counts as hung.
    static let writeLongest = Duration.seconds(15)
    /// The other members wait this long for a copy or a vote.
    static let writeSlow = Duration.seconds(4)
    /// An idle store makes no write that would show its recovery.
    static let slowWriteShownFor = Duration.seconds(30)

    private let well = Atomic<Bool>(true)
    private let state = Mutex(State())

    var isWell: Bool { well.load(ordering: .relaxed) }
    var refusal: StoreError? { isWell ? nil : state.withLock { $0.refusal } }
    var statistics: StoreStatistics { state.withLock { $0.statistics } }

    func setBusy(since time: ContinuousClock.Instant?) { state.withLock { $0.busySince = time } }

    func stall(now: ContinuousClock.Instant = .now) -> String? {
        guard let since = state.withLock({ $0.busySince }), now - since >= Self.writeLongest else {
            return nil
        }
        return "the disk has not finished a write for \((now - since).components.seconds) s"
    }

    func slowWrite(now: ContinuousClock.Instant = .now) -> Duration? {
        state.withLock { $0.slowWrite }.flatMap { now - $0.endedAt < Self.slowWriteShownFor ? $0.time : nil }
    }

    func logFailures(to log: @escaping @Sendable (String) -> Void) { state.withLock { $0.log = log } }

    func beforeRecovery(_ body: @escaping @Sendable () -> Void) {
        state.withLock { $0.beforeRecovery = body }
    }

    private func log(_ line: String) { state.withLock { $0.log }(line) }

    func batchWritten(commits: Int, octets: Int, growth: Int, removals: Int) {
        state.withLock { state in
            if let since = state.busySince {
                let now = ContinuousClock.now
                let isSlow = now - since >= Self.writeSlow
                state.slowWrite = isSlow && state.wasLastWriteSlow ? (now - since, now) : nil
                (state.busySince, state.wasLastWriteSlow) = (now, isSlow)
            }
            state.statistics.commits += commits
            state.statistics.batches += 1
            state.statistics.batchOctets += octets
            state.statistics.waitingMessages = max(0, state.statistics.waitingMessages + growth)
            state.statistics.removedMessages += removals
        }
    }

    /// A count made by walking over `counted` envelopes while the queue went from `before` to what it is now.
    func counted(_ counted: Int, before: Int) {
        state.withLock {
            $0.statistics.waitingMessages = max(0, $0.statistics.waitingMessages - before + counted)
        }
    }

    func fallSick(_ refusal: StoreError, detail: String) {
        state.withLock { state in
            state.refusal = refusal
            state.statistics.sickness = detail
            state.statistics.failedBatches += 1
        }
        // Failed attempts to open it again add no line.
        guard well.exchange(false, ordering: .relaxed) else { return }
        log(
            "error: the store cannot write: \(detail); the node refuses mail until it can open the store again"
        )
    }

    /// Damage is reported until another process opens the store.
    func found(_ finding: StoreFinding) {
        state.withLock { state in
            guard state.findings.count < 10_000, state.findings.insert(finding).inserted else { return }
            state.statistics.damageCount += 1
            if state.statistics.damages.count < Self.findingsTold {
                state.statistics.damages.append(finding.description)
            }
        }
    }

    func recover() {
        state.withLock { $0.beforeRecovery }()
        state.withLock { state in
            state.refusal = nil
            state.statistics.sickness = nil
        }
        well.store(true, ordering: .relaxed)
        log("the store is open again")
    }
}
