import AdminProtocol
import ClusterInterface
import ClusterNode
import Delivery
import HostSystem
import Intake
import NodeConfiguration
import QueueCopies
import SMTPTransport
import SharedConfiguration
import Synchronization
import Timers

/// A planned stop or restart, which clients and members should not notice.
extension RelayNode {
    /// A restart waits this long for the sessions that were open at its request. New clients are served meanwhile.
    private static let sessionTimeLongest = Duration.seconds(20)
    /// New clients wait in the backlog during this time, which the last sessions get twice: to quit, and after their 421.
    private static let finishTimeLongest = Duration.seconds(5)
    private static let startTimeLongest = Duration.seconds(10)

    package func restart(by caller: String) {
        stop(because: "restarting at the request of \(caller)", exit: .restart)
    }

    /// Restarts only if the next process can start. Otherwise returns the reason.
    package func restartIfSafe(by caller: String) -> String? {
        let (plan, report) = examine(sharedConfiguration.choice)
        guard let plan, !report.hasErrors else {
            return
                "the configuration has errors, so the node would not start again; see `chappe config check`"
        }
        if let obstacle = restartObstacle(for: plan) { return obstacle }
        restart(by: caller)
        return nil
    }

    /// Returns how long the remaining sessions may take.
    func prepareStop(grace: Duration, isRestart: Bool, after delivery: Task<Void, Never>) async -> Duration {
        if configuration.leavesAtStop, !isRestart { await leaveBeforeStop() }
        guard isRestart else {
            await copies.parkHolder(for: configuration.parkTime)
            return grace
        }
        let hasOldSessions = server.watchSessions()
        await wait(atMost: min(grace, Self.sessionTimeLongest)) { !hasOldSessions() }
        dispatcher.stop(grace: grace)
        await delivery.value
        await copies.parkHolder(for: configuration.parkTime)
        var handles: [Int32] = []
        for (_, listener) in inForce.withLock({ exchange(&$0.openListeners, with: []) }) {
            handles.append(await listener.pause())
        }
        keptSockets.withLock { [handles] in $0 = handles }
        let rest = min(grace, Self.finishTimeLongest)
        await wait(atMost: rest) { !server.hasArrivals && intake.census.total == 0 }
        return rest
    }

    /// If the time is not enough, the node stops as a member.
    private func leaveBeforeStop() async {
        guard !cluster.sharing.livingOthers.isEmpty,
            (try? await leave(true, reason: "stop", by: "signal")) != nil
        else { return }
        await wait(atMost: configuration.shutdownGrace) { await cluster.hasLeft }
        // The members hear of it in this time.
        try? await Task.sleep(for: .seconds(2))
    }

    /// Call it when delivery has ended.
    func park() async {
        await copies.parkOwner(for: configuration.parkTime)
        if configuration.parkTime > .zero { await cluster.park(for: configuration.parkTime) }
    }

    /// The clients in the backlog of inherited sockets must not get the 451 of a node that is starting.
    func openListeners(of sockets: NodeSockets) async {
        if sockets.areInherited {
            await wait(atMost: Self.startTimeLongest) { intake.bar.why == nil && isConfirmed }
            await copies.progress.wait(atMost: .seconds(2)) { self.copies.isReady }
        }
        openListeners(sockets.all)
        await closeListenersIfDraining()
    }

    private func wait(atMost limit: Duration, until isMet: () async -> Bool) async {
        let end = ContinuousClock.now + limit
        while await !isMet(), .now < end { try? await Task.sleep(for: .milliseconds(10)) }
    }
}
