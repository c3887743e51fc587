package import AdminProtocol
import ClusterInterface
import ClusterNode
import ClusterSharing
import ClusterViews
import Delivery
import EtcdService
import FilterValues
package import GossipTransport
import HandoverProtocol
import HostSystem
package import MailValues
import Membership
import NodeConfiguration
import QueueCopies
import QueueEngine
import QueueHandover
import QueueStorage
import SMTPTransport
import Services
import SharedLimits
import Synchronization

extension RelayNode {
    /// Starts the handover shell, so that this node can leave and can receive mail from members that do.
    package func startHandover(as me: NodeID, over transport: GossipTransport) async {
        cluster.sharing.offerRecords(of: self)
        copies.resume()
        // Two shells on one store would not see each other's writes.
        await endLeaving()
        var seams = LeavingShell.Seams(
            wallTime: WallClock.now, diskExecutor: DiskExecutor.shared,
            send: { transport.send($0, to: $1, on: .bulk) },
            stopIntake: { [weak self] in await self?.endIntake() },
            resumeIntake: { [weak self] in
                self?.copies.acceptCopies()
                _ = try? await self?.drain(false, reason: "leave cancelled", by: "leaving")
            },
            hasLeft: { [cluster, dispatcher, services] in
                Task {
                    await dispatcher.closeSharedConnections()
                    await services.handOver()
                    await cluster.left()
                }
            },
            warnOfDuplicates: { count, receiver in
                NodeLog.say("warning: node \(receiver.hex.prefix(12)): \(Self.duplicatesWarning(count))")
            })
        seams.addOwnName = { [cluster] in Explanation.naming(cluster.sharing.ownMember.name, in: $0) }
        seams.hasRight = { [copies] in copies.store.hasRight(to: $0) }
        seams.copies = copies
        seams.passCopiesOn = { [copies] in await copies.passCopiesOn() }
        seams.writeEvent = { [events] in events.write($0) }
        let restrictions = services.restrictions
        seams.holds = { envelope in restrictions.compactMap { $0.hold(forAdopted: envelope) } }
        seams.scheduled = { [copies] envelope in
            copies.scheduled(envelope.id)
            for restriction in restrictions { restriction.handedOver(envelope) }
        }
        let opened = await withTaskExecutorPreference(DiskExecutor.shared) { [seams] () async in
            Result { () throws(StoreError) in
                try LeavingShell(me: me, store: copies.store, dispatcher: dispatcher, seams: seams)
            }
        }
        switch opened {
        case .success(let shell):
            leaving.withLock { $0 = shell }
            let run = Task { await shell.run() }
            leavingRun.withLock { $0 = run }
        case .failure(let error):
            NodeLog.say(
                "error: this node cannot hand over or receive a queue: \(error); run `chappe store verify`"
            )
        }
    }

    /// Stops the handover shell and waits for it.
    func endLeaving() async {
        leaving.withLock { $0 }?.stop()
        await leavingRun.withLock { $0 }?.value
    }

    /// Refuses new sessions and copies. Returns after the last transaction.
    private func endIntake() async {
        _ = try? await drain(true, reason: "leaves the cluster", by: "leaving")
        await server.drain(grace: inForce.withLock { $0.plan.configuration.shutdownGrace })
        await copies.refuseCopies()
    }

    // MARK: Commands

    package func leave(
        _ isOn: Bool, reason: String, by caller: Caller
    ) async throws(AdminProblem) -> LeaveProgress {
        if isOn, let problem = await handoverRefusal() { throw problem }
        if !isOn { orderedLeave.pending.withLock { $0 = nil } }
        return try await leave(isOn, reason: reason, by: caller.recordName)
    }

    /// Why this node would not obey an order to leave. If all other members are down, the order waits for one of them.
    func leaveRefusal() async -> AdminProblem? {
        let others = await cluster.list().members.filter {
            !$0.isSelf && $0.isWitness != true && $0.state != .left
        }
        let waitsForReceiver =
            !others.isEmpty && !others.contains { $0.state == .alive || $0.state == .draining }
        if !waitsForReceiver, let problem = await handoverRefusal() { return problem }
        return await roleRefusal()
    }

    /// A leave that has begun waits for these by itself.
    private func handoverRefusal() async -> AdminProblem? {
        if let problem = await cluster.leaveObstacle() { return problem }
        guard leaving.withLock({ $0 })?.progress.phase == .staying else { return nil }
        let others = await cluster.list().members.filter { !$0.isSelf && $0.isWitness != true }
        return others.contains { $0.state == .alive } ? copies.leaveObstacle : Self.noReceiver(among: others)
    }

    /// The cluster would lose its etcd, its newest customers or the only way between two members.
    private func roleRefusal() async -> AdminProblem? {
        if let problem = await cluster.leaveObstacle() ?? coordinator.ownEtcd.leaveObstacle { return problem }
        if let problem = await cluster.detourObstacle() { return problem }
        return await customersLeaveObstacle()
    }

    private static func noReceiver(among others: [MemberRow]) -> AdminProblem {
        if let sick = others.first(where: { $0.state == .sick }) {
            return AdminProblem(
                .refused, "no other member is available to receive the queue",
                advice: "repair the store of \(sick.name), and try again")
        }
        let drained = others.filter { $0.state == .draining }.map(\.name).sorted()
        guard let first = drained.first else {
            return AdminProblem(
                .refused, "no other member is available to receive the queue",
                advice: "`chappe members`; a cluster's last node cannot leave it")
        }
        return AdminProblem(
            .refused, "all other reachable members are drained: \(drained.joined(separator: ", "))",
            advice:
                "`chappe undrain --node \(first)`; if that member is leaving too, `chappe leave --stay` there"
        )
    }

    @discardableResult
    func leave(_ isOn: Bool, reason: String, by who: String) async throws(AdminProblem) -> LeaveProgress {
        // A node that left before this start has no shell, and only reports its state.
        guard let shell = leaving.withLock({ $0 }) else {
            if let problem = await cluster.leaveObstacle() { throw problem }
            return try await leaveProgress()
        }
        if isOn, let problem = await roleRefusal() { throw problem }
        record(isOn ? "leave" : "stay", reason: reason, by: who)
        if isOn { shell.leave() } else { shell.stay() }
        await isTaken(isOn, by: shell)
        await noteLeave(isStarted: shell.progress.isUnderWay)
        return try await leaveProgress()
    }

    /// Lets `chappe status` report a leave that a restart interrupts.
    func noteLeave(isStarted: Bool) async {
        guard let failure = await localOrders.keepLeave(isStarted: isStarted) else { return }
        NodeLog.say("warning: the state of the leave could not be stored for `chappe status`: \(failure)")
    }

    /// Waits until the shell has handled the command, so that the reply shows its effect.
    private func isTaken(_ isOn: Bool, by shell: LeavingShell) async {
        let deadline = ContinuousClock.now + Self.patience
        while case let phase = shell.progress.phase, phase != .left, (phase == .staying) == isOn,
            ContinuousClock.now < deadline
        {
            try? await Task.sleep(for: .milliseconds(5))
        }
    }

    private static let patience: Duration = .seconds(5)

    package func leaveProgress() async throws(AdminProblem) -> LeaveProgress {
        guard let progress = leaving.withLock({ $0 })?.progress else {
            guard await cluster.hasLeft else { throw Self.alone }
            var answer = LeaveProgress(.left)
            (answer.messages, answer.waiting) = (queuedMessages, queuedMessages)
            return answer
        }
        if progress.isUnderWay, let problem = await cluster.leaveObstacle() { throw problem }
        var answer = LeaveProgress(LeaveProgress.Phase(progress.phase))
        // Report `left` only when a following command, such as `chappe join`, can rely on it.
        if answer.phase == .left, !(await cluster.hasLeft) { answer.phase = .signing }
        // The machine's count is incomplete until intake has stopped and the queue has been read.
        answer.waiting = queuedMessages + dispatcher.status.quarantined + dispatcher.dropped.count
        answer.messages = answer.waiting + progress.handedOver
        answer.handedOver = progress.handedOver
        answer.delivered = progress.delivered
        answer.bounced = progress.bounced
        if progress.possibleDuplicates > 0 { answer.possibleDuplicates = progress.possibleDuplicates }
        answer.obstacle = progress.obstacle ?? orderedLeave.refusal.map { "\($0)" }
        if progress.isUnderWay, !store.isCertain, let refusal = store.deliveryRefusal {
            answer.obstacle = "this node's own store cannot write (\(refusal)); see `chappe status`"
        }
        if answer.obstacle == nil, let reason = progress.waitsFor {
            answer.obstacle = await words(for: reason)
        }
        for (node, share) in progress.receivers {
            answer.heirs.append(
                LeaveProgress.Receiver(name: await cluster.name(of: node), messages: share.taken))
        }
        answer.heirs.sort { $0.name < $1.name }
        return answer
    }

    private static func duplicatesWarning(_ count: Int) -> String {
        "\(count.counted("message")) taken back from an evicted receiver may be delivered twice"
    }

    private func words(for obstacle: LeavingNode.Obstacle) async -> String {
        switch obstacle {
        case .noMemberReachable: return "no other member is reachable; see `chappe members`"
        case .lastMember:
            return
                "no other member remains, so this node delivers its queue itself and leaves when it is empty; "
                + "to end sooner, add a member or run `chappe leave --stay`"
        case .noSpace: return "the other members are full or accept no mail; run `chappe status` on them"
        case .silent(let nodes):
            return
                "\(await names(of: nodes)) may have stored messages and does not answer: start it, "
                + "or run `chappe force-leave` if it is gone for good"
        case .refusing(let nodes):
            return
                "messages are refused by \(await names(of: nodes)), probably as duplicates after a restore: "
                + "run `chappe leave --stay` here and `chappe queue sort` there (\(Runbook.restoreBackup.path)), and leave again"
        }
    }

    private func names(of nodes: [NodeID]) async -> String {
        var names: [String] = []
        for node in nodes { names.append(await cluster.name(of: node)) }
        return names.joined(separator: ", ")
    }

    /// The line about a leave in `status`, if any.
    func leavingProblem() async -> NodeStatus.Problem? {
        guard let progress = try? await leaveProgress() else { return nil }
        switch progress.phase {
        case .staying:
            guard localOrders.isLeaveStarted else { return nil }
            return .init(
                .degraded, "a restart interrupted `chappe leave`: this node is still a member",
                advice: "run `chappe leave` to continue, or `chappe leave --stay` to cancel")
        case .left:
            let rest = progress.waiting
            return .init(
                .degraded,
                "has left its cluster, and accepts no mail"
                    + (rest == 0
                        ? ""
                        : "; \(rest.counted("message that arrived later is", "messages that arrived later are")) still delivered from here"),
                advice:
                    "stop the node, join a cluster (`chappe join-cmd` on a member prints the command), or run `chappe init`"
            )
        case .stoppingIntake, .giving, .confirming, .bequeathing, .signing:
            var words =
                "is leaving its cluster: \(progress.waiting) of \(progress.messages) messages are still to be handed over"
            if let count = progress.possibleDuplicates { words += "; \(Self.duplicatesWarning(count))" }
            if let obstacle = progress.obstacle { words += "; blocked: \(obstacle)" }
            return .init(
                .degraded, words, advice: "`chappe leave` shows the progress; `chappe leave --stay` cancels")
        }
    }

    /// Messages that this node is responsible for: scheduled, held, or offered and not yet acknowledged.
    var queuedMessages: Int { dispatcher.status.messages + offeredMessages }

    /// Of those, the ones marked for another node.
    var offeredMessages: Int {
        leaving.withLock { $0 }?.progress.offered ?? offeredAtStart.load(ordering: .relaxed)
    }

    private static let alone = AdminProblem(
        .refused, "this node is in no cluster, so it cannot leave one", advice: "`chappe members`")
}

extension LeaveProgress {
    fileprivate init(_ phase: Phase) {
        self.init(
            phase: phase, messages: 0, handedOver: 0, delivered: 0, bounced: 0, waiting: 0, heirs: [],
            obstacle: nil)
    }
}

extension LeaveProgress.Phase {
    fileprivate init(_ phase: LeavingNode.Phase) {
        self =
            switch phase {
            case .staying: .staying
            case .stoppingIntake: .stoppingIntake
            case .sending: .giving
            case .confirming: .confirming
            case .transferringReceipts: .bequeathing
            case .finishing: .signing
            case .left: .left
            }
    }
}
