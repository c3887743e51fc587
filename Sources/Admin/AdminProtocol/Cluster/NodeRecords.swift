import MailValues

/// What one node has recorded about a queue id or a Message-ID. Members send it to each other for `explain`.
package struct NodeRecords: Codable, Sendable {
    /// For a Message-ID: the queue ids of its messages.
    package var ids: [String] = []
    /// For a queue id: the lines of its ledger, and its place in the queue.
    package var lines: [String] = []
    package var entry: QueueEntry?

    package init(about subject: String, in backend: any AdminBackend) async throws(AdminProblem) {
        guard let id = QueueID(subject) else {
            ids = try await backend.receptions(of: subject).map(\.description)
            return
        }
        // In this order, a delivery that ends meanwhile leaves either the entry or its event.
        entry = try await backend.queueEntry(id)
        lines = try await backend.ledger(id).map { String(decoding: $0, as: UTF8.self) }
    }
}

/// The records of the other members, by their names.
package struct MemberRecords: Sendable {
    package var ownName: String
    package var answers: [String: NodeRecords] = [:]
    /// Why a member did not answer.
    package var unanswered: [String: String] = [:]

    package init(ownName: String) { self.ownName = ownName }
}
