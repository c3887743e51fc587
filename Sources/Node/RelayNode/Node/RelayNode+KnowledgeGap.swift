import AdminProtocol
import ClusterInterface
import ClusterNode
import ClusterSharing
import CustomerEvents
import CustomerObjects
import CustomerService
import Delivery
import Glibc
import Intake
import MailValues
import NodeConfiguration
import QueueEngine
import QueueStorage
import Services
import SharedConfiguration
import Synchronization
import Timers

/// The result of the last comparison with the other members, and the gap that follows from it.
final class MemberComparison: Sendable {
    struct State {
        var purpose = NodePlan.Purpose.complete
        var hasExampleNames = false
        var membersAhead: [String] = []
        /// Since the start, the node has once had all that another member had.
        var isConfirmed = false
        /// It was cut off or frozen, and has not been level with a member since.
        var wasAway = false
        var gap: KnowledgeGap?
        /// Delivery waits for it while the gap stops all mail.
        var endOfStop: Latch?
    }

    let state = Mutex(State())
    let turns = SerialTasks<Void>()
    let wakeup = Wakeup()
}

/// What a node does while it may lack knowledge.
extension RelayNode {
    private static let comparisonPause = Duration.milliseconds(100)
    private static let comparisonInterval = Duration.milliseconds(500)

    var isMember: Bool { cluster.sharing.currentRoster.place != nil }
    var memberMark: MemberMark? { source.path.flatMap(MemberMark.init(configurationPath:)) }

    func addKnowledgeGapService() {
        let comparison = customers.comparison
        cluster.sharing.wakeForMembers(comparison.wakeup)
        intake.bar.doubtRecipients { [weak self] in self?.mayLackKnowledge ?? true }
        removedDomains.mayLackDomains.set { [bar = intake.bar] in bar.isInDoubt }
        customers.webhooks.mayLackWebhooks.set { [bar = intake.bar] in bar.isInDoubt }
        let watch = NodeJob { [self] in
            await customers.service.log.storeIsNew()
            comparison.wakeup.request()
            await comparison.wakeup.run(pause: Self.comparisonPause) {
                let state = comparison.state.withLock { $0 }
                let isOpen =
                    state.gap != nil || state.wasAway
                    || !state.isConfirmed && !cluster.sharing.livingOthers.isEmpty
                return isMember && isOpen ? Self.comparisonInterval : nil
            } _: {
                await compareWithMembers()
            }
        } status: { [self] in
            // A node that is starting or fetching reports that.
            guard let gap = updateKnowledgeGap(), isCaughtUp, intake.bar.clusterObstacle == nil else {
                return []
            }
            return [gap.problem]
        }
        services.add(watch, stops: .first) { [weak self] plan in
            comparison.state.withLock {
                ($0.purpose, $0.hasExampleNames) = (plan.purpose, plan.configuration.hasExampleNames)
            }
            if comparison.state.withLock({ $0.gap != nil }) { self?.updateKnowledgeGap() }
            comparison.wakeup.request()
        }
    }

    /// Decides whether there is a gap now, and stops or resumes the mail.
    @discardableResult
    func updateKnowledgeGap() -> KnowledgeGap? {
        let comparison = customers.comparison
        return comparison.state.withLock { state in
            let gap = KnowledgeGap(knowledgeFacts(state))
            guard exchange(&state.gap, with: gap) != gap else { return gap }
            intake.bar.set(gap: gap?.stopsMail == true ? gap?.cause : nil)
            if gap?.stopsMail != true {
                state.endOfStop.take()?.open()
            } else if state.endOfStop == nil {
                let end = Latch()
                state.endOfStop = end
                dispatcher.postponeAttempts { await end.wait() }
            }
            comparison.wakeup.request()
            return gap
        }
    }

    private func knowledgeFacts(_ state: MemberComparison.State) -> KnowledgeGap.Facts {
        let log = customers.service.log
        var facts = KnowledgeGap.Facts(
            purpose: state.purpose, hasCustomers: !customers.directory.stored.isEmpty, isMember: isMember)
        guard facts.isMember else {
            facts.isNew = log.isNew
            facts.mark = memberMark.flatMap { $0.exists ? $0.path : nil }
            facts.hasLostMembership =
                access(customers.membershipFile, F_OK) == 0
                || store.heldSince.map { $0.by == "identity" || log.isFromCluster } == true
            return facts
        }
        facts.hasOtherMembers = !cluster.sharing.otherMembers.isEmpty
        let own = cluster.sharing.ownMember
        facts.isUnconfiguredReplacement =
            state.hasExampleNames && !own.isWitness
            && cluster.sharing.currentRoster.predecessors[own.id] != nil
        (facts.isJoining, facts.membersAhead) = (log.isJoining, state.membersAhead)
        facts.isUnconfirmed = !state.isConfirmed && facts.hasOtherMembers && log.isRestored
        return facts
    }

    /// Also covers the doubts with which a node stays ready, because they could apply to all members at once.
    private var mayLackKnowledge: Bool {
        let (state, log) = (customers.comparison.state.withLock { $0 }, customers.service.log)
        if state.gap != nil, updateKnowledgeGap() != nil { return true }
        if log.awaitsImport { return true }
        guard !cluster.sharing.currentRoster.others.isEmpty else { return false }
        return !state.isConfirmed || state.wasAway || log.isJoining || isCutOff || log.isWriterUnlinked
            || sharedConfiguration.choice.failure != nil
    }

    /// Whether the members that this node does not reach may have changes that it lacks.
    var isCutOff: Bool {
        let (roster, log) = (cluster.sharing.currentRoster, customers.service.log)
        let (down, voters) = (roster.others.filter { !$0.isAlive }, roster.others + roster.votingOnly)
        guard !down.isEmpty, standing.sharesAnything else { return false }
        // The writer needs one more member or, if there are only two, a witness.
        let mayWriterGoOn = down.count > 1 || roster.others.count == 1 && voters.count > 1
        return 2 * voters.count { !$0.isAlive } > voters.count + 1 || log.isRestored
            || mayWriterGoOn && down.contains { $0.id == log.writer }
    }

    /// † Contact returns before the missed changes arrive, so the doubt lasts until a comparison ends it.
    func noteAbsence() {
        guard standing.sharesAnything else { return }
        let wasNoted = customers.comparison.state.withLock { exchange(&$0.wasAway, with: true) }
        if !wasNoted { customers.comparison.wakeup.request() }
    }
}
