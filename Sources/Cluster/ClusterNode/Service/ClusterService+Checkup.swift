package import AdminProtocol
import ClusterInterface
import ClusterSharing
import GossipTransport
import HostSystem
package import MailValues
package import Membership
import NodeConfiguration

/// The cluster's problems and findings for `chappe status` and `chappe doctor`.
extension ClusterService {
    private static let eviction = NodeStatus.Problem(
        .critical, "this node was evicted from its cluster: it neither delivers nor accepts mail",
        advice:
            "its mail could be sent twice, because members deliver the copies, and after a restore or a handover: "
            + "run `chappe leave --keep-queue` and restart first, which holds the queue. "
            + "`chappe join` makes it a member again and delivers all mail that is not held")

    private var missingMembership: NodeStatus.Problem {
        .init(
            .degraded,
            "this node was a member of a cluster, but its store has no membership: it runs alone, without the cluster's blocks",
            advice:
                "if the `queue` directory was moved or is not mounted, stop the node and put it back. If it is lost, "
                + "`chappe join` again. To stay a single node, remove \(membershipFile.path)")
    }

    package func problems() async -> [NodeStatus.Problem] {
        if isMembershipMissing, membershipFile.exists { return [missingMembership] }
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
                        "mail delivered since the backup would be sent twice. Restart the node: it then rejoins the "
                        + "cluster and holds the whole queue for you to review"))
        case .ended(.evicted):
            problems.append(Self.eviction)
        case .ended(let end):
            problems.append(
                .init(.critical, "not in the cluster any more: \(end)", advice: "restart the node"))
        }
        problems += cloneProblems
        if let deaf = member.unboundEndpoint {
            problems.append(
                .init(
                    .critical, "cannot listen at \(deaf)",
                    advice: "find the process that uses the port: `ss -ltnp`"))
        }
        // The members do not answer a node that was evicted or has left, so its view of them is out of date.
        guard !participation.isEvicted, !participation.hasLeft else { return problems }
        let loads = Dictionary(
            await member.driver.all(MemberLoad.self).map { ($0.origin, $0.value) }, uniquingKeysWith: { $1 })
        let names = member.book.names(departed: member.gone)
        var others: [MemberHealth] = []
        for node in member.book.members.sorted() where node != member.me {
            if let problem = refusalProblem(of: node) {
                problems.append(problem)
                continue
            }
            others.append(
                MemberHealth(
                    name: names[node] ?? node.hex, state: await member.driver.state(of: node),
                    load: loads[node],
                    contact: member.directory.introduction(of: node)?.contact,
                    unlinkedSince: member.linked.missing(node, now: WallClock.now()),
                    isBulkFailing: member.linked.contains(node) && member.withoutBulk.contains(node),
                    middle: member.detours[node].flatMap { names[$0] },
                    wasEverLinked: member.linked.wasEverUp(node)))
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
        // Members that have left confirm nothing.
        let behind = rows.filter { $0.state != .left && ($0.load?.set ?? 0) < member.book.number }
        findings.append(
            behind.isEmpty
                ? .init(.ok, "all members have stored the newest list of members")
                : .init(
                    .degraded,
                    "these members have not stored the newest list of members: "
                        + behind.map(\.name).joined(separator: ", "),
                    advice: "they get it when they are running and reachable"))
        let loads = Dictionary(
            await member.driver.all(MemberLoad.self).map { ($0.origin, $0.value) }, uniquingKeysWith: { $1 })
        let configurations = Set(rows.filter { $0.isWitness != true }.compactMap(\.load?.configuration))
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
                    advice: "start these members; the old key stays valid until they confirm"))
        }
        let refusals = await member.driver.refusals
        let strange = refusals.otherName + refusals.stranger + refusals.facts + refusals.malformed
        findings.append(
            strange == 0
                ? .init(.ok, "no member has sent invalid data")
                : .init(
                    .degraded,
                    "\(strange.counted("frame or fact was", "frames or facts were")) refused as malformed or not authentic",
                    advice: "the `cluster` events in the event log name the senders"))
        if refusals.otherVersion > 0 {
            findings.append(
                .init(
                    .degraded,
                    "\(refusals.otherVersion.counted("frame of another version was", "frames of another version were")) not understood",
                    advice: "compare the versions in `chappe members`"))
        }
        if refusals.overflow > 0 {
            findings.append(
                .init(
                    .degraded,
                    "\(refusals.overflow.counted("frame was", "frames were")) dropped: a member sent more than its limit",
                    advice: "check `chappe members` and each member's network traffic"))
        }
        let statistics = member.driver.transport.statistics
        findings += Self.strangerFindings(
            atLinks: Int(clamping: statistics.strangers),
            atJoinPort: Int(clamping: statistics.joinPortStrangers))
        if member.expectsReplacements {
            findings.append(replacementFinding(member))
        } else if let joinPort = member.joinPort {
            findings.append(.init(.ok, "the join port for new nodes is open until \(Moment(joinPort.until))"))
        }
        return findings
    }

    static func strangerFindings(atLinks: Int, atJoinPort: Int) -> [Checkup.Finding] {
        var findings: [Checkup.Finding] = []
        if atLinks > 0 {
            findings.append(
                .init(
                    .ok,
                    atLinks == 1
                        ? "1 connection with a key that is not admitted was refused"
                        : "\(atLinks) connections with keys that are not admitted were refused",
                    advice:
                        "a few are normal while members join or start. More can mean an evicted member or an intruder: check which hosts can reach the cluster's ports"
                ))
        }
        if atJoinPort > 0 {
            findings.append(
                .init(
                    .ok,
                    "\(atJoinPort.counted("connection")) to the join port did not know this node's key",
                    advice:
                        "possible causes: a token for another member, a token from before a key rotation, or a port scan"
                ))
        }
        return findings
    }

    package func others(in state: MemberState) async -> Set<NodeID> {
        guard let member else { return [] }
        var found: Set<NodeID> = []
        for node in member.book.members where node != member.me {
            if await member.driver.state(of: node) == state { found.insert(node) }
        }
        return found
    }

    /// Checks whether stopping this node would leave mail without a copy, no node to accept mail, or no majority.
    package func examineStop(queued: Int, copied: Int, withoutVote: Set<NodeID>) async -> [Checkup.Finding] {
        var findings: [Checkup.Finding] = []
        let obstacle = await leaveObstacle()
        findings.append(
            copied >= queued
                ? .init(
                    .ok,
                    queued == 0
                        ? "no message is queued here"
                        : queued == 1
                            ? "the queued message has a copy on another member"
                            : "all \(queued) queued messages have a copy on another member")
                : .init(
                    .critical,
                    "\((queued - copied).counted("queued message has", "queued messages have")) no copy elsewhere",
                    advice: obstacle.map { "the mail stays here and cannot be handed over: \($0)" }
                        ?? "the mail waits here until the node is back; `chappe leave` hands it over"))
        guard let member else {
            return findings + [.init(.critical, "no other node accepts mail", advice: "`chappe join-cmd`")]
        }
        let refusing = await member.driver.all(MemberLoad.self).filter { !$0.value.isReady }.map(\.origin)
        let running = await others(in: .alive).count { !member.book.isWitness($0) && !refusing.contains($0) }
        findings.append(
            running > 0
                ? .init(.ok, "\(running.counted("other member is", "other members are")) running")
                : .init(
                    .critical, "no other member is available to accept mail",
                    advice: "`chappe members` shows which are down, drained or failing"))
        var voters = await remainingVoters()
        (voters.withoutVote, voters.drained) = (withoutVote, await others(in: .draining))
        let split = voters.leaveObstacle.map { Checkup.Finding(.critical, $0.message, advice: $0.advice) }
        return findings + [split, voters.finding].compactMap { $0 }
    }
}
