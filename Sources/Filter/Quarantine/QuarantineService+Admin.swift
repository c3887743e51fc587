package import AdminProtocol
import ClusterInterface
import CustomerObjects
import FilterValues
import MailValues

extension QuarantineService {
    /// More than any stored piece has. It bounds what another member can make this node buffer.
    private static let pieceOctetsLongest = 64 << 20

    package var operations: [AdminOperation] {
        var digest = AdminRoute<DigestRequest, DigestPage>("digest", "List or release the mail of a digest.")
            .answerBody { body, _ in try await self.digestPage(body) }
        digest.guest = Caller(login: "recipient")
        return [
            digest,
            Routes.quarantine.answer { try await self.list($0) },
            Routes.quarantineChange(.release).answerBody { try await self.change(.release, $0, by: $1) },
            Routes.quarantineChange(.delete).answerBody { try await self.change(.delete, $0, by: $1) },
            Routes.quarantineEntry.answer {
                try await self.entry($0.required("id"), self.scope(of: $0.caller.tenant))
            },
            Get<MessagePreview>(
                "quarantine/:id/preview", role: .helpDesk, isForTenants: true, "Show a message as text."
            ).answer {
                try $0.requireRightToRead()
                return MessagePreview(
                    try await self.content(
                        of: $0.required("id"), by: $0.caller.recordName, tenant: $0.caller.tenant))
            },
            Routes.quarantineRaw.answerRaw {
                try $0.requireRightToRead()
                return .message(try await self.raw($0.required("id"), by: $0.caller.recordName))
            },
        ]
    }

    private func list(_ request: any AdminRequest) async throws -> QuarantinePage {
        let names = ["id", "sender", "recipient", "olderThan", "youngerThan"]
        let given = try QueueFilter(
            pairs: names.compactMap { name in request.parameter(name).map { (name, $0) } })
        guard let limit = Int(request.parameter("limit") ?? "\(AdminAPI.pageLimitDefault)"), limit > 0 else {
            throw AdminProblem(.badRequest, "the limit must be a number above 0")
        }
        func moment(_ age: Span?) -> Moment? {
            age.map { Moment(local.clock() - Duration.seconds($0.seconds)) }
        }
        var filter = QuarantineFilter(
            id: given.id, sender: given.sender, recipient: given.recipient,
            finding: request.parameter("finding"), signature: request.parameter("signature"),
            subject: request.parameter("subject"),
            before: moment(given.olderThan), after: moment(given.youngerThan))
        filter.tenant = try request.caller.tenant(naming: request.parameter("tenant"))
        let scope = scope(of: request.caller.tenant)
        filter.tenantSince = scope.tenantSince
        filter.after = [filter.after, scope.after].compactMap { $0 }.max {
            $0.timestamp < $1.timestamp
        }
        return await page(
            filter, cursor: request.parameter("cursor"), limit: min(limit, QuarantinePage.entriesMost))
    }

    private func change(
        _ action: QuarantineAction, _ body: QuarantineChange, by caller: Caller
    ) async throws -> QuarantineChangeAnswer {
        var change = body
        change.reason = try Reason.checked(change.reason)
        guard change.ids.count <= action.idsMost, change.ids.allSatisfy({ QueueID($0) != nil }) else {
            throw AdminProblem(.badRequest, "`ids` must list at most \(action.idsMost) full ids")
        }
        guard caller.tenant == nil || change.allowDangerous != true else {
            throw AdminProblem(.forbidden, "only the provider can release dangerous mail")
        }
        let scope = scope(of: caller.tenant)
        if let since = scope.after {
            change.ids.removeAll { QueueID($0).map { $0.time < since.timestamp } ?? true }
        }
        return await perform(
            LocalQuarantine.Order(
                action: action, change: change, by: caller.recordName, tenant: scope.tenant,
                tenantSince: scope.tenantSince))
    }

    /// Everything that this tenant, or the provider, may see.
    ///
    /// Release 0.3.0 ignores `tenantSince`, but no domain moves while a member runs it.
    private func scope(of tenant: Caller.Tenant?) -> QuarantineFilter {
        guard let tenant, customers.hasMovedDomains(to: tenant.name) else {
            return QuarantineFilter(after: tenant?.since, tenant: tenant?.name)
        }
        return QuarantineFilter(tenant: tenant.name, tenantSince: tenant.since)
    }

    func entry(_ id: String, _ scope: QuarantineFilter) async throws(AdminProblem) -> QuarantineEntry {
        var filter = scope
        filter.id = id.uppercased()
        let found = await page(filter, limit: 2)
        guard Set(found.entries.map(\.id)).count < 2 else {
            throw AdminProblem(.refused, "several ids begin with \(id)", advice: "give more of the id")
        }
        if let entry = found.entries.first { return entry }
        let silent = found.unanswered.map { "; \($0.node) did not answer (\($0.reason))" }.joined()
        throw AdminProblem(
            silent.isEmpty ? .notFound : .unavailable, "\(id) was not found in the quarantine\(silent)",
            advice: "`chappe explain \(id)` shows what happened to it")
    }

    /// The start of a message on any member. Reading it is recorded.
    package func content(
        of id: String, by reader: String, tenant: Caller.Tenant? = nil, octetsMost: Int = 16 << 20
    ) async throws(AdminProblem) -> [UInt8] {
        let message = try await raw(id, by: reader, tenant: tenant)
        var (octets, number) = ([UInt8](), 0)
        while octets.count < octetsMost, let piece = try await message.piece(number) {
            octets += piece
            number += 1
        }
        return octets
    }

    func raw(
        _ id: String, by reader: String, tenant: Caller.Tenant? = nil
    ) async throws(AdminProblem) -> RawMessage {
        let entry = try await entry(id, scope(of: tenant))
        guard let member = cluster.members.first(where: { $0.name == entry.node }) else {
            throw AdminProblem(.unavailable, "\(entry.node) has left the cluster", advice: "try again")
        }
        return RawMessage(sizeOctets: entry.sizeOctets) { number async throws(AdminProblem) in
            var piece: [UInt8] = []
            do {
                while piece.count < Self.pieceOctetsLongest {
                    let part = try await self.call(
                        member,
                        .read(
                            id: entry.id, piece: UInt32(clamping: number), offset: UInt32(piece.count),
                            by: reader))
                    piece += part
                    if part.count < Call.readOctets { break }
                }
            } catch { throw AdminProblem(.unavailable, "\(member.name): \(error)") }
            return piece.isEmpty ? nil : piece
        }
    }
}

extension Routes {
    package static let quarantine = Get<QuarantinePage>(
        "quarantine?id&sender&recipient&olderThan&youngerThan&finding&signature&subject&limit&cursor&tenant",
        role: .view, isForTenants: true, "List the quarantined mail of all members.")
    package static let quarantineEntry = Get<QuarantineEntry>(
        "quarantine/:id", role: .view, isForTenants: true, "Show a quarantined message.")
    package static let quarantineRaw = Get<RawMessage>("quarantine/:id/raw", "Read a quarantined message.")

    package static func quarantineChange(
        _ action: QuarantineAction
    ) -> AdminRoute<QuarantineChange, QuarantineChangeAnswer> {
        AdminRoute(
            "quarantine/\(action.rawValue)", role: action == .release ? .helpDesk : .administrator,
            isForTenants: true,
            "Apply `\(action.rawValue)` to quarantined messages.")
    }
}
