package import AdminProtocol
import ClusterInterface
import ClusterNode
import Delivery
import Glibc
import HostSystem
import MailValues
import QueueCopies
import QueueEngine
import Synchronization
import Timers

/// Timeouts for `status` and `members`, which must answer even if a part of the node hangs.
extension RelayNode {
    /// Well below the time for which `chappe` waits.
    private static let answerLongest: Duration = .seconds(3)

    package func status() async throws(AdminProblem) -> NodeStatus {
        let limit = Self.answerLongest
        async let own = Timeout.answer(within: limit, on: DiskExecutor.shared) { [self] in ownStatus() }
        async let shared = Timeout.answer(within: limit) { [self] in
            (
                cluster: await cluster.status(takenOver: copies.takenOverMembers.map(\.id)),
                problems: await cluster.problems(),
                leaving: await leavingProblem()
            )
        }
        var status = await own ?? unansweredStatus()
        if status.queue.deferred > 0 {
            status.queue.scheduled = min(dispatcher.intendedWaits.scheduled, status.queue.deferred)
        }
        guard let others = await shared else {
            status.problems.append(
                .init(
                    .critical,
                    "this node's cluster service has not answered within \(limit.components.seconds) s",
                    advice:
                        "is the machine overloaded, or its disk stalled? Run `chappe status` again"
                ))
            return status
        }
        status.cluster = others.cluster
        status.problems += others.problems
        if let leaving = others.leaving {
            // A node that leaves has closed its listeners by itself.
            status.problems.removeAll { $0 == Self.draining }
            status.problems.append(leaving)
        }
        return status
    }

    package func members() async throws(AdminProblem) -> MemberList {
        let list = await Timeout.answer(within: Self.answerLongest) { [cluster] in await cluster.list() }
        guard var list else {
            throw AdminProblem(
                .unavailable,
                "this node's cluster service has not answered within \(Self.answerLongest.components.seconds) s",
                advice: "is the machine overloaded, or its disk stalled? Run the command on another member")
        }
        let others = dispatcher.poolsOnlyAtMembers
        for (index, row) in list.members.enumerated() {
            let pools = row.isSelf ? dispatcher.poolsOnlyHere : others.first { $0.key.hex == row.node }?.value
            if pools?.isEmpty == false { list.members[index].solePools = pools }
        }
        return list
    }

    /// What is known without the store.
    private func unansweredStatus() -> NodeStatus {
        var status = NodeStatus(
            hostname: hostname, version: NodeVersion.text, pid: getpid(), startedAt: Moment(startedAt),
            now: Moment(WallClock.now()))
        status.isDraining = inForce.withLock { $0.isDraining }
        status.configurationPath = path
        status.queue.isLoaded = false
        status.problems = [
            .init(
                .critical,
                "the store has not answered within \(Self.answerLongest.components.seconds) s: its counts are not shown",
                advice: "is the disk of the data directory stalled? See `dmesg`")
        ]
        return status
    }
}
