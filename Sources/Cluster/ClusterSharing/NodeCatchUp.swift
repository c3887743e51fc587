package import ClusterInterface
package import MailValues
import Synchronization
import Timers

/// Brings a node up to date after a start, a join or a freeze, before it delivers.
///
/// Delivery waits until a member answers and each step has fetched its part. If no member answers, new mail is delivered.
/// Earlier mail waits longer, because the operator may have dropped or held it. The steps then run again at the first answer.
/// A witness has nothing to fetch, but it ends that wait if it reaches no other member either.
///
/// Earlier mail also waits for `longStep`, without a time limit.
package final class NodeCatchUp: Sendable {
    package typealias Step = @Sendable () async -> Void

    package struct Times: Sendable {
        /// All mail waits this long for a member, and then again for `longStep`.
        package var allMail = Duration.seconds(2)
        /// Mail from before the return waits this much longer. The other members may be gone for good.
        package var earlierMail = Duration.seconds(30)

        package init() {}
    }

    /// The runs of `longStep`. One run serves all that were requested before it began.
    private struct LongRuns {
        var requested = 0
        var served = 0
    }

    /// For a step, while a member is alive. A faulty member must not stop delivery for ever.
    package static let stepTimeLongest = Duration.seconds(10)
    private static let (call, aloneCall) = ("node/catch-up", "node/alone")
    private static let callTimeout = Duration.seconds(5)
    private static let (pauseFirst, pauseLongest) = (Duration.milliseconds(20), Duration.milliseconds(500))

    /// They run at the same time, also if no member has answered.
    package let steps = Hook<Void, [Step]> { [] }
    /// Runs beside the steps. It must return when no member is left to fetch from.
    package let longStep = Hook<Void, Step?> { nil }
    /// Runs the work, and starts no delivery until it has returned.
    package let postponeDelivery = Hook<Step, Void> { _ in }
    package let times: Times
    private let cluster: any ClusterAccess
    private let clock: @Sendable () -> Timestamp
    /// No member has answered since the return.
    private let isAlone = Atomic(false)
    private let aloneWakeup = Wakeup()
    /// Mail that was accepted before this millisecond waits.
    private let waitingBefore = Atomic(Int64.min)
    /// The same, for `longStep`. It changes under the lock of `longRuns`.
    private let behindBefore = Atomic(Int64.min)
    private let longRuns = Mutex(LongRuns())
    private let (longWakeup, longProgress) = (Wakeup(), Condition())

    package init(
        cluster: any ClusterAccess, times: Times = Times(), clock: @escaping @Sendable () -> Timestamp
    ) {
        (self.cluster, self.times, self.clock) = (cluster, times, clock)
        cluster.answer(Self.call) { _, _ in [] }
        cluster.allowWitnesses(toCall: Self.aloneCall)
        cluster.answer(Self.aloneCall) { [weak cluster] _, caller in
            cluster?.voters.contains { $0.isAlive && !$0.isWitness && $0.id != caller.id } == false
                ? [1] : [0]
        }
    }

    package func mayDeliver(_ id: QueueID) -> Bool {
        id.time.milliseconds
            >= max(waitingBefore.load(ordering: .acquiring), behindBefore.load(ordering: .acquiring))
    }

    package var delaysEarlierMail: Bool { waitingBefore.load(ordering: .acquiring) != .min }

    /// Whether earlier mail waits for `longStep`.
    package var isBehind: Bool { behindBefore.load(ordering: .acquiring) != .min }

    /// The node may have missed changes.
    package func begin() {
        let returnedAt = clock()
        postponeDelivery { [self] in
            if await !reachMember(within: times.allMail),
                !isAlone.exchange(true, ordering: .acquiringAndReleasing)
            {
                waitingBefore.store(returnedAt.milliseconds, ordering: .releasing)
                aloneWakeup.request()
            }
            await runSteps()
        }
    }

    /// Runs until the task is cancelled.
    package func run() async {
        await withDiscardingTaskGroup { group in
            group.addTask { await self.longWakeup.run(pause: .zero) { await self.runLongStep() } }
            await awaitMembersWhileAlone()
        }
    }

    private func awaitMembersWhileAlone() async {
        await aloneWakeup.run(pause: .zero) {
            let witnesses = Task { await self.askWitnesses() }
            defer { witnesses.cancel() }
            while await !reachMember(within: times.earlierMail) {
                guard !Task.isCancelled else { return }
                waitingBefore.store(.min, ordering: .releasing)
            }
            postponeDelivery { await self.runSteps() }
            waitingBefore.store(.min, ordering: .releasing)
            isAlone.store(false, ordering: .releasing)
        }
    }

    /// Tries again with growing pauses until `attempt` returns true. Returns false after the limit or a cancellation.
    @discardableResult
    package static func retry(
        within limit: Duration?, _ attempt: (_ waited: Duration) async -> Bool
    ) async -> Bool {
        let start = ContinuousClock.now
        while await !attempt(.now - start) {
            let waited = ContinuousClock.now - start
            guard limit.map({ waited < $0 }) ?? true,
                (try? await Task.sleep(for: min(pauseFirst + waited / 10, pauseLongest))) != nil
            else { return false }
        }
        return true
    }

    /// Lets earlier mail go when a witness confirms that the other members are down, and not only cut off from this node.
    private func askWitnesses() async {
        let witnesses = cluster.voters.filter(\.isWitness).map(\.id)
        guard !witnesses.isEmpty else { return }
        let isConfirmed = await Self.retry(within: times.earlierMail) { _ in
            await cluster.call(Self.aloneCall, onEach: witnesses, [], timeout: Self.callTimeout).values
                .contains(.success([1]))
        }
        if isConfirmed, !Task.isCancelled { waitingBefore.store(.min, ordering: .releasing) }
    }

    private func runSteps() async {
        await withDiscardingTaskGroup { group in
            for step in steps(()) { group.addTask(operation: step) }
            if longStep(()) != nil { await awaitLongStep() }
        }
    }

    /// If the step takes long, only the mail from before this call waits for the rest of it.
    private func awaitLongStep() async {
        let start = clock().milliseconds
        let number = longRuns.withLock {
            $0.requested += 1
            return $0.requested
        }
        longWakeup.request()
        await longProgress.wait(atMost: times.allMail) { self.longRuns.withLock { $0.served >= number } }
        longRuns.withLock { if $0.served < number { behindBefore.max(start, ordering: .releasing) } }
    }

    private func runLongStep() async {
        let number = longRuns.withLock { $0.requested }
        await longStep(())?()
        guard !Task.isCancelled else { return }
        longRuns.withLock {
            $0.served = number
            if $0.requested == number { behindBefore.store(.min, ordering: .releasing) }
        }
        longProgress.changed()
    }

    /// Also true if there is no other member.
    private func reachMember(within limit: Duration) async -> Bool {
        await Timeout.run(within: limit) { [self] in
            await Self.retry(within: nil) { _ in cluster.otherMembers.isEmpty ? true : await callMembers() }
        }
    }

    /// After a freeze, members count as alive without having been heard. So only an answer shows contact.
    private func callMembers() async -> Bool {
        await withTaskGroup(of: Bool.self) { [cluster] group in
            for member in cluster.livingOthers {
                group.addTask {
                    do throws(CallFailure) {
                        _ = try await cluster.call(Self.call, on: member, [], timeout: Self.callTimeout)
                        return true
                    } catch { return error.isUnknownCall }
                }
            }
            defer { group.cancelAll() }
            return await group.contains(true)
        }
    }
}
