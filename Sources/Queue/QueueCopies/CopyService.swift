import AdminProtocol
import ClusterInterface
import DequeModule
package import HandoverProtocol
import HostSystem
package import MailValues
package import QueueEngine
import Services
import Synchronization
package import Telemetry
package import Timers

/// Runs the copies of a node (decision 42): it gives each step of the owner and of the holder its time.
package final class CopyService: Service {
    private static let tick = Duration.milliseconds(250)
    /// The ends of messages wait this long for new mail, so that both share a call. A crash in that time repeats them.
    ///
    /// A new message waits too, if its `NewMessage.patience` allows that. With `NewMessage.slack`, both wait longer.
    static let linger = Duration.milliseconds(5)

    private final class Link: Sendable {
        let wakeup = Wakeup()
        let turn = Slots(1)
        /// The tasks that need the turn besides `work`.
        let rivals = Atomic(0)
    }

    package let store: CopyingStore
    package let changes = Wakeup()
    /// Changes with each step of a link.
    package let progress = Condition()
    let holder: CopyHolder
    let context: CopyContext
    /// The last list that a member has stored: `OwnerState.bareRevision`, the copies at each holder, and the time.
    let told = Mutex((revision: -1, copies: [NodeID: Int](), at: Timestamp.longAgo))
    /// The result of a slow comparison, and until when it stands for the next ones.
    let verified = Mutex<(doubled: Int?, until: ContinuousClock.Instant)?>(nil)
    /// The runs of `sendChanges`. One run serves all commands that asked before it began.
    let flushes = Mutex((requested: 0, served: 0))
    let flushTurns = SerialTasks<Void>()
    private let links = Mutex<[Link]>([])
    let claims = Wakeup()
    private let lingering = Wakeup()
    private let isWithdrawn = Atomic(false)
    let failure = Mutex<StoreError?>(nil)

    package init(_ context: CopyContext, life: UInt64 = .random(in: 0 ... .max)) {
        self.context = context
        store = CopyingStore(context, life: life)
        holder = CopyHolder(store, life: life)
        store.wake.set { [weak self] index in
            guard let self else { return }
            (index.flatMap { index in links.withLock { $0.dropFirst(index).first?.wakeup } } ?? lingering)
                .request()
        }
        context.cluster.answer(CopyCall.park) { [weak self, store] _, caller in
            await self?.onEachLink(where: { $0.holder == caller.id && $0.term.isRunning }) {
                _ = try? await store.call(CopyCall.write, $0)
            }
            return []
        }
        answerReportCalls()
        answerSuccessorCalls()
        answerMoveCalls()
        answerLapseCalls()
        answerReleaseCalls()
        answerLeaveCalls()
    }

    /// Request them when the members change.
    package var memberWatchers: [Wakeup] { [changes, holder.watch.changes] }

    package func attach(_ host: any CopyHost) { store.host = host }

    package func member(_ node: NodeID, is availability: MemberAvailability) {
        holder.member(node, is: availability)
        let link = store.state.withLock { state in
            if availability == .drained { state.drained.insert(node) } else { state.drained.remove(node) }
            return state.link(to: node)
        }
        if availability.isReachable, let link { store.feed(.holderMayBeBehind, link) }
        if !availability.isReachable, let link, !store.link(link, \.hasCopies) {
            store.feed(.silentWhileIdle, link)
        }
        changes.request()
    }

    /// The member's machine has refused a connection, so its process has ended.
    package func connectionRefused(by node: NodeID) { holder.feed(.ownerStopped, node) }

    package func add(to metrics: MetricRegistry) {
        metrics.gauge(
            "chappe_messages_without_copy",
            "Queued messages that should have a copy on a living member, and have none."
        ) {
            [weak self] in Double(self?.counts.uncopied ?? 0)
        }
        metrics.gauge("chappe_copies_held", "Copies that this node holds for other members.") {
            [weak self] in Double(self?.counts.held ?? 0)
        }
        metrics.counter(
            "chappe_messages_taken_over_total", "Messages that this node took over from dead members."
        ) {
            [holder] in UInt64(holder.state.withLock { $0.takenOver })
        }
        metrics.counter(
            "chappe_take_over_duplicates_total",
            "Messages that this node had finished when another one took them over."
        ) { [store] in UInt64(store.state.withLock { $0.possibleDuplicates }) }
    }

    /// Reads the records on the caller's thread.
    package func load() throws(StoreError) {
        try store.load()
        try holder.load()
        progress.changed()
    }

    /// Whether this node has never had another member.
    var isAlone: Bool { store.isAlone.load(ordering: .relaxed) }

    /// Whether a queued message names a holder.
    package var hasCopies: Bool { store.state.withLock { !$0.entries.isEmpty } }

    /// Whether a member may have copies of this node's mail, also of mail that a restored store does not know.
    package var hasHolders: Bool {
        (try? context.store.record(LinkRecord.self, RecordKind.link.key())) != nil
    }

    /// Whether each holder that is named by a message has answered since the start.
    package var hasAskedHolders: Bool {
        store.state.withLock {
            $0.isLoaded
                && $0.links.allSatisfy { !$0.hasCopies || ![.closed, .voiding].contains($0.term.state) }
        }
    }

    /// Whether a new message would get its copy, or needs none.
    package var isReady: Bool {
        let now = context.uptime()
        return !context.isOn || context.cluster.otherMembers.isEmpty
            || store.state.withLock { $0.hasHolder(at: now) }
    }

    package func run() async {
        do {
            try await withTaskExecutorPreference(DiskExecutor.shared) { () throws(StoreError) in try load() }
        } catch {
            return failure.withLock { $0 = error }
        }
        await withDiscardingTaskGroup { group in
            group.addTask { await self.holder.watch.run() }
            group.addTask { await self.claims.run(pause: Self.tick) { await self.stepClaims() } }
            group.addTask { await self.lingering.run(pause: .zero) { await self.wakeLinks() } }
            group.addTask { await self.holder.wakeup.run(pause: Self.tick) { await self.watchOwners() } }
            group.addTask { [self] in
                await store.waitingClients.run(pause: Self.tick) {
                    if store.answerOverdueClients() { store.waitingClients.request() }
                }
            }
            changes.request()
            holder.wakeup.request()
            await changes.run(pause: Self.tick) {
                guard !isWithdrawn.load(ordering: .relaxed) else { return holder.wakeup.request() }
                // The links run beside the search for messages without a holder, which can take seconds.
                let hasBegun = store.updateLinks()
                while case let index = links.withLock({ $0.count }),
                    index < store.state.withLock({ $0.links.count })
                {
                    let link = Link()
                    links.withLock { $0.append(link) }
                    group.addTask {
                        await link.wakeup.run(pause: .zero) { await self.work(index, link) }
                    }
                }
                if hasBegun {
                    group.addTask { [self] in
                        await store.findBare()
                        changes.request()
                    }
                }
                await keepUp()
            }
        }
    }

    private func work(_ index: Int, _ link: Link) async {
        let step: @Sendable () async -> Bool = { [self] in
            defer { progress.changed() }
            guard !isWithdrawn.load(ordering: .relaxed) else { return false }
            let now = context.uptime()
            guard !store.link(index, { $0.isGathering(at: now) }) else {
                lingering.request()
                return false
            }
            return await store.stepWithWindow(index, wakeup: link.wakeup) {
                progress.changed()
                return link.rivals.load(ordering: .relaxed) == 0 && !isWithdrawn.load(ordering: .relaxed)
            }
        }
        while !Task.isCancelled, (try? await link.turn.with(step)) == true {}
        changes.request()
    }

    private func wakeLinks() async {
        try? await Task.sleep(for: Self.linger)
        var isGathering = false
        let now = context.uptime()
        wake { link in
            guard link.isGathering(at: now) else { return link.hasWork && !link.term.isFailing }
            isGathering = true
            return false
        }
        if isGathering { lingering.request() }
        changes.request()
    }

    /// Returns whether it has woken a link.
    @discardableResult
    private func wake(where isDue: (HolderLink) -> Bool) -> Bool {
        let due = store.state.withLock { $0.links.map(isDue) }
        for (isDue, link) in zip(due, links.withLock { $0 }) where isDue { link.wakeup.request() }
        return due.contains(true)
    }

    /// One tick. The next one follows only while something waits, so an idle member has no timer.
    private func keepUp() async {
        store.ticks.changed()
        let (living, now) = (Set(context.cluster.livingOthers), context.uptime())
        let isWaiting = wake {
            $0.hasCopies
                || living.contains($0.holder)
                    && ($0.hasWork || $0.term.isAwaitingChange(at: now) || !$0.term.isRunning
                        || $0.term.isFailing)
        }
        let end = ContinuousClock.now + Self.tick
        while await store.assignHolders() {
            wake { $0.hasWork && !$0.term.isFailing }
            guard .now < end else { break }
        }
        await tellOfUncopiedMail()
        await announceReplacedTerms()
        if isWaiting || !living.isEmpty && told.withLock({ !$0.copies.isEmpty })
            || store.state.withLock({ !$0.bare.isEmpty && !living.isEmpty })
        {
            changes.request()
        }
    }

    private func watchOwners() async {
        await withDiscardingTaskGroup { group in
            for owner in holder.owners {
                group.addTask { while !Task.isCancelled, await self.holder.step(owner) {} }
            }
        }
        if holder.state.withLock({ $0.isWatching }) { holder.wakeup.request() }
    }

    private func onEachLink(
        where isMeant: (HolderLink) -> Bool = { _ in true },
        _ body: @escaping @Sendable (Int) async -> Void
    ) async {
        await withDiscardingTaskGroup { group in
            for (index, link) in links.withLock({ $0 }).enumerated() where store.link(index, isMeant) {
                group.addTask {
                    link.rivals.add(1, ordering: .relaxed)
                    _ = try? await link.turn.with { await body(index) }
                    link.rivals.subtract(1, ordering: .relaxed)
                }
            }
        }
    }

    func recompare(within limit: Duration) async {
        await onEachLink { [store] index in
            try? await store.handle(.compareAgain, index)
            let end = ContinuousClock.now + limit
            while .now < end, await store.step(index), !store.link(index, \.isSettled) {}
        }
        changes.request()
    }

    /// Call it when a planned stop begins. The owners then send their copies elsewhere.
    package func parkHolder(for time: Duration) async { await holder.park(for: time) }

    /// Call it when delivery has ended. With zero, the holders take over as soon as the terms allow.
    package func parkOwner(for time: Duration) async {
        // A member that answers no call, and has no copies, must not delay the stop.
        let isInUse: (HolderLink) -> Bool = { $0.hasCopies || $0.term.isRunning && !$0.term.isFailing }
        await onEachLink(where: isInUse) { [store] in await store.park($0, for: time) }
        await holder.watch.endStop()
        isWithdrawn.store(true, ordering: .relaxed)
        _ = await context.store.failure(committing: store.state.withLock { $0.takeUnwritten() })
    }

    package func handOver() async {
        _ = await withdraw()
        await onEachLink(where: \.hasCopies) { [store] in try? await store.handle(.left, $0) }
    }

    /// This node leaves its cluster, so the holders must drop their copies. Returns the names of those that have not.
    package func withdraw() async -> [String] {
        isWithdrawn.store(true, ordering: .relaxed)
        store.state.withLock { $0.isActive = false }
        let holdsCopies: (HolderLink) -> Bool = { $0.hasCopies }
        await onEachLink(where: holdsCopies) { [store] in try? await store.voidAtHolder($0, withdraws: true) }
        store.state.withLock { $0.bare = [] }
        return holderNames(where: holdsCopies)
    }

    /// Sends what is waiting now, and reports it to the observers if its holder fails.
    func sendChanges() async {
        let hasChanges: (HolderLink) -> Bool = { $0.hasUnconfirmedChanges && !$0.term.isFailing }
        // † The end of a message waits for the copy of its report, which may go to another holder.
        let rounds = store.state.withLock(\.blocked.isEmpty) ? 1 : 2
        for _ in 0..<rounds {
            await onEachLink(where: hasChanges) { [store] index in
                for _ in 0...store.link(index, \.later.count) / CopyingStore.jobsPerBatch + 1 {
                    guard await store.step(index) else { return }
                }
            }
        }
        await onEachLink(where: \.missesChanges) { [store] in await store.reportLapse($0) }
    }

    func holderNames(where isMeant: (HolderLink) -> Bool) -> [String] {
        store.state.withLock { $0.links.filter(isMeant).map(\.holder) }.compactMap {
            context.member($0)?.name
        }
    }

    /// The node has founded or joined a cluster.
    package func resume() {
        acceptCopies()
        store.state.withLock { $0.unscheduled = [] }
        isWithdrawn.store(false, ordering: .relaxed)
        changes.request()
        holder.wakeup.request()
    }
}
