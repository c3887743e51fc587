import AdminProtocol
import ClusterInterface
import ClusterNode
import ClusterSharing
import Delivery
import HostSystem
import MailValues
import Quarantine
import QueueCopies
import QueueEngine

/// A queue action on all members.
extension RelayNode {
    private struct Change: Codable, Sendable {
        var action: QueueAction
        var request: QueueChangeRequest
        var by: String
    }

    private static let call = "queue/change"
    /// A member needs about four minutes for a million messages.
    private static let timeout = Duration.seconds(600)
    private static let bouncedAtOnce = 256

    func changeOnAllNodes(
        _ action: QueueAction, _ request: QueueChangeRequest, by caller: Caller
    ) async throws(AdminProblem) -> QueueChangeAnswer {
        let (sharing, change) = (
            cluster.sharing, Change(action: action, request: request, by: caller.recordName)
        )
        var sum = QueueChangeAnswer(action: action, dryRun: request.dryRun, matched: 0, changed: 0, ids: [])
        let all = await sharing.askAll(Self.call, change, for: QueueChangeAnswer.self, timeout: Self.timeout)
        for (_, answer) in all.answers { sum.add(answer) }
        sum.ids = Array(sum.ids.prefix(100))
        sum.nodes = all.answers.map(\.member)
        if !all.unanswered.isEmpty { sum.unanswered = all.unanswered.merging(sum.unanswered ?? [:]) { $1 } }
        return sum
    }

    /// Runs a change of this node's queue, and adds a warning if a take-over may bring more mail that fits the filter.
    func warningOfTakeOver<Failure>(
        _ filter: QueueFilter, _ change: () async throws(Failure) -> QueueChangeAnswer
    ) async throws(Failure) -> QueueChangeAnswer {
        let isTakingOver = copies.isTakingOver
        var answer = try await change()
        if isTakingOver, filter.id == nil || answer.matched == 0 {
            answer.unanswered = [
                cluster.sharing.ownMember.name: "it is still taking over the mail of another member"
            ]
        }
        return answer
    }

    func answerQueueCalls() {
        cluster.sharing.answerCaller(Self.call, to: Change.self) {
            [weak self] change, member -> QueueChangeAnswer in
            guard let self, !change.request.filter.isEmpty else {
                throw CallFailure("no message is selected")
            }
            let (caller, request) = (Caller(login: change.by, tenant: nil), change.request)
            let other = member.id == cluster.sharing.ownMember.id ? nil : member.name
            return try await warningOfTakeOver(request.filter) {
                guard change.action == .bounce, !request.dryRun, let other else {
                    return try await self.change(change.action, request, by: caller, member: other)
                }
                return try await self.bounce(
                    request.filter, DropAuthor(by: caller.recordName, reason: request.reason, member: other))
            }
        }
    }

    private func bounce(_ filter: QueueFilter, _ author: DropAuthor) async throws -> QueueChangeAnswer {
        let begun = WallClock.now()
        var (matched, bounced) = (0, [QueueID]())
        let behind = try await involvingHolders(of: filter.wholeIDs) { () throws(AdminProblem) in
            var cursor: String?
            repeat {
                let page = try await queuePage(filter, limit: Self.bouncedAtOnce, cursor: cursor)
                // The reports of these bounces may match too.
                let ids = page.entries.filter { $0.acceptedAt.timestamp < begun }.compactMap {
                    QueueID($0.id)
                }
                matched += ids.count
                bounced += try await bounce(ids, author)
                cursor = ids.isEmpty ? nil : page.next
            } while cursor != nil
            return bounced
        }
        var answer = QueueChangeAnswer(
            action: .bounce, dryRun: false, matched: matched, changed: bounced.count, ids: [])
        answer.holdersBehind = behind
        return answer
    }

    /// A bounce that another member asks for keeps each message as dropped mail. Returns those that it has bounced.
    func bounce(_ ids: [QueueID], _ author: DropAuthor) async throws(AdminProblem) -> [QueueID] {
        var bounced: [QueueID] = []
        do {
            for id in ids where try await dropped.bounce(id, author) { bounced.append(id) }
        } catch { throw AdminProblem(.unavailable, "\(error)", advice: "see `chappe status`") }
        return bounced
    }
}
