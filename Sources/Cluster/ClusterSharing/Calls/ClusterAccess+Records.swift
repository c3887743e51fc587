package import AdminProtocol
package import ClusterInterface
import FoundationEssentials
import MailValues

/// The call behind `chappe explain`. The request is a queue id or a Message-ID, the answer `NodeRecords` as JSON.
private enum RecordsCall {
    static let name = "explain"
    static let lookupTimeout: Duration = .seconds(4)
    /// A search for a Message-ID reads the whole ledger.
    static let searchTimeout: Duration = .seconds(30)

    static func answer(_ records: NodeRecords) throws -> [UInt8] {
        let octets = try JSONEncoder().encode(records)
        guard octets.count <= CallLimits.octetsLongest else {
            throw CallFailure("its records are too long to send; run the command on that node")
        }
        return Array(octets)
    }
}

extension ClusterAccess {
    package func offerRecords(of backend: any AdminBackend) {
        answer(RecordsCall.name) { [weak backend] request, _ async throws(CallFailure) in
            guard let backend else { throw .unreachable }
            let subject = String(decoding: request, as: UTF8.self)
            do { return try RecordsCall.answer(await NodeRecords(about: subject, in: backend)) } catch {
                throw CallFailure("\(error)")
            }
        }
    }

    /// Asks the other members at the same time. Nil if there are none.
    package func records(about subject: String, skipping names: Set<String>) async -> MemberRecords? {
        guard !otherMembers.isEmpty else { return nil }
        let timeout = QueueID(subject) == nil ? RecordsCall.searchTimeout : RecordsCall.lookupTimeout
        let found: MemberAnswers<NodeRecords> = await answers(
            of: otherMembers.filter { !names.contains($0.name) }, to: RecordsCall.name, Array(subject.utf8),
            timeout: timeout)
        var all = MemberRecords(ownName: ownMember.name)
        for (name, records) in found.answers { all.answers[name] = records }
        all.unanswered = found.unanswered
        return all
    }
}
