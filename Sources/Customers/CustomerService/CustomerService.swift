package import AdminProtocol
package import Agreement
import ClusterInterface
import ClusterSharing
package import CustomerObjects
import HostSystem
package import MailValues
package import Membership
package import Services
import Synchronization
import Telemetry
import Timers

/// Runs the log of the customer objects on a node, and serves their routes.
package final class CustomerService: Service {
    /// How long a change or a leave waits for the next writer.
    static let failOverPatience = Duration.seconds(15)
    static let retryPause = Duration.milliseconds(200)
    private static let finishTimeLongest = Duration.seconds(3)
    private static let leadPause = Duration.milliseconds(300)
    /// The writer sends each change at once. The comparison is for the time while it is down.
    private static let comparisonInterval = Duration.seconds(30)

    package let log: ObjectLog
    package let erasures: ErasureBook
    let context: ServiceContext
    let directory: CustomerDirectory
    let configured = Mutex(ConfiguredNames())
    /// Requests on their way to the writer. A member takes only a few calls at once.
    let forwarding = Slots(8)
    /// Whether the node is in no cluster, and was not evicted from one.
    let isStandalone: @Sendable () async -> Bool
    /// The members to which a call with changes is on its way.
    private let sending = Mutex<Set<NodeID>>([])
    private let delegated = Wakeup()
    private let conversions: PasswordConversions

    /// Reads the stored objects on the caller's thread.
    package init(
        _ context: ServiceContext, _ directory: CustomerDirectory, agreement: Agreement,
        isStandalone: @escaping @Sendable () async -> Bool
    ) {
        (self.context, self.directory, self.isStandalone) = (context, directory, isStandalone)
        conversions = PasswordConversions(directory.stored)
        erasures = ErasureBook(directory)
        log = ObjectLog(
            directory, store: context.store, cluster: context.cluster, agreement: agreement,
            clock: context.clock)
        erasures.keep(log.stored.keptErasures.values)
        (context.cluster as? SharedCluster)?.wakeForMembers(log.wakeup)
        agreement.wake(log.wakeup)
        answerCalls()
        context.metrics.gauge("chappe_customer_changes", "Number of the last change of the customer objects.")
        {
            [log] in Double(log.head.number)
        }
    }

    package func adopt(_ names: ConfiguredNames) { configured.withLock { $0 = names } }

    /// Skips orders of other kinds.
    package func obey(_ orders: [Order]) {
        for delegation in orders.compactMap(Delegation.init) {
            log.follow(delegation)
            delegated.request()
        }
    }

    /// The objects become those of the cluster that the node founds or joins.
    ///
    /// A node that joins gets the cluster's objects instead of its own. It must not lose any that no cluster has.
    package func enter(_ cluster: String, isFounding: Bool) async throws(AdminProblem) {
        guard isFounding || directory.stored.isEmpty || log.stored.state.cluster == cluster else {
            throw AdminProblem(
                .refused, "this node has customers of its own, which the cluster's would replace",
                advice:
                    "save them with `chappe customers export --secrets`, remove them, and import them after the join"
            )
        }
        log.follow(nil)
        log.state.withLock { $0.isLeaving = false }
        do {
            try await log.inTurn { [erasures] store in
                if !isFounding, store.state.cluster != cluster {
                    try await store.discardKeptErasures()
                    erasures.keep([])
                }
                // A node that joins again keeps its objects for its queued mail, until it has copied the current ones.
                try await store.change { state in
                    (state.cluster, state.isJoining) = (cluster, !isFounding)
                    (state.lastWriter, state.appointedSince, state.lastAppointed) = (nil, nil, nil)
                    guard !isFounding else { return }
                    (state.head.term, state.promised) = (.init(), .init())
                }
            }
        } catch { throw AdminProblem(.unavailable, "\(error)", advice: "see `chappe status`") }
    }

    package func run() async {
        await withDiscardingTaskGroup { group in
            group.addTask(executorPreference: DiskExecutor.shared) { [directory] in
                await directory.parseDomains()
            }
            group.addTask { [self] in
                await context.cluster.compareTables(every: Self.comparisonInterval) {
                    await delegated.wait { log.delegation != nil }
                } fetch: {
                    try await log.fetch(from: $0)
                }
            }
            group.addTask { [self] in await keepWriter() }
            group.addTask { [self] in await conversions.run(self) }
            log.wakeup.request()
            await log.wakeup.run(pause: .zero) {
                // The members or the register may have changed.
                log.leadWakeup.request()
                log.progress.changed()
                await log.fetchIfAsked()
                for member in log.membersBehind where sending.withLock({ $0.insert(member).inserted }) {
                    group.addTask { [self] in
                        if await !log.send(to: member) { try? await Task.sleep(for: Self.retryPause) }
                        sending.withLock { _ = $0.remove(member) }
                        log.wakeup.request()
                    }
                }
            }
        }
        // This task is cancelled, so its calls would fail.
        await Task { [log] in await Timeout.run(within: Self.finishTimeLongest) { await log.finishWriting() }
        }.value
    }

    private func keepWriter() async {
        await log.leadWakeup.run(pause: .zero) {
            // A node outside a cluster begins with its first change.
            guard log.delegation != nil, let duty = log.duty else {
                return log.state.withLock { $0.obstacle = nil }
            }
            let wasLeading = log.isLeading
            let former = log.appointment?.holders.flatMap { NodeID(hex: $0.writer) }
            await log.lead()
            if !wasLeading, log.isLeading { recordWriter(after: former) }
            if log.duty == duty { try? await Task.sleep(for: Self.leadPause) }
            log.leadWakeup.request()
        }
    }

    /// Only the new writer records the event, so the cluster has it once.
    private func recordWriter(after former: NodeID?) {
        var event = Event(.cluster, at: context.clock())
        event.add("action", "writer")
        event.add("node", context.cluster.ownMember.name)
        if let former {
            let name = context.cluster.members.first { $0.id == former }?.name
            event.add("former", name ?? String(former.hex.prefix(12)))
        }
        context.events.write(event.encoded())
    }

    /// Returns when another delegate writes, or when none can.
    package func handOver() async {
        let own = context.cluster.ownMember.id
        await log.retire()
        await log.progress.wait(atMost: Self.failOverPatience) { [log] in
            let holders = log.appointment?.holders
            return !log.expectsWriter || log.succession == [own] || holders?.writer != own.hex
        }
    }

    /// Whether the node has a member's changes. Only a delegate's word counts, once the delegation is known.
    package func hasChanges(upTo position: LogPosition, of member: NodeID) -> Bool {
        log.head >= position || log.delegation != nil && !log.isDelegate(member)
            || position.term.order == 0
    }
}
