import ClusterInterface
import ClusterSharing
import FilterValues
import MailValues
import MessageAnalysis
import MessageFormat
import Synchronization

/// Hashes of the Message-IDs that our own clients have sent.
final class OwnThreads: Sendable {
    static let capacity = 200_000
    /// For each node and hour. A site that sends more has gaps in its memory.
    static let additionsMost = 2000
    /// Most replies come within this time.
    static let memoryShortest = Duration.seconds(30 * 86_400)
    /// Servers give up after about five days (RFC 5321 §4.5.4.1).
    static let bounceMemoryShortest = Duration.seconds(7 * 86_400)
    static let referencesMost = 20
    private static let bounceOctetsRead = 128 << 10
    private static let gap = "gap"

    enum Answer {
        case ours
        /// The message claims to be a reply, and we would know the original if the recipient had sent it.
        case neverOurs
        case unknown
    }

    let table: ReplicatedTable
    private let additions = Mutex(Allowance(each: OwnThreads.additionsMost, per: .seconds(3600)))

    /// Nil without a node.
    init?(_ environment: FilterEnvironment) {
        guard let table = environment.table("threads", capacity: Self.capacity) else { return nil }
        self.table = table
    }

    /// - Parameter hostname: is in the Message-ID that the node adds to a message without one.
    func add(_ message: ExaminedMessage, hostname: String, now: Timestamp) {
        // Anybody can get a bounce or an out-of-office reply, and then answer it.
        let isAutomaticReply = message.isAutomatic && message.view.field("in-reply-to") != nil
        guard message.context.reversePath != .null, !isAutomaticReply else { return }
        guard additions.withLock({ $0.take(for: "", now: now) }) else {
            if !table.has(Self.gap, within: .seconds(3600), now: now) {
                table.set([], for: TableRecord.key(for: Self.gap))
            }
            return
        }
        let own = message.view.field("message-id").flatMap { messageIDText($0.raw) }
        guard let id = own ?? message.context.id.map({ "\($0)@\(hostname)" }) else { return }
        table.set([], for: TableRecord.key(for: "id " + id))
        // It is written once. A full table drops it with the messages of its time, so its age is that of the memory.
        guard let author = message.view.from.first.map({ Self.key(ofAuthor: $0.address) }) else { return }
        if table[author] == nil { table.set([], for: author) }
    }

    func answer(for message: ExaminedMessage, now: Timestamp) -> Answer {
        let references = ["in-reply-to", "references"].flatMap { name in
            (message.view.field(name)?.raw.suffix(4096) ?? []).split(separator: 0x3E).suffix(
                Self.referencesMost
            )
            .compactMap { messageIDText($0) }
        }
        let subject = (message.view.subject ?? "").prefix(3).lowercased()
        guard !references.isEmpty || subject == "re:" || subject == "aw:" else { return .unknown }
        if references.contains(where: { table[TableRecord.key(for: "id " + $0)] != nil }) { return .ours }
        // Somebody who adds us to a conversation of others writes to them too.
        guard message.view.field("cc") == nil, isComplete(for: message.context, Self.memoryShortest, now: now)
        else { return .unknown }
        return message.view.to.count <= 1 ? .neverOurs : .unknown
    }

    /// The Message-ID that a bounce returns, if its recipient has not sent that message.
    func foreignMessage(returnedBy bounce: ExaminedMessage, now: Timestamp) -> String? {
        // Mail from an alias may leave another way than the mail of its target.
        guard !bounce.context.hasAliases,
            isComplete(for: bounce.context, Self.bounceMemoryShortest, now: now)
        else { return nil }
        var start: [UInt8] = []
        for number in 0..<bounce.octets.pieceCount where start.count < Self.bounceOctetsRead {
            start += bounce.octets.piece(number) ?? []
        }
        guard let id = ReceivedReport([start])?.originalMessageID.flatMap({ messageIDText($0.utf8) }) else {
            return nil
        }
        return table[TableRecord.key(for: "id " + id)] == nil ? id : nil
    }

    /// Whether the table has all that the only recipient has sent within this time.
    private func isComplete(for context: MailContext, _ time: Duration, now: Timestamp) -> Bool {
        guard context.recipients.count == 1,
            let first = table[Self.key(ofAuthor: context.recipients[0].addressText)]
        else { return false }
        return now - first.writtenAt >= time && !table.has(Self.gap, within: time, now: now)
    }

    private static func key(ofAuthor address: String) -> UInt64 { TableRecord.key(for: "author " + address) }
}
