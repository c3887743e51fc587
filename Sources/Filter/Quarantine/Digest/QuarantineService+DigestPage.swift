import AdminProtocol
import MessageAnalysis
import Synchronization

/// The body of `POST /v1/digest`. The token from the digest's link is the recipient's only proof.
struct DigestRequest: Codable {
    var token: String
    /// The id of a message to release.
    var release: String?
}

/// The messages of one digest that are still in quarantine.
struct DigestPage: Codable, Sendable {
    struct Row: Codable {
        var id: String
        var receivedAt: Moment
        var expires: Moment
        var author: String
        var subject: String
        var reason: String
    }

    var schema = AdminAPI.schema
    var messages: [Row]
    var isReleased: Bool
    /// The released message has another hold, which only an administrator can remove.
    var isHeld: Bool
    var isComplete: Bool
}

extension QuarantineService {
    func digestPage(_ request: DigestRequest) async throws(AdminProblem) -> DigestPage {
        guard request.token.utf8.count == DigestReply.tokenLength else {
            throw AdminProblem(.badRequest, "the link is incomplete")
        }
        let count = state.withLock {
            $0.repliesInProgress += 1
            return $0.repliesInProgress
        }
        defer { state.withLock { $0.repliesInProgress -= 1 } }
        guard count <= 2 * Self.repliesInProgressMost else {
            throw AdminProblem(.unavailable, "the node is busy", advice: "try again")
        }
        let reply = DigestReply(allOf: request.token)
        var (isReleased, isHeld) = (false, false)
        if let id = request.release {
            let change = QuarantineChange(ids: [id], reason: "link in a digest")
            let answer = await perform(
                LocalQuarantine.Order(action: .release, change: change, by: "recipient", reply: reply))
            isReleased = answer.results.contains { $0.problem == nil }
            isHeld = answer.results.contains { $0.heldBy != nil }
        }
        var found = QuarantinePage()
        repeat {
            found.append(await page(QuarantineFilter(reply: reply), cursor: found.next))
        } while found.next != nil && found.entries.count < reply.numbers.count && !Task.isCancelled
        let rows = found.entries.map {
            DigestPage.Row(
                id: $0.id, receivedAt: $0.receivedAt, expires: $0.expires,
                author: $0.author.isEmpty ? $0.sender : $0.author, subject: $0.subject, reason: $0.reason)
        }
        return DigestPage(
            messages: rows, isReleased: isReleased, isHeld: isHeld, isComplete: found.unanswered.isEmpty)
    }
}
