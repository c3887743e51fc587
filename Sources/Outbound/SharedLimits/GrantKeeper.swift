import AdminProtocol
import Delivery
import EtcdService
import HostSystem
import MailValues
import Pacing
import QueueEngine
import Services
import Synchronization
import Telemetry
import Threads
import Timers

/// Runs `GrantMachine` against etcd, on a thread of its own.
final class GrantKeeper: Sendable {
    /// The pause between two rounds varies, so that the nodes do not keep writing at the same moment.
    private static let pauseMilliseconds = 40...100
    private static let idlePause = Duration.milliseconds(250)
    /// Shorter failures are normal while etcd elects a leader.
    private static let failureQuiet = Duration.seconds(5)
    /// Its value is the kernel's boot id and the lease.
    private static let leaseKey = Array("etcd-lease".utf8)

    private struct Outage {
        var since: Timestamp
        var causes: String
        var isReported = false
    }

    /// The use of one etcd, from the end of fixed shares or of the etcd before it.
    private struct Session {
        let id = UInt64.random(in: 0 ... .max)
        var generation: Int64 = 0
        /// What etcd must know before any member gets a grant, besides this node's own counts.
        var prior: PriorUse?
        var hasDeclared = false
        var asksForGrants = true
    }

    private let settings: EtcdSettings
    /// Nil if the operator runs etcd.
    private let own: EtcdService?
    private let seams: Coordinator.Seams
    private let outage = Mutex<Outage?>(nil)
    private let isStopping = Atomic(false)
    private let session = Mutex<Session?>(nil)
    private let ownLease = Mutex<Int64?>(nil)
    private let endedLeases = Mutex<Set<Int64>>([])
    private let sessionBegins = Wakeup()
    /// With `coordinator: etcd`, `status` reports an outage even if no limit is set.
    private let insists: Bool

    /// With the cluster's own etcd, it rests until `begin`.
    init(_ settings: EtcdSettings, own: EtcdService?, insists: Bool = true, _ seams: Coordinator.Seams) {
        (self.settings, self.own, self.insists, self.seams) = (settings, own, insists, seams)
        if insists { seams.dispatcher.useGrants() }
        if own == nil { session.withLock { $0 = Session() } }
    }

    /// - Parameter prior: If given, the node only reports its use until `askForGrants`.
    func begin(generation: Int64, declaring prior: PriorUse?) {
        session.withLock { $0 = Session(generation: generation, prior: prior, asksForGrants: prior == nil) }
        sessionBegins.request()
    }

    func askForGrants() { session.withLock { $0?.asksForGrants = true } }

    /// Takes all grants and shares from delivery. The claims stay in etcd, because their connections may still be open.
    func end() {
        session.withLock { $0 = nil }
        seams.dispatcher.useGrants()
    }

    /// The lease that binds this node's connections.
    var lease: Int64? { ownLease.withLock { $0 } }

    /// Frees the connections of processes that have ended.
    func revoke(_ leases: [Int64]) { endedLeases.withLock { $0.formUnion(leases) } }

    func hasDeclared(to generation: Int64) -> Bool {
        session.withLock { $0?.generation == generation && $0?.hasDeclared == true }
    }

    var isInUse: Bool { session.withLock { $0 != nil } && (insists || seams.dispatcher.hasLimits) }

    /// Cancel it after delivery has ended. It then gives its connections back, unless one has ended without an answer.
    func run() async {
        guard await sessionBegins.wait(until: { session.withLock { $0 != nil } }) else { return }
        await withTaskCancellationHandler {
            _ = await WorkerThread.run(name: "etcd") { self.work() }
        } onCancel: {
            isStopping.store(true, ordering: .releasing)
        }
    }

    var problem: NodeStatus.Problem? {
        guard isInUse, let outage = outage.withLock({ $0 }), outage.isReported else { return nil }
        return NodeStatus.Problem(
            .degraded, "etcd cannot be used, so mail to providers with limits waits: \(outage.causes)",
            advice: (own?.outageAdvice ?? "check etcd, its gRPC gateway and the section `etcd`")
                + " (runbook etcd.md)"
        ).alerting(.etcd)
    }

    private func work() {
        // † A clone of this node must not revoke the lease of the original. It never gets the right to deliver.
        while !seams.dispatcher.mayDeliver {
            guard pause() else { return }
        }
        var client = EtcdClient(settings)
        let process = String(UInt64.random(in: 1 << 63 ... .max), radix: 16)
        var machine = GrantMachine(
            process: process, node: seams.name, linger: settings.linger, formerLease: formerLease)
        var begun: UInt64?
        repeat {
            step(&machine, &client, begun: &begun)
        } while pause(adding: isInUse ? client.backOff.pause : .zero)
        guard isInUse else { return }
        WorkerThread.nap(Pacer.closingTime)
        // Reports the last messages. Otherwise all reserved tokens would count as used.
        step(&machine, &client, begun: &begun)
        // The provider may still have a connection that has ended without an answer, so its claim must run out by itself.
        guard !seams.dispatcher.pacer.hasSharedConnections(now: seams.clock.now) else {
            return store(lease: "none")
        }
        if let lease = machine.lease { _ = client.send(.revokeLease(lease)) { true } }
        ownLease.withLock { $0 = nil }
    }

    /// - Parameter begun: The session that the machine is in.
    private func step(_ machine: inout GrantMachine, _ client: inout EtcdClient, begun: inout UInt64?) {
        guard let current = session.withLock({ $0 }) else { return outage.withLock { $0 = nil } }
        guard current.prior == nil || seams.dispatcher.hasLoadedPace else { return }
        // Without limits, a cluster's etcd gets no requests.
        if isInUse || machine.lease != nil {
            if let access = own?.access {
                guard access.generation == current.generation else { return }
                if access.settings != client.settings || access.version != client.version {
                    client = EtcdClient(access.settings, version: access.version)
                }
            }
            if exchange(&begun, with: current.id) != current.id, var use = current.prior {
                seams.dispatcher.declare(&use)
                machine.restart(from: use, at: time)
            }
            guard round(&machine, &client, in: current) else { return }
            if let ended = endedLeases.withLock({ $0.first }), client.send(.revokeLease(ended)) == .noLease {
                endedLeases.withLock { _ = $0.remove(ended) }
            }
        }
        session.withLock { if $0?.id == current.id { $0?.hasDeclared = true } }
    }

    /// Returns whether etcd has all that this node wanted to write.
    private func round(_ machine: inout GrantMachine, _ client: inout EtcdClient, in current: Session) -> Bool
    {
        var isWritten = true
        let lease = machine.lease
        var last: GrantMachine.Answer?
        machine.begin(seams.dispatcher.takeDemands(asksForMore: current.asksForGrants), at: time)
        while let request = machine.next(now: seams.clock.now) {
            let answer = client.send(request) {
                isStopping.load(ordering: .acquiring) || session.withLock { $0?.id != current.id }
            }
            machine.handle(answer, at: time)
            let update = machine.takeUpdate()
            session.withLock { if $0?.id == current.id { seams.dispatcher.apply(update) } }
            if case .written(let results) = answer, results.contains(false) { isWritten = false }
            last = answer
        }
        if let last { note(failures: last == .failed ? client.failures : nil) }
        if let new = machine.lease, new != lease, let boot = MachineBoot.id { store(lease: "\(boot) \(new)") }
        ownLease.withLock { [new = machine.lease] in $0 = new }
        return isWritten && last != .failed
    }

    /// The next process revokes this lease.
    private func store(lease: String) {
        seams.context.store.commit([.note(key: Self.leaseKey, value: Array(lease.utf8))], lane: seams.lane) {
            _ in
        }
    }

    private var time: GrantTime { GrantTime(now: seams.clock.now, wallTime: seams.clock.wallTime) }

    /// Returns false at the end.
    private func pause(adding backOff: Duration = .zero) -> Bool {
        WorkerThread.nap(
            isInUse ? backOff + .milliseconds(Int.random(in: Self.pauseMilliseconds)) : Self.idlePause)
        return !isStopping.load(ordering: .acquiring)
    }

    private func note(failures: [String: String]?) {
        guard let failures else {
            if outage.withLock({ $0.take() })?.isReported == true { seams.log("etcd-back") }
            return
        }
        let now = seams.clock.now
        let causes =
            failures.isEmpty
            ? "no member runs etcd" : failures.map { "\($0): \($1)" }.sorted().joined(separator: "; ")
        let isNew = outage.withLock { outage in
            let (since, wasReported) = (outage?.since ?? now, outage?.isReported ?? false)
            outage = Outage(since: since, causes: causes, isReported: now - since >= Self.failureQuiet)
            return outage?.isReported != wasReported
        }
        if isNew { seams.log("etcd-lost", detail: causes) }
    }

    // MARK: The lease of the previous process

    /// † The kernel closes the connections of a process that dies. After a power loss the provider still has them.
    private var formerLease: Int64? {
        let words = (try? seams.context.store.note(Self.leaseKey)).map {
            String(decoding: $0, as: UTF8.self).split(separator: " ")
        }
        guard let words, words.count == 2, String(words[0]) == MachineBoot.id else { return nil }
        return Int64(words[1])
    }
}
