package import AdminProtocol
import ClusterInterface
import ClusterSharing
import MailValues
import QueueEngine
import Synchronization

/// † A node that leaves must not take the last copy of another member's message with it.
extension CopyService {
    private static let backlogCall = "copies/backlog"
    /// A leave reports that it waits for the owners only after this time.
    private static let passingPatience = Duration.seconds(5)
    /// A busy receiver may always have some mail without a copy, so the wait ends after this time without progress.
    private static let receiverPatience = Duration.seconds(15)
    private static let passingCheckInterval = Duration.milliseconds(200)

    /// Only a running owner can copy its mail elsewhere. The copies of an evicted one are taken over, and handed over then.
    package var leaveObstacle: AdminProblem? {
        holder.waitingCopies.first { context.member($0.owner) != nil }.map {
            AdminProblem(.refused, lastCopies($0), advice: Self.advice(forAbsent: context.name(of: $0.owner)))
        }
    }

    func answerLeaveCalls() {
        context.cluster.answer(Self.backlogCall, to: Bool.self) { [weak self] _ in self?.backlog ?? 0 }
    }

    /// The queued messages that have no copy yet, although a member takes copies.
    private var backlog: Int {
        let now = context.uptime()
        return store.state.withLock { state in
            state.hasHolder(at: now) ? state.links.reduce(state.bare.count) { $0 + $1.tally.unsure } : 0
        }
    }

    /// Has the owners copy their mail to other members. Returns nil when this node may leave, or else what it waits for.
    package func passCopiesOn() async -> String? {
        // † A term that outlasts the leave needs a verdict, and the members that remain may have no majority.
        if context.cluster.voters.count > 2 { holder.state.withLock { $0.isLeaving = true } }
        await refuseCopies()
        let end = ContinuousClock.now + Self.passingPatience
        while passingObstacle != nil, .now < end, !Task.isCancelled {
            try? await Task.sleep(for: Self.passingCheckInterval)
        }
        if passingObstacle == nil, hasSuccessor { await waitForReceivers() }
        return passingObstacle
    }

    /// Until the receivers have copied the mail that was handed over, this node's disk is its second one.
    private func waitForReceivers() async {
        await withDiscardingTaskGroup { group in
            for member in context.cluster.otherMembers where member.isAlive {
                group.addTask { await self.wait(for: member) }
            }
        }
    }

    private func wait(for receiver: MemberIdentity) async {
        var (lowest, end) = (Int.max, ContinuousClock.now + Self.receiverPatience)
        while .now < end, !Task.isCancelled {
            do {
                let backlog: Int = try await context.cluster.ask(
                    receiver, Self.backlogCall, true, timeout: CopyCall.holderTimeout)
                guard backlog > 0 else { return }
                if backlog < lowest { (lowest, end) = (backlog, .now + Self.receiverPatience) }
            } catch { if error.isUnknownCall { return } }
            try? await Task.sleep(for: Self.passingCheckInterval)
        }
    }

    /// The last member that remains has no other holder.
    private var hasSuccessor: Bool { context.cluster.livingOthers.count > 1 }

    /// Call it before the handover, or the receivers would copy the mail back to this node.
    ///
    /// The last member that remains keeps its copies here until the end, and still gets them for its clients' mail.
    package func refuseCopies() async {
        let hasSuccessor = hasSuccessor
        holder.state.withLock { ($0.isHandingOver, $0.isLeaving) = (true, $0.isLeaving || hasSuccessor) }
        await holder.promptOwners()
    }

    var passingObstacle: String? {
        guard holder.state.withLock({ $0.isLoaded }) else {
            return "the copies of other members' mail are not read yet"
        }
        if let problem = leaveObstacle { return "\(problem.message): \(problem.advice ?? "")" }
        return holder.holdings.first(where: isAwaited).map {
            "\($0.count.counted("message")) of \(name(of: $0)) still \($0.count == 1 ? "has its" : "have their") only copy here; see `chappe copies`"
        }
    }

    private func isAwaited(_ holding: CopyHolder.Holding) -> Bool {
        let owner = holding.owner
        guard context.member(owner)?.isAlive == true, !holding.isTakenOver else { return true }
        if holder.state.withLock({ $0.isLeaving && $0.count(of: owner) > 0 }) { return true }
        return hasSuccessor && holder.state.withLock { $0.voids[owner]?.canBeReplaced != false }
    }

    /// The leave was cancelled.
    package func acceptCopies() {
        holder.state.withLock { ($0.isHandingOver, $0.isLeaving) = (false, false) }
    }

    /// For a node that leaves without a handover: the copies of members that are not running become its held mail.
    package func holdWaitingCopies() async throws {
        // An evicted node does not know which members are running.
        guard let host = store.host, host.isConfirmed else { return }
        for owner in holder.holdings.map(\.owner) where context.member(owner)?.isAlive != true {
            guard host.isScheduled else { throw CallFailure("the queue is still being read") }
            try await holder.inTurn(of: owner) { [holder] in
                try await holder.endTerm(of: owner)
                try await holder.holdVoidCopies(holder.voidIDs(of: owner), of: owner, host)
            }
        }
    }
}
