package import AdminProtocol
package import ClusterInterface
import MailValues
import QueueEngine
import Synchronization

extension CopyService {
    private static let refusalShownFor = Duration.seconds(600)

    package var problems: [NodeStatus.Problem] {
        if let failure = failure.withLock({ $0 }) {
            let what = "no mail is delivered, because the copies cannot be read: \(failure)"
            return [.init(.critical, what, advice: "stop the node, then `chappe store repair`")]
        }
        guard !context.cluster.otherMembers.isEmpty else {
            guard context.cluster.voters.count > 1, !context.cluster.ownMember.isWitness else { return [] }
            let advice = "add a member; `chappe join-cmd` prints the command"
            return refusals + [
                .init(.ok, "mail has no second copy, because a witness stores none", advice: advice)
            ]
        }
        guard context.isOn else {
            let advice =
                "when all members have this version, run `chappe store upgrade` once, and `chappe restart`"
            return [.init(.ok, "this node's mail has no second copies", advice: advice)]
        }
        let uncopied = counts.uncopied
        let note = NodeStatus.Problem(
            .ok, "\(uncopied.counted("queued message has", "queued messages have")) no second copy",
            advice: absentHolder.map(Self.advice(forAbsent:))
                ?? "copies are made when a member can take them; see `chappe copies`")
        return [refusals, waitingMessages, unclaimedMessages, waitingCopies, copiesOfSickOwners, takeOvers]
            .flatMap { $0 }
            + (uncopied == 0 ? [] : [note])
    }

    /// A holder that is down and not expected back. Until its term ends, no other member gets its copies.
    private var absentHolder: String? {
        let holders = store.state.withLock { $0.links.filter(\.hasCopies).map(\.holder) }
        return holders.compactMap(context.member).first { !$0.isAlive && !$0.isParked }?.name
    }

    private var refusals: [NodeStatus.Problem] {
        let now = context.uptime()
        guard store.state.withLock({ $0.refusedAt > now - Self.refusalShownFor && !$0.hasHolder(at: now) })
        else { return [] }
        return [
            NodeStatus.Problem(
                .degraded,
                "mail with `copies: require` is refused with 451, because no other member takes a copy",
                advice: "start or replace a member that stores mail, or set `copies: prefer`"
            ).alerting(.node, about: ["copies"])
        ]
    }

    /// The members that are down, and whose copies this node has taken over.
    package var takenOverMembers: [MemberIdentity] {
        context.cluster.otherMembers.filter { !$0.isAlive && holder.term(of: $0.id)?.isTakenOver == true }
    }

    private var takeOvers: [NodeStatus.Problem] {
        takenOverMembers.map {
            .init(.ok, "this node has taken over the mail of \($0.name) that had its copy here")
        }
    }

    private var waitingMessages: [NodeStatus.Problem] {
        let now = context.uptime()
        let links = store.state.withLock { state in
            state.links.filter { $0.term.isFailing && $0.term.rightUntil < now && $0.hasCopies }
                .map { ($0.holder, $0.tally.all - $0.tally.finished, $0.term.aloneAt) }.filter { $0.1 > 0 }
        }
        return links.map { holder, count, aloneAt in
            let isMember = context.member(holder) != nil
            let what =
                "\(count.counted("message waits", "messages wait")), because "
                + "\(isMember ? context.name(of: holder) : "a former member") may have taken the mail over"
            guard isMember else {
                return NodeStatus.Problem(
                    .degraded, what,
                    advice:
                        "start the members that are down; if several are lost for good, see runbooks/copies.md"
                ).alerting(.waitingMail, about: [context.name(of: holder)])
            }
            let remedy =
                context.member(holder)?.isAlive == true
                ? "that member is running: look for a slow or failed disk with `chappe status` there"
                : aloneAt != nil
                    ? "start that member, or repair its store or the link"
                    : "start that member or most of the others, or repair their stores or the link"
            let advice =
                aloneAt.map {
                    "\(remedy); otherwise this node delivers the mail within "
                        + Int(max(0, $0.milliseconds - now.milliseconds) / 60_000 + 1).counted("minute")
                } ?? "\(remedy); if several members are lost for good, see runbooks/copies.md"
            return NodeStatus.Problem(.degraded, what, advice: advice).alerting(
                .waitingMail, about: [context.name(of: holder)])
        }
    }

    private var unclaimedMessages: [NodeStatus.Problem] {
        let givers = store.state.withLock { Set($0.unclaimed.keys.map(\.node)) }
        return context.cluster.otherMembers.filter { !$0.isAlive && givers.contains($0.id) }.map {
            NodeStatus.Problem(
                .degraded, "mail that has just moved here waits, because \($0.name) may have taken it back",
                advice: "start that member or most of the others, or repair the link"
            ).alerting(.waitingMail, about: [$0.name])
        }
    }

    private var waitingCopies: [NodeStatus.Problem] {
        holder.waitingCopies.map { holding in
            let name = context.name(of: holding.owner)
            let (messages, them) = (holding.count.counted("message"), holding.count == 1 ? "it" : "them")
            let copies = "this node has \(holding.count == 1 ? "a copy" : "copies") of \(messages) of \(name)"
            guard let owner = context.member(holding.owner) else {
                return .init(
                    .degraded,
                    "this node has not yet taken over \(messages) of an evicted member",
                    advice: "wait a minute, and keep this node running")
            }
            let advice = Self.advice(forAbsent: name)
            // A machine that reboots is silent, which makes the copies doubtful until it is back.
            guard holding.stale == 0 || owner.isParked && !holding.isTimed else {
                return NodeStatus.Problem(
                    .degraded,
                    holding.stale == 1
                        ? "the copy of 1 message of \(name) may be out of date, so it waits"
                        : "the copies of \(holding.stale) messages of \(name) may be out of date, so they wait",
                    advice: "\(advice), which offers to release the mail"
                ).alerting(.waitingMail, about: [name])
            }
            // `status` reports a member that is dead. One that is parked needs no operator.
            guard holding.isTimed else {
                return .init(.ok, "\(copies), and delivers \(them) only after its eviction")
            }
            guard holding.waitsForMembers else {
                return .init(.ok, "\(copies), and delivers \(them) when that member's time is over")
            }
            return NodeStatus.Problem(
                .degraded, "\(copies), and cannot deliver \(them) until most members agree", advice: advice
            ).alerting(.waitingMail, about: [name])
        }
    }

    /// A running owner stops calling its holder if its store has failed, or if the holder's disk is too slow. A vote may fail then too.
    private var copiesOfSickOwners: [NodeStatus.Problem] {
        holder.holdings.filter {
            $0.waitsForMembers && $0.count > $0.stale && context.member($0.owner)?.isAlive == true
        }.map {
            let name = context.name(of: $0.owner)
            return NodeStatus.Problem(
                .degraded,
                "this node cannot take over \($0.count.counted("message")) of \(name) until most members agree",
                advice: "look for a failed or slow disk with `chappe status`, here and on \(name); "
                    + "only if the disk of \(name) is lost for good: "
                    + "`chappe force-leave \(name) --even-if-alive --reason …`"
            ).alerting(.waitingMail, about: [name])
        }
    }

    static func advice(forAbsent name: String) -> String {
        "start \(name); only if its disk is lost for good: `chappe force-leave \(name) --reason …`"
    }
}
