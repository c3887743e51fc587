package import AdminProtocol
import GossipTransport
import HostSystem
import MailValues
import Membership
import NodeConfiguration

/// What is not as it should be, and the line that mends it.
extension ClusterService {
    private static let eviction = NodeStatus.Problem(
        .critical, "this node was evicted from its cluster: it neither delivers nor accepts mail",
        advice:
            "`chappe join` makes it a member again and delivers its queue. If it was receiving a handover, that mail "
            + "would be sent twice: run `chappe leave --keep-queue` and restart first, which holds the queue")

    package func problems() async -> [NodeStatus.Problem] {
        guard let member else { return participation.isEvicted ? [Self.eviction] : departureProblems }
        var problems: [NodeStatus.Problem] = []
        switch condition {
        case .active, .left, nil: break
        case .starting: problems.append(await startProblem())
        case .storeIsOld:
            problems.append(
                .init(
                    .critical,
                    "this node's data was restored from an older copy: it neither delivers nor accepts mail",
                    advice:
                        "it is a restored copy, and what was delivered since would go twice. Restart the node: then it takes "
                        + "part again, and all that is queued now is held until you have looked at it"))
        case .ended(.evicted):
            problems.append(Self.eviction)
        case .ended(let end):
            problems.append(
                .init(.critical, "not in the cluster any more: \(end)", advice: "restart the node"))
        }
        problems += copyProblems
        if let deaf = member.unboundEndpoint {
            problems.append(
                .init(.critical, "cannot listen at \(deaf)", advice: "which process has the port?"))
        }
        let loads = Dictionary(
            await member.driver.all(MemberLoad.self).map { ($0.origin, $0.value) }, uniquingKeysWith: { $1 })
        var others: [MemberHealth] = []
        for node in member.book.members.sorted() where node != member.me {
            others.append(
                MemberHealth(
                    name: name(of: node), state: await member.driver.state(of: node), load: loads[node],
                    contact: member.directory.introduction(of: node)?.contact,
                    unlinkedSince: member.linked.missing(node, now: WallClock.now()),
                    isBulkFailing: member.linked.contains(node) && member.withoutBulk.contains(node)))
        }
        problems += MemberHealth.problems(of: others)
        if let difference = differenceProblem(loads) { problems.append(difference) }
        return problems
    }

    /// What `chappe doctor` looks at beyond the problems of `status`.
    package func examine() async -> [Checkup.Finding] {
        guard let member else {
            return [
                Checkup.Finding(.ok, "in no cluster", advice: "`chappe init`, or `chappe join` with a token")
            ]
        }
        var findings: [Checkup.Finding] = []
        let rows = await list().members
        // Who has left in order confirms nothing any more, and nothing waits for it.
        let behind = rows.filter { $0.state != .left && ($0.load?.set ?? 0) < member.book.number }
        findings.append(
            behind.isEmpty
                ? .init(.ok, "all members have stored the newest list of members")
                : .init(
                    .degraded,
                    "these members have not stored the newest list of members: "
                        + behind.map(\.name).joined(separator: ", "),
                    advice: "they get it once they are up and reached"))
        let loads = Dictionary(
            await member.driver.all(MemberLoad.self).map { ($0.origin, $0.value) }, uniquingKeysWith: { $1 })
        let configurations = Set(rows.compactMap(\.load?.configuration))
        let differences = differences(loads)
        findings.append(
            configurations.count <= 1
                ? .init(.ok, "all members have the same configuration")
                : .init(
                    .degraded,
                    "members run \(configurations.count) different configurations"
                        + (differences.isEmpty ? "" : ": \(Self.summary(differences))"),
                    advice: "`chappe members` shows which in column CFG"))
        if member.rotation.isInProgress {
            let waiting = member.unconfirmed.map(name).sorted().joined(separator: ", ")
            findings.append(
                .init(
                    .degraded, "the new link key is not confirmed by \(waiting)",
                    advice: "the old key is good until they have it: start them"))
        }
        let refusals = await member.driver.refusals
        let strange = refusals.otherName + refusals.stranger + refusals.facts + refusals.malformed
        findings.append(
            strange == 0
                ? .init(.ok, "every frame and fact was its sender's own")
                : .init(
                    .degraded,
                    "\(strange) frames or facts were refused: not their sender's, or not readable",
                    advice: "the events of kind cluster name them"))
        if refusals.otherVersion > 0 {
            findings.append(
                .init(
                    .degraded, "\(refusals.otherVersion) frames of another version were not understood",
                    advice: "do all members run the same release? `chappe members`"))
        }
        if refusals.overflow > 0 {
            findings.append(
                .init(
                    .degraded, "\(refusals.overflow) frames were dropped: a member sent more than its limit",
                    advice: "which is it? `chappe members`, and the machine's own figures"))
        }
        let statistics = member.driver.transport.statistics
        let strangers = statistics.strangers
        if strangers > 0 {
            findings.append(
                .init(
                    .ok, "\(strangers) connections with keys that are not admitted were refused",
                    advice:
                        "an evicted member or an intruder: check which hosts can reach the cluster's ports"))
        }
        if statistics.joinPortStrangers > 0 {
            findings.append(
                .init(
                    .ok,
                    "\(statistics.joinPortStrangers) connections to the join port did not know this node's key",
                    advice:
                        "a token of another member, or from before a change of link keys, or a port scan"
                ))
        }
        if let joinPort = member.joinPort {
            findings.append(.init(.ok, "the join port for new nodes is open until \(Moment(joinPort.until))"))
        }
        return findings
    }

    /// Whether this node could stop without something losing its last place.
    package func examineStop(queued: Int) async -> [Checkup.Finding] {
        var findings: [Checkup.Finding] = []
        let obstacle = await leaveObstacle()
        findings.append(
            queued == 0
                ? .init(.ok, "no message is queued here")
                : .init(
                    .critical, "\(queued) queued messages have no copy elsewhere",
                    advice: obstacle.map { "they wait here, and cannot be given away: \($0)" }
                        ?? "they wait here until the node is back; `chappe leave` gives them away"))
        guard let member else {
            return findings + [.init(.critical, "no other node accepts mail", advice: "`chappe join-cmd`")]
        }
        var running = 0
        for node in member.book.members where node != member.me {
            if await member.driver.state(of: node) == .alive { running += 1 }
        }
        findings.append(
            running > 0
                ? .init(.ok, "\(running) other members are there")
                : .init(.critical, "no other member is available to accept mail", advice: "`chappe members`"))
        return findings
    }
}
