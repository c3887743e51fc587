import AdminProtocol
import CustomerObjects
import MailValues
import MessageAnalysis
import NodeConfiguration
import RoutingPolicy
import SenderPolicy
import Synchronization

/// The body of `POST /digest`. The token from the digest's link is the recipient's only proof.
struct DigestRequest: Codable {
    var token: String
    /// The id of a message to release, or to show.
    var release: String?
    var preview: String?
    /// `allow SENDER` or `block SENDER`.
    var add: String?
    var remove: String?
}

/// A recipient's messages in quarantine, and the recipient's own entries.
struct DigestPage: Codable, Sendable {
    struct Row: Codable {
        var id: String
        var receivedAt: Moment
        var expires: Moment
        var author: String
        var subject: String
        var reason: String
        /// The reason as the digest has it, if that differs.
        var translatedReason: String?
    }

    var schema = AdminAPI.schema
    var messages: [Row] = []
    var isReleased = false
    /// The released message has another hold, which only an administrator can remove.
    var isHeld = false
    var isComplete = true
    /// Nil for a link of version 0.2.0, which covers only the messages of its digest.
    var recipient: String?
    var entries: [String]?
    /// That of the digest.
    var language: String?
    var preview: MessagePreview?
}

extension QuarantineService {
    static let rowsOnPageMost = 500
    static let entriesPerRecipientMost = 200
    private static let previewOctets = 1 << 20

    func digestPage(_ request: DigestRequest) async throws(AdminProblem) -> DigestPage {
        let scope = try scope(of: request.token)
        let count = state.withLock {
            $0.repliesInProgress += 1
            return $0.repliesInProgress
        }
        defer { state.withLock { $0.repliesInProgress -= 1 } }
        guard count <= (scope.owner == nil ? 2 : 16) * Self.repliesInProgressMost else {
            throw AdminProblem(.unavailable, "the node is busy", advice: "try again")
        }
        var answer = DigestPage(recipient: scope.owner)
        if let id = request.preview {
            let entry = try await entry(id, scope)
            answer.preview = MessagePreview(
                try await content(of: entry.id, by: "recipient", octetsMost: Self.previewOctets))
            // It can name the other recipients.
            answer.preview?.header = ""
            return answer
        }
        if let id = request.release, let entry = try? await entry(id, scope) {
            let change = QuarantineChange(ids: [entry.id], reason: "link in a digest")
            let results = await perform(
                LocalQuarantine.Order(
                    action: .release, change: change, by: "recipient", reply: scope.reply, owner: scope.owner)
            ).results
            (answer.isReleased, answer.isHeld) = (
                results.contains { $0.problem == nil }, results.contains { $0.heldBy != nil }
            )
        }
        if let owner = scope.owner {
            answer.entries = try await entries(of: owner, tenant: scope.tenant, after: request)
        }
        var found = QuarantinePage()
        repeat {
            found.append(await page(scope, cursor: found.next))
        } while found.next != nil && found.entries.count < Self.rowsOnPageMost && !Task.isCancelled
        let language = language(of: scope, found.entries.first)
        let template = try? DigestTemplate(language, folder: local.settings.digest.templates)
        answer.language = language.rawValue
        answer.messages = found.entries.map {
            DigestPage.Row(
                id: $0.id, receivedAt: $0.receivedAt, expires: $0.expires,
                author: $0.author.isEmpty ? $0.sender : $0.author, subject: $0.subject, reason: $0.reason,
                translatedReason: template?.translation(of: $0.reason))
        }
        answer.isComplete = found.unanswered.isEmpty
        return answer
    }

    private func language(of scope: QuarantineFilter, _ entry: QuarantineEntry?) -> DigestLanguage {
        let settings = local.settings.digest
        guard let address = scope.owner ?? entry?.forwards?.first ?? entry?.recipients.first else {
            return settings.language
        }
        if let entry {
            return DigestAudience(settings, customers).language(of: address, entry) ?? settings.language
        }
        return customers.domain(Self.domain(of: address))?.language.flatMap(DigestLanguage.init)
            ?? settings.language
    }

    /// The token is that of the digest, and then a dot and the signed address.
    private func scope(of token: String) throws(AdminProblem) -> QuarantineFilter {
        if token.utf8.count == DigestReply.tokenLength {
            return QuarantineFilter(reply: DigestReply(allOf: token))
        }
        let expired = AdminProblem(.badRequest, "the link is incomplete, or older than 14 days")
        guard let (address, signedAt) = links.recipient(of: token.dropFirst(DigestReply.tokenLength + 1))
        else { throw expired }
        guard let domain = customers.record(of: Self.domain(of: address))
        else {
            return QuarantineFilter(owner: address)
        }
        // The domain may have gone to another tenant since the digest.
        guard domain.stamp.createdAt <= signedAt + .seconds(1) else { throw expired }
        return QuarantineFilter(after: Moment(domain.stamp.createdAt), tenant: domain.tenant, owner: address)
    }

    private static func domain(of address: String) -> Domain {
        let domain = Domain(address.split(separator: "@").last ?? "")
        return domain.aLabel ?? domain
    }

    /// Makes the requested change first. Nil if the recipient can have no entries.
    private func entries(
        of owner: String, tenant: String?, after request: DigestRequest
    ) async throws(AdminProblem) -> [String]? {
        guard let scope = AddressScope(owner) else { return nil }
        let suffix = " to \(scope)"
        var own: [String] {
            customers.records(of: .entry, tenant: tenant).map(\.name).filter { $0.hasSuffix(suffix) }
                .map { String($0.dropLast(suffix.count)) }.sorted()
        }
        guard let text = request.add ?? request.remove else { return own }
        // An entry with a network needs no SPF or DKIM, so only an administrator may add one.
        guard let entry = SenderEntry(text), entry.recipient == nil,
            entry.network == nil || request.add == nil
        else {
            throw AdminProblem(.badRequest, "write an address or a domain, such as anna@example.org")
        }
        guard request.add == nil || own.count < Self.entriesPerRecipientMost else {
            throw AdminProblem(
                .refused, "you have \(Self.entriesPerRecipientMost) entries, which is the limit")
        }
        var change = ObjectChange(.entry, ObjectBody(["name": .text("\(entry)\(suffix)")]))
        change.isRemoval = request.add == nil
        guard
            let problem = await changeEntry(
                change, ChangeAuthor(name: owner, role: .helpDesk, tenant: tenant))
        else { return own }
        throw AdminProblem(
            problem.code, "the list cannot be changed now",
            advice: "try again later, or ask your administrator")
    }
}
