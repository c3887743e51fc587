package import AdminProtocol
package import FilterValues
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
        let own = ownMember
        let others = members.filter { $0.id != own.id }
        guard !others.isEmpty else { return nil }
        let timeout = QueueID(subject) == nil ? RecordsCall.searchTimeout : RecordsCall.lookupTimeout
        return await withTaskGroup(of: (String, NodeRecords?, String?).self) { group in
            for member in others where !names.contains(member.name) {
                group.addTask {
                    do throws(CallFailure) {
                        let answer = try await self.call(
                            RecordsCall.name, on: member.id, Array(subject.utf8), timeout: timeout)
                        let records = try? JSONDecoder().decode(NodeRecords.self, from: Data(answer))
                        return (member.name, records, records == nil ? "its answer cannot be read" : nil)
                    } catch { return (member.name, nil, error.description) }
                }
            }
            var all = MemberRecords(ownName: own.name)
            for await (name, records, failure) in group {
                all.answers[name] = records
                all.unanswered[name] = failure
            }
            return all
        }
    }
}
