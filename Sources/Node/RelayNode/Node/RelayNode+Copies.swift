import AdminProtocol
package import Agreement
import ClusterInterface
import ClusterNode
import ClusterSharing
import ClusterViews
import CustomerObjects
import Delivery
import HostSystem
import Intake
package import MailValues
import NodeConfiguration
import Pacing
import Quarantine
package import QueueCopies
package import QueueEngine
import QueueHandover
import QueueStorage
import Services
import SharedLimits
import Synchronization
import Telemetry
import Timers

extension RelayNode: CopyHost {
    func addCopyServices() {
        copies.add(to: metrics.registry)
        copies.memberWatchers.forEach(cluster.sharing.wakeForMembers)
        quarantine.attach(copies)
        let restart = Routes.restart.answer { [self] request in
            let obstacle = await withTaskExecutorPreference(DiskExecutor.shared) {
                restartIfSafe(by: request.caller.recordName)
            }
            if let obstacle { throw AdminProblem(.refused, obstacle) }
            return NoBody()
        }
        let job = NodeJob(operations: [restart]) {
        } status: { [dispatcher, store] in
            Self.problems(doubtful: dispatcher.status.heldForReview, ownHold: store.heldSince)
        }
        services.add(job, stops: .first)
        let history = HistoryCopies(copies) { [store] in try store.ledger(before: $0, $1) }
        store.add(history)
        addEventCopyServices { history.holders }
        // Before the copies, whose links it needs at a leave.
        services.add(history, stops: .afterDelivery) { history.adopt($0.configuration.copies) }
        services.add(copies, stops: .afterDelivery) { [self] plan in
            let own = plan.configuration.listeners.compactMap { each in each.copies.map { (each.name, $0) } }
            copyPolicies.withLock { $0 = (plan.configuration.copies, Dictionary(own) { $1 }) }
        }
    }

    /// Held mail that may have been delivered already. Its hold follows it to other nodes.
    ///
    /// - Parameter ownHold: The hold of this node's whole queue, which has its own line in `status`.
    static func problems(doubtful held: [HoldingCheck: Int], ownHold: Envelope.Hold?) -> [NodeStatus.Problem]
    {
        [HoldingCheck.takeOver, .handover, .restore, .repair, .departure, .identity].compactMap { check in
            guard let count = held[check], check.owner != ownHold?.by else { return nil }
            let filter = "--held-by \(check.owner)"
            return NodeStatus.Problem(
                .degraded,
                "\(count.counted("message is", "messages are")) held by \(check.owner), and may have been delivered already",
                advice:
                    "list it with `chappe queue ls \(filter)`, and run `chappe queue sort` (\(Runbook.restoreBackup.path)); "
                    + "`chappe queue release \(filter)` sends all of it, and some may then arrive twice"
            ).alerting(.heldMail, about: [check.owner])
        }
    }

    package func connectionRefused(by node: NodeID) {
        copies.connectionRefused(by: node)
        coordinator.connectionRefused(by: node)
    }

    func copyFindings() async -> [Checkup.Finding] {
        guard !cluster.sharing.otherMembers.isEmpty else { return [] }
        let members = await copies.report(verifying: true).members.filter(\.value.isOn).sorted {
            $0.key < $1.key
        }
        let faults = members.flatMap { name, counts in
            [
                (
                    counts.uncopied, "\(counts.uncopied == 1 ? "has" : "have") no living copy",
                    "start the members that are down, free space on them, or upgrade them"
                ),
                (
                    counts.doubled ?? 0, "\(counts.doubled == 1 ? "is" : "are") queued on another member too",
                    "compare `chappe queue ls` and `chappe quarantine ls`, and delete them on only one of the two"
                ),
            ].filter { $0.0 > 0 }.map {
                Checkup.Finding(.degraded, "\($0.counted("message")) of \(name) \($1)", advice: $2)
            }
        }
        let copied = members.reduce(0) { $0 + $1.value.copied }
        return faults.isEmpty && copied > 0
            ? [.init(.ok, "\(copied.counted("message has", "messages have")) one owner and a living copy")]
            : faults
    }

    package var isConfirmed: Bool { !dispatcher.isOnHold }
    package var isScheduled: Bool { dispatcher.isRebuilt }

    package var storedMessages: Int { queuedMessages + (quarantinedMessages ?? 0) }

    package var heldAfterTakeOver: Int { dispatcher.status.heldForReview[.takeOver] ?? 0 }

    package func newID() -> QueueID { ids.next(at: WallClock.now()) }

    package func policy(for envelope: Envelope) -> CopyPolicy {
        guard envelope.drop == nil else { return .local }
        return envelope.tenant.flatMap(customers.directory.copies).flatMap(CopyPolicy.init)
            ?? copyPolicies.withLock { $0.byListener[envelope.origin.listener] ?? $0.usual }
    }

    package func likelyMember(for envelope: Envelope) -> NodeID? { dispatcher.likelyMember(for: envelope) }

    package func restrict(_ envelope: inout Envelope) {
        for hold in services.restrictions.compactMap({ $0.hold(forAdopted: envelope) }) { envelope.add(hold) }
    }

    package func schedule(_ envelope: Envelope, content: [[UInt8]]) {
        dispatcher.arrived(envelope, content: content)
        for restriction in services.restrictions { restriction.handedOver(envelope) }
    }

    package func relinquish(_ ids: [QueueID]) -> [QueueID] { dispatcher.relinquish(ids).busy }

    package func hold(_ ids: [QueueID], reason: String) async throws {
        let order = OperationOrder(.hold, by: "take-over", reason: reason)
        let report = try await withTaskExecutorPreference(DiskExecutor.shared) {
            try await dispatcher.carryOut(order, on: .ids(ids))
        }
        if report.busy > 0 { throw CallFailure("a message is busy") }
    }

    package func hasReceived(_ id: QueueID, from node: NodeID) throws(StoreError) -> Bool {
        try LeavingShell.hasReceived(id, from: node, by: cluster.sharing.ownMember.id, in: store)
    }

    package var takeOverTerms: TakeOverTerms {
        // † While one of two voters is down, no take-over can be decided. The time limit would only stop the owners' mail.
        let isDefaultOn =
            configuration.coordinator == .etcd || coordinator.hasAutomaticEtcd && !agreement.isOneOfTwoDown
        return TakeOverTerms(
            patience: configuration.takeOverAfter ?? (isDefaultOn ? .seconds(5) : nil),
            usesEtcd: configuration.coordinator == .etcd)
    }

    package func decide(
        _ wish: TermVerdict, about other: NodeID, usesEtcd: Bool
    ) async throws(Undecided) -> Bool {
        try await verdicts.decide(wish, about: other, usesEtcd: usesEtcd)
    }

    package func takeOverAlone(_ term: UInt64, from owner: NodeID) async throws(Undecided) -> Bool {
        try await verdicts.takeOverAlone(term, from: owner)
    }
}

extension CopyContext {
    init(
        _ configuration: Configuration, _ store: RocksQueue, _ cluster: SharedCluster, _ events: any EventSink
    ) {
        let clock = SystemDeliveryClock()
        self.init(
            store: store, cluster: cluster, coding: StoredEnvelopeCoding(), events: events,
            uptime: { clock.now },
            clock: WallClock.now)
        origin = UptimeOrigin(boot: MachineBoot.id, at: clock.zero)
        (zone, isOn) = (configuration.cluster.zone, store.mayCopy)
        restore = UInt64(clamping: store.heldSince?.since.milliseconds ?? 0)
        named = { Explanation.naming(cluster.ownMember.name, in: $0) }
    }
}
