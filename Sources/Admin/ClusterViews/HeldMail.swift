import AdminProtocol
import MailValues
import QueueEngine

/// `GET /v1/overview/held`: the messages that the filter or a milter holds until an operator has reviewed them.
struct HeldMail: Codable, Sendable {
    /// Of each member.
    static let rowsMost = 50

    var schema = AdminAPI.schema
    /// Includes the messages that have no row.
    var total = 0
    /// Newest first. `reply` is the owner and the reason of the hold.
    var messages: [FoundMessages.Row] = []
    var unanswered: [String: String] = [:]

    /// The history only adds the subject and the score, because a hold can last longer than the history is kept.
    init(_ list: ClusterViews.Held, store: any QueueStore) {
        let held = list(Self.rowsMost)
        total = held.count
        messages = held.ids.compactMap { id in
            guard let envelope = try? store.envelope(id), let hold = envelope.hold else { return nil }
            let reception = (try? store.ledger(id))?.first.flatMap { LedgerSearch.record($0.line) }
            var row = FoundMessages.Row(key: id.description, at: Moment(envelope.acceptedAt), state: "held")
            (row.id, row.sender) = (id.description, envelope.reversePath.description)
            row.recipients = envelope.recipients.prefix(5).map(\.mailbox.description)
            (row.client, row.subject, row.score) = (
                reception?.shortText("client"), reception?.shortText("subject"), reception?.shortText("score")
            )
            row.reply = String("\(hold.by): \(hold.reason)".unicodeScalars.prefix(320))
            return row
        }
    }

    init(merging members: [(member: String, answer: HeldMail)]) {
        for (name, part) in members {
            total += min(max(part.total, 0), 1 << 40)
            for var row in part.messages.prefix(Self.rowsMost) {
                row.node = name
                messages.append(row)
            }
        }
        messages.sort { $0.key > $1.key }
    }
}
