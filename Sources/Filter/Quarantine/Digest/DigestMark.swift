import AdminProtocol
import MailValues
import MessageAnalysis
import QueueEngine

/// Records that a digest has listed a message for one recipient.
struct DigestMark: Codable, Sendable {
    /// How long a digest can be answered.
    static let lifetime = Duration.seconds(14 * 86_400)

    var token: String
    /// The message's number in that digest.
    var number: UInt32
    var sentAt: Moment

    func isRequested(by reply: DigestReply, now: Timestamp) -> Bool {
        token == reply.token && reply.numbers.contains(number) && now - sentAt.timestamp < Self.lifetime
    }
}

/// A mark on its way to the member that stores the message.
struct DigestLine: Codable, Sendable {
    var id: String
    var recipient: String
    var mark: DigestMark
}

extension Recipient.Progress {
    /// A quarantined message has no attempts, so their fields store the mark. It is then durable, moves in a handover
    /// and is deleted with the message, and a reply does not depend on the member that sent the digest.
    var digestMark: DigestMark? {
        get {
            guard let lastHost, let lastAttempt else { return nil }
            return DigestMark(token: lastHost, number: attempts, sentAt: Moment(lastAttempt))
        }
        set {
            (lastHost, attempts, lastAttempt) = (
                newValue?.token, newValue?.number ?? 0, newValue?.sentAt.timestamp
            )
        }
    }
}
