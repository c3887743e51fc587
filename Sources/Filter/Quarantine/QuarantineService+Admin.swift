package import AdminProtocol
import FilterValues
import MailValues

extension QuarantineService {
    /// More than any stored piece has. It bounds what another member can make this node buffer.
    private static let pieceOctetsLongest = 64 << 20

    package var operations: [AdminOperation] {
        [
            AdminOperation(.get, "quarantine") { .json(try await self.list($0)) },
            AdminOperation(.post, "quarantine/release") { .json(try await self.change(.release, $0)) },
            AdminOperation(.post, "quarantine/delete") { .json(try await self.change(.delete, $0)) },
            AdminOperation(.get, "quarantine/:id") { .json(try await self.entry($0.parameter("id") ?? "")) },
            AdminOperation(.post, "digest") {
                .json(try await self.digestPage(try await $0.body(DigestRequest.self)))
            },
            AdminOperation(.get, "quarantine/:id/preview") {
                try $0.requireRightToRead()
                return .json(
                    MessagePreview(
                        try await self.content(of: $0.parameter("id") ?? "", by: $0.caller.recordName)))
            },
            AdminOperation(.get, "quarantine/:id/raw") {
                try $0.requireRightToRead()
                return .message(try await self.raw($0.parameter("id") ?? "", by: $0.caller.recordName))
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
        let filter = QuarantineFilter(
            id: given.id, sender: given.sender, recipient: given.recipient,
            finding: request.parameter("finding"), signature: request.parameter("signature"),
            subject: request.parameter("subject"),
            before: moment(given.olderThan), after: moment(given.youngerThan))
        return await page(
            filter, cursor: request.parameter("cursor"), limit: min(limit, QuarantinePage.entriesMost))
    }

    private func change(
        _ action: QuarantineAction, _ request: any AdminRequest
    ) async throws -> QuarantineChangeAnswer {
        var change = try await request.body(QuarantineChange.self)
        change.reason = try request.checkedReason(change.reason)
        guard change.ids.count <= action.idsMost, change.ids.allSatisfy({ QueueID($0) != nil }) else {
            throw AdminProblem(.badRequest, "`ids` must list at most \(action.idsMost) full ids")
        }
        return await perform(
            LocalQuarantine.Order(action: action, change: change, by: request.caller.recordName))
    }

    private func entry(_ id: String) async throws(AdminProblem) -> QuarantineEntry {
        let found = await page(QuarantineFilter(id: id.uppercased()), limit: 2)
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
        of id: String, by reader: String, octetsMost: Int = 16 << 20
    ) async throws(AdminProblem) -> [UInt8] {
        let message = try await raw(id, by: reader)
        var (octets, number) = ([UInt8](), 0)
        while octets.count < octetsMost, let piece = try await message.piece(number) {
            octets += piece
            number += 1
        }
        return octets
    }

    func raw(_ id: String, by reader: String) async throws(AdminProblem) -> RawMessage {
        let entry = try await entry(id)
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
