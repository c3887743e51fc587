import AdminProtocol
import ClusterInterface
import ClusterNode
import ClusterSharing
import CustomerObjects
import CustomerService
import Intake
import MailValues
import NodeConfiguration
import Services
import SharedConfiguration
import Synchronization
import Timers

/// How a member compares its configuration and customers with those of the others, and waits for what it lacks.
extension RelayNode {
    /// How far a member is. Version 0.3.0 does not send the optional values.
    struct Standing: Codable, Sendable {
        var configuration: UInt64 = 0
        var delegation: UInt64 = 0
        var head = LogPosition()
        var hasCustomers: Bool?
        var isLeading: Bool?
        var isJoining: Bool?

        var sharesAnything: Bool { configuration > 0 || delegation > 0 }

        func hasOrders(of other: Standing) -> Bool {
            configuration >= other.configuration && delegation >= other.delegation
        }

        func hasCustomers(of other: Standing) -> Bool {
            head >= other.head || hasCustomers == false && !(other.hasCustomers ?? (other.delegation > 0))
        }
    }

    private static let standingCall = "node/standing"
    /// If no member answers in this time, the node goes on with what it has.
    private static let answerPatience = Duration.seconds(5)
    /// An order that a member only claims must not stop the mail for ever.
    private static let orderPatience = Duration.seconds(30)
    /// Changes that are on their way anyway arrive in this time.
    private static let lagTolerated = Duration.milliseconds(300)

    func addCatchUpService() {
        let fetching = NodeStatus.Problem(
            .degraded, "accepts no mail until it has the cluster's configuration and customers")
        let catchUp = NodeJob(
            work: { [self] in await customers.catchingUp.run(pause: .zero) { await catchUpWithMembers() } },
            status: { [self] in isCaughtUp ? [] : [fetching] })
        services.add(catchUp, stops: .first)
        addReturningService()
        cluster.sharing.answer(Self.standingCall, to: Bool.self) { [weak self] _ in self?.standing }
    }

    var standing: Standing {
        let log = customers.service.log
        return Standing(
            configuration: sharedConfiguration.orderForAll, delegation: log.delegation?.number ?? 0,
            head: log.head, hasCustomers: !customers.directory.stored.isEmpty, isLeading: log.isLeading,
            isJoining: log.isJoining)
    }

    /// Called at the start. A cluster without a shared configuration or customers does not wait.
    func barUntilCaughtUp() {
        updateKnowledgeGap()
        guard standing.sharesAnything, !cluster.sharing.otherMembers.isEmpty || !sharedConfiguration.isUsable
        else { return }
        intake.bar.set(isBehind: true)
        customers.catchingUp.request()
    }

    /// Called after a join, so that `chappe join` can wait for the end of the bar.
    func barIfBehind() async {
        updateKnowledgeGap()
        var others: [NodeID: Standing?] = [:]
        await NodeCatchUp.retry(within: Self.answerPatience) { _ in
            others = await standings()
            return others.values.contains { $0 != nil }
        }
        guard !hasCaughtUp(with: others, needsOrders: true) else { return await compareWithMembers() }
        intake.bar.set(isBehind: true)
        customers.catchingUp.request()
    }

    /// Why the node must not leave: the newest customers would leave with it.
    func customersLeaveObstacle() async -> AdminProblem? {
        let own = standing
        guard own.hasCustomers == true else { return nil }
        // The last change may still be on its way.
        let end = ContinuousClock.now + Self.answerPatience / 2
        repeat {
            let others = await standings().values
            if others.isEmpty || others.contains(where: { $0?.hasCustomers(of: own) == true }) { return nil }
            try? await Task.sleep(for: Self.lagTolerated)
        } while .now < end && !Task.isCancelled
        let sick = (try? await members())?.members.filter { $0.state == .sick && !$0.isSelf } ?? []
        let remedy =
            sick.isEmpty
            ? "run `chappe delegate` on a member that stays"
            : "repair the store of \(sick.map(\.name).joined(separator: ", "))"
        return AdminProblem(
            .refused, "no other running member has this node's newest customers",
            advice: "\(remedy), and try again")
    }

    /// Finds out whether a member has more than this node, also one from which it cannot fetch.
    func compareWithMembers() async {
        await customers.comparison.turns.run { [self] in
            let log = customers.service.log
            let wasCutOff = isCutOff
            if wasCutOff { noteAbsence() }
            let answers = await standings().compactMapValues { $0 }
            let hasWriter = await fetchCustomers(of: answers)
            let (own, others) = (standing, cluster.sharing.otherMembers)
            // A writer has every confirmed change and sends it, so the word of other members does not count then.
            // Nor does it without a delegation, or one member could stop the mail of a cluster that has no customers.
            let isOpen = !hasWriter && (own.delegation > 0 || log.isJoining)
            let ahead = others.filter { isOpen && answers[$0.id].map(own.hasCustomers(of:)) == false }
            let sources = answers.values.filter { $0.isJoining != true }
            let isLevel =
                sources.contains { own.hasOrders(of: $0) && own.hasCustomers(of: $0) }
                || sources.isEmpty && answers.count == others.count && (own.delegation == 0 || hasWriter)
            let isConfirmed = isMember && isLevel && ahead.isEmpty && sharedConfiguration.isUsable
            if isConfirmed {
                await log.settleAsMember()
                _ = memberMark?.create()
            }
            let isBack = !wasCutOff && (isConfirmed || !others.contains(where: \.isAlive))
            customers.comparison.state.withLock {
                if isBack { $0.wasAway = false }
                $0.membersAhead = ahead.map(\.name)
                $0.isConfirmed = $0.isConfirmed || isConfirmed || isMember && others.isEmpty
            }
            updateKnowledgeGap()
        }
    }

    /// Returns when no living member is ahead. Mail may have been paused or erased while this node was away.
    func fetchMissedCustomers() async {
        let log = customers.service.log
        var lag = CustomerLag()
        await NodeCatchUp.retry(within: nil) { waited in
            let answers = await standings()
            lag.note(answers)
            // The writer repeats a lost change only after some seconds, so this node fetches it.
            for case (let id, let other?) in answers where !log.isLeading && other.head > log.head {
                try? await log.fetch(from: id)
            }
            return !lag.isBehind(standing, isPatient: waited < Self.orderPatience, isDelegate: log.isDelegate)
        }
    }

    /// Returns whether a writer is at work.
    private func fetchCustomers(of answers: [NodeID: Standing]) async -> Bool {
        let log = customers.service.log
        guard !log.isLeading else { return true }
        if let id = log.writer, let writer = answers[id], writer.isLeading != false {
            await log.wait(for: writer.head)
            return true
        }
        for (id, other) in answers where other.head > log.head { try? await log.fetch(from: id) }
        return log.isLeading
    }

    /// Nil for a living member that does not answer. Members of version 0.2.0 share nothing.
    private func standings() async -> [NodeID: Standing?] {
        let cluster = cluster.sharing
        return await withTaskGroup(of: (NodeID, Standing?).self) { group in
            for member in cluster.otherMembers where member.isAlive {
                group.addTask {
                    do throws(CallFailure) {
                        let answer: Standing? = try await cluster.ask(
                            member, Self.standingCall, true, timeout: .seconds(2))
                        return (member.id, answer)
                    } catch { return (member.id, error.isUnknownCall ? Standing() : nil) }
                }
            }
            return await group.reduce(into: [:]) { $0.updateValue($1.1, forKey: $1.0) }
        }
    }

    private func hasCaughtUp(with others: [NodeID: Standing?], needsOrders: Bool) -> Bool {
        let own = standing
        return sharedConfiguration.isUsable
            && others.allSatisfy { id, other in
                guard let other else { return true }
                return own.hasOrders(of: other)
                    ? customers.service.hasChanges(upTo: other.head, of: id) : !needsOrders
            }
    }

    private func catchUpWithMembers() async {
        // The first answer of each member is the goal, so that a stream of changes cannot keep the node behind.
        var goals: [NodeID: Standing?] = [:]
        await NodeCatchUp.retry(within: nil) { waited in
            let answers = await standings()
            goals = answers.merging(goals.filter { $0.value != nil && answers[$0.key] ?? nil != nil }) { $1 }
            let isAnswered = goals.values.contains { $0 != nil } || cluster.sharing.otherMembers.isEmpty
            let isLevel = hasCaughtUp(with: goals, needsOrders: waited < Self.orderPatience)
            if !isLevel, waited >= Self.lagTolerated { intake.bar.set(isBehind: true) }
            return isLevel && (isAnswered || waited >= Self.answerPatience)
        }
        await compareWithMembers()
        intake.bar.set(isBehind: Task.isCancelled && !isCaughtUp)
    }
}
