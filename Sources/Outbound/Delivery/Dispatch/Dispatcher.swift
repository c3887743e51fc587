package import DNSRecords
package import MailValues
import Pacing
package import QueueEngine
import RoutingPolicy
package import SMTPProtocol
import Synchronization
package import Telemetry
package import TransportSecurity

/// The interfaces through which delivery does its I/O.
package struct DeliverySeams: Sendable {
    package var store: any QueueStore
    package var resolver: any DNSResolver
    package var dialer: any Dialer
    package var events: any EventSink
    package var clock: any DeliveryClock
    /// The addresses of a name in `/etc/hosts`, if any. Used only for the hosts of routes.
    package var hostsFile: @Sendable (String) -> [IPAddress]? = { _ in nil }
    /// The addresses of a service of Kubernetes or Docker; empty for other names. Used only for the hosts of routes.
    package var serviceAddresses: @Sendable (String) async -> [IPAddress] = { _ in [] }
    /// Whether this node may deliver a message at this moment, from a pool's address. It is asked from any thread.
    package typealias Right = @Sendable (QueueID, IPAddress?) -> Bool
    package var hasRight: Right?
    /// While it is true, no delivery of the message begins, and its connection waits. It must end within seconds.
    package var risksRepeat: (@Sendable (QueueID) -> Bool)?
    /// If nil, MTA-STS does not apply, and no session is counted for TLS reports.
    package var policies: (any DomainPolicies)?
    package var bounces: (any BounceObserver)?
    /// Is called on the event loop if a host has refused a recipient as unknown or disabled.
    package var recipientRefused: (@Sendable (Mailbox, Envelope) -> Void)?
    /// Is called if a host blocks a source address. It must not call the dispatcher.
    package var sourceRefused: (@Sendable () -> Void)?
    /// Set by `Dispatcher.attach`, because the filter and intake are built after the dispatcher.
    let lateChecks = Hook<Void, (any LateChecks)?> { nil }

    package init(
        store: any QueueStore, resolver: any DNSResolver, dialer: any Dialer, events: any EventSink,
        clock: any DeliveryClock
    ) {
        self.store = store
        self.resolver = resolver
        self.dialer = dialer
        self.events = events
        self.clock = clock
    }
}

/// Delivers queued messages to their next hops.
///
/// It passes events to `DispatchState` and performs the resulting actions. One task serves one connection; a
/// message has no task or timer of its own. The lock is never held during a wait or I/O.
package final class Dispatcher: MessageFeed {
    /// The interval between two checks for due entries and timeouts.
    static let tick = DispatchState.round
    /// A longer time between two ticks means that the process or the machine was frozen.
    static let tickGapLongest = Duration.seconds(3)

    let seams: DeliverySeams
    let state: LockedDispatchState
    let lane = StoreThreadLane()
    /// Gets the records for the `adoptBlame` of the other nodes.
    package let shareBlame = Hook<[UInt8], Void> { _ in }
    /// Whether an erasure still has to change the message. No attempt begins until it has.
    package let awaitsErasure = Hook<Envelope, Bool> { _ in false }
    private let isPaused = Atomic<Bool>(false)
    let hasMemberSources = Atomic<Bool>(false)
    private let postponementCount = Atomic(0)
    /// In milliseconds. If the next tick has not come by then, no attempt starts until it has.
    private let nextTickLatest = Atomic<Int64>(.max)
    let executors: [any TaskExecutor]
    private let jobs: AsyncStream<Job>
    private let jobsIn: AsyncStream<Job>.Continuation

    /// - Parameters:
    ///   - executors: Connections are assigned to these in turn. If empty, they run on the global executor.
    ///     Mail that arrives on one of them prefers an idle connection there.
    ///   - seed: For jitter, host order and the ids of reports. It must differ between starts.
    package init(
        settings: DeliverySettings, seams: DeliverySeams, executors: [any TaskExecutor] = [], seed: UInt64
    ) {
        self.seams = seams
        self.executors = executors
        state = LockedDispatchState(settings: settings, seed: seed)
        (jobs, jobsIn) = AsyncStream.makeStream(of: Job.self)
    }

    /// Delivers until `stop` was called and what was in flight has ended.
    ///
    /// - Parameter thawed: is called after the process was frozen, before any new attempt. It may call `postponeAttempts`.
    package func run(thawed: (@Sendable () -> Void)? = nil) async {
        loadPace()
        await withDiscardingTaskGroup { group in
            group.addTask { await self.keepTime(thawed) }
            var turn = 0
            for await job in jobs {
                let executorIndex = executors.isEmpty ? nil : turn % executors.count
                // Count only connections. Counting lookups too could put all connections on one executor.
                if case .serve = job { turn &+= 1 }
                group.addTask(executorPreference: executorIndex.map { executors[$0] }) {
                    await self.perform(job, at: executorIndex)
                }
            }
        }
        await storePace()
    }

    /// Stops new attempts and resets the remaining connections after `grace`. Then `run` returns.
    package func stop(grace: Duration) {
        let now = seams.clock.now
        change { state, effects in state.stop(abortAt: now + grace, now: now, &effects) }
    }

    /// While delivery is paused, no attempt starts. New mail is still scheduled.
    package func pause(_ isPaused: Bool) { self.isPaused.store(isPaused, ordering: .releasing) }

    /// No attempt starts from now until `work` has returned. Unlike a pause, this does not count as `isOnHold`.
    package func postponeAttempts(until work: @escaping @Sendable () async -> Void) {
        postponementCount.add(1, ordering: .releasing)
        Task {
            await work()
            postponementCount.subtract(1, ordering: .releasing)
        }
    }

    /// Whether an attempt may begin, and could be recorded.
    package var mayDeliver: Bool {
        // In this order, because attempts are postponed before a pause or a late tick ends.
        !isTickLate && !isOnHold && postponementCount.load(ordering: .acquiring) == 0
            && seams.store.deliveryRefusal == nil
    }

    private var isTickLate: Bool { seams.clock.now.milliseconds > nextTickLatest.load(ordering: .acquiring) }

    /// True while the cluster does not allow this node to deliver.
    package var isOnHold: Bool { isPaused.load(ordering: .acquiring) }

    package func arrived(_ envelope: Envelope, content: [[UInt8]], on lane: (any Lane)? = nil) {
        let now = seams.clock.now
        let ahead = seams.clock.ahead
        let mayDeliver = mayDeliver
        let executorIndex = lane.flatMap { lane in executors.firstIndex { $0 === lane } }
        change { state, effects in
            state.arrived(
                envelope, content: content, at: executorIndex, mayDeliver: mayDeliver, now: now, ahead: ahead,
                &effects)
        }
    }

    /// Uses new settings for all later lookups and connections.
    ///
    /// If a domain's route changes, its deferred mail is retried at once. The limits on concurrent lookups and
    /// connection attempts change only at the next start.
    package func apply(_ settings: DeliverySettings) {
        let now = seams.clock.now
        retryDeferred(of: change { state, effects in state.adopt(settings, now: now, &effects) })
        reviewOrders(of: nil)
    }

    /// The routes of these domains have changed, although the settings are the same.
    package func reroute(_ domains: Set<Domain>) {
        let now = seams.clock.now
        retryDeferred(of: change { state, _ in state.reroute(domains, now: now) })
    }

    /// In batches, so that the lock is never held for long.
    func retryDeferred(of rerouted: Set<DomainIndex>) {
        var next = rerouted.isEmpty ? nil : 0
        while let start = next { next = state.withLock { $0.retryDeferred(of: rerouted, from: start) } }
    }

    package var status: DeliveryStatus {
        state.withLock { $0.status }
    }

    // MARK: Steps

    /// Runs one step of the state machine, then performs its actions outside the lock.
    func change<Result>(_ body: (inout DispatchState, inout Effects) -> Result) -> Result {
        changeWithHandles { state, _, effects in body(&state, &effects) }
    }

    /// As `change`, for a step that also stores or releases a worker's handles.
    @inline(__always)
    func changeWithHandles<Result>(
        _ body: (inout DispatchState, inout WorkerHandles, inout Effects) -> Result
    ) -> Result {
        var calls: [WorkerHandles.Call] = []
        let result = state.step(calls: &calls, body)
        for call in calls { perform(call) }
        return result
    }

    private func perform(_ call: WorkerHandles.Call) {
        switch call {
        case .start(let job): jobsIn.yield(job)
        case .resume(let continuation, let work): continuation.resume(returning: work)
        case .cancel(let task): task.cancel()
        case .abort(let connection): connection.abort()
        }
    }

    private func perform(_ job: Job, at executorIndex: Int?) async {
        switch job {
        case .resolve(let index, let domain): await resolve(index, domain)
        case .serve(let worker): await serve(worker, at: executorIndex)
        case .settle: await settlePendingOutcomes()
        case .cancel: await dropCancelled()
        }
    }

    private func resolve(_ index: DomainIndex, _ domain: Domain) async {
        let (settings, number, requirement, isBulk) = state.withLock {
            var settings = $0.settings
            settings.routes = settings.routes.choosing($0.scheduler.route(index))
            return (settings, $0.settingsNumber, $0.scheduler.tls(index), $0.lookUpShares.isBulk(index))
        }
        let answer = await BulkLookups.$areCurrent.withValue(isBulk) {
            await search(under: settings, requirement).hosts(of: domain)
        }
        let now = seams.clock.now
        change { state, effects in state.resolved(index, answer, under: number, now: now, &effects) }
    }

    func search(under settings: DeliverySettings, _ requirement: TLSRequirement) -> DestinationSearch {
        DestinationSearch(
            settings: settings, resolver: seams.resolver, hostsFile: seams.hostsFile,
            serviceAddresses: seams.serviceAddresses, policies: seams.policies, requirement: requirement)
    }

    /// Ticks until shutdown is complete.
    private func keepTime(_ thawed: (@Sendable () -> Void)?) async {
        var paceStoredAt = seams.clock.now
        while true {
            let now = seams.clock.now
            if let thawed {
                if isTickLate { thawed() }
                nextTickLatest.store((now + Self.tickGapLongest).milliseconds, ordering: .releasing)
            }
            let mayDeliver = mayDeliver
            let ahead = seams.clock.ahead
            let isMore = change { state, effects in
                state.tick(now: now, ahead: ahead, mayDeliver: mayDeliver, &effects)
            }
            retryRecords(now: now)
            if now - paceStoredAt >= Self.paceStoreInterval {
                paceStoredAt = now
                if let notes = paceNotes() { seams.store.commit(notes, lane: lane) { _ in } }
            }
            let (isOver, paceEnd) = state.withLock {
                ($0.isStopping && $0.hasNothingRunning, $0.paceWaits.next)
            }
            if isOver { break }
            let next = paceEnd.flatMap { $0 > now ? min($0, now + Self.tick) : nil } ?? now + Self.tick
            if isMore { await Task.yield() } else { await seams.clock.sleep(until: next) }
        }
        jobsIn.finish()
    }
}
