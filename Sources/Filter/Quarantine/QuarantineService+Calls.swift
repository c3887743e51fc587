import AdminProtocol
import ClusterInterface
import ClusterSharing
import Delivery
import FilterValues
import FoundationEssentials
import HostSystem
import MailValues
import Synchronization

/// The calls between members. Each member stores only the messages that it accepted or got in a handover.
extension QuarantineService {
    /// Sent as JSON, so the names are a wire format.
    enum Call: Codable, Sendable {
        case list(filter: QuarantineFilter, cursor: String?, limit: Int)
        case change(order: LocalQuarantine.Order)
        case mark(lines: [DigestLine])
        case read(id: String, piece: UInt32, offset: UInt32, by: String)

        static let name = "quarantine"
        static let readOctets = CallLimits.octetsLongest / 2

        var timeout: Duration { if case .change = self { .seconds(45) } else { .seconds(10) } }
    }

    func page(
        _ filter: QuarantineFilter, cursor: String? = nil, limit: Int = QuarantinePage.entriesMost
    ) async -> QuarantinePage {
        var page = QuarantinePage()
        page.unanswered = await callAll(.list(filter: filter, cursor: cursor, limit: limit)) {
            (part: QuarantinePage, member) in
            // Version 0.2.0 ignores the tenant and the owner.
            for var entry in part.entries
            where filter.tenant ?? entry.tenant == entry.tenant
                && filter.owner.map({ owner in
                    !entry.isAdministratorOnly && entry.recipients.allSatisfy { $0.lowercased() == owner }
                }) ?? true
            {
                entry.node = member
                page.entries.append(entry)
            }
            // A cursor that does not advance would make a listing endless.
            if let next = part.next, cursor.map({ next < $0 }) ?? true {
                page.next = max(page.next ?? "", next)
            }
        }
        // Below the highest cursor, one member has not looked yet.
        page.entries = page.entries.filter { $0.id >= page.next ?? "" }.sorted { $0.id > $1.id }
        page.limit(to: limit)
        return page
    }

    func perform(_ order: LocalQuarantine.Order) async -> QuarantineChangeAnswer {
        var answer = QuarantineChangeAnswer()
        answer.unanswered = await callAll(.change(order: order)) {
            (items: [QuarantineChangeAnswer.Item], _) in
            answer.results += items
        }
        // After a take-over, the former owner refuses what the new one has done.
        let changed = Set(answer.results.filter { $0.problem == nil }.map(\.id))
        answer.results.removeAll { $0.problem != nil && changed.contains($0.id) }
        return answer
    }

    /// Calls all members at once, and returns those that failed.
    func callAll<Answer: Decodable & Sendable>(
        _ request: Call, _ take: (Answer, _ member: String) -> Void
    ) async -> [MemberFailure] {
        let down = cluster.otherMembers.filter { !$0.isAlive }.map(\.name)
        let all = await cluster.askAll(Call.name, request, for: Answer.self, timeout: request.timeout)
        for (member, answer) in all.answers { take(answer, member) }
        return all.unanswered.sorted { $0.key < $1.key }.map {
            MemberFailure(node: $0.key, reason: down.contains($0.key) ? "it is down" : $0.value)
        }
    }

    func call(_ member: MemberIdentity, _ request: Call) async throws -> [UInt8] {
        guard member.isAlive || member.id == cluster.ownMember.id else { throw CallFailure("it is down") }
        return try await cluster.call(Call.name, on: member.id, Self.json(request), timeout: request.timeout)
    }

    func answerCalls() {
        cluster.answer(Call.name) { [weak self] octets, caller async throws(CallFailure) in
            guard let self, local.dispatcher.isRebuilt else {
                throw CallFailure("it is still reading its queue")
            }
            guard let request = try? JSONDecoder().decode(Call.self, from: Data(octets)) else {
                throw CallFailure("it cannot read the request; check that all members have the same version")
            }
            do {
                return try await withTaskExecutorPreference(DiskExecutor.shared) {
                    try await self.answer(request, from: caller)
                }
            } catch { throw CallFailure("\(error)") }
        }
    }

    private func answer(_ request: Call, from caller: MemberIdentity) async throws -> [UInt8] {
        switch request {
        case .list(let filter, let cursor, let limit):
            return try Self.json(local.page(filter, below: cursor.flatMap { QueueID($0) }, limit: limit))
        case .change(var order):
            if order.action == .release, let obstacle { throw CallFailure(obstacle) }
            order.via = caller.name
            return try await Self.json(
                local.perform(
                    order, isFromOtherMember: caller.id != cluster.ownMember.id,
                    ownership: local.ownership.withLock { $0 }))
        case .mark(let lines):
            try await local.mark(lines)
            return try Self.json(true)
        case .read(let id, let number, let offset, let by):
            guard let id = QueueID(id) else { throw CallFailure("the id is malformed") }
            let reader = number == 0 && offset == 0 ? "\(by) on \(caller.name)" : nil
            let piece = try local.piece(of: id, number: number, recordingReader: reader)
            return Array(piece.dropFirst(Int(offset)).prefix(Call.readOctets))
        }
    }

    private static func json(_ value: some Encodable) throws -> [UInt8] {
        Array(try JSONEncoder().encode(value))
    }
}
