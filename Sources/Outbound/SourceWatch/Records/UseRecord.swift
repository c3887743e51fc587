import BlockLists
import Cryptography
import MailValues
import ReplicatedFacts
import SourceAddresses

/// What one member reports about one source address, in `SharedTable.sourceUse`.
enum UseRecord: Sendable, Equatable {
    /// Results by day, and whether the member can use the address.
    case sent(SentMail)
    case refusal(Refusal)
    /// The operator asked for a lookup.
    case checkRequest(at: Timestamp)

    struct SentMail: Sendable, Equatable {
        static let daysKept = 7
        static let countHighest = Int(UInt32.max)

        /// Days since 1970, in UTC.
        var newestDay = 0
        /// Newest first.
        var days: [SourceReport.Counts] = []
        /// The member's host does not have the address.
        var isMissing = false

        static func day(of moment: Timestamp) -> Int { Int(moment.milliseconds / 86_400_000) }

        mutating func add(_ counts: SourceReport.Counts, now: Timestamp) {
            let gap = days.isEmpty ? 1 : min(max(Self.day(of: now) - newestDay, 0), Self.daysKept)
            days = Array((Array(repeating: SourceReport.Counts(), count: gap) + days).prefix(Self.daysKept))
            newestDay = Self.day(of: now)
            days[0].add(counts)
        }
    }

    struct Refusal: Sendable, Equatable {
        static let replyOctetsLongest = 100

        var provider: String
        var reply: String
        var since: Timestamp
        var until: Timestamp
    }

    /// The kind, the length of the address, the address, and for a refusal a digest of the provider.
    func key(for address: IPAddress) -> [UInt8] {
        let subject = [UInt8(address.octets.count)] + address.octets
        switch self {
        case .sent: return [1] + subject
        case .refusal(let refusal):
            return [2] + subject + SHA256.digest(of: Array(refusal.provider.utf8)).prefix(8)
        case .checkRequest: return [3] + subject
        }
    }

    static func read(key: [UInt8], _ octets: [UInt8]) -> (address: IPAddress, record: UseRecord)? {
        guard key.count >= 2, let address = IPAddress(octets: key[2...].prefix(Int(key[1]))),
            let fields = NumberedFields(octets)
        else { return nil }
        switch key[0] {
        case 1:
            func count(_ field: Int) -> Int { min(fields.number(UInt8(field)), SentMail.countHighest) }
            let days = (1...SentMail.daysKept).map {
                SourceReport.Counts(
                    delivered: count(3 * $0), deferred: count(3 * $0 + 1), bounced: count(3 * $0 + 2))
            }
            let sent = SentMail(
                newestDay: min(fields.number(1), 1 << 20), days: days, isMissing: fields.number(2) != 0)
            return (address, .sent(sent))
        case 2:
            let refusal = Refusal(
                provider: SourceTable.Target.name(fields.text(1)), reply: fields.text(2),
                since: fields.time(3),
                until: fields.time(4))
            return (address, .refusal(refusal))
        case 3: return (address, .checkRequest(at: fields.time(1)))
        default: return nil
        }
    }

    var octets: [UInt8] {
        var writer = FieldWriter()
        switch self {
        case .sent(let sent):
            writer.number(1, UInt64(clamping: sent.newestDay))
            writer.number(2, sent.isMissing ? 1 : 0)
            let numbers = sent.days.flatMap { [$0.delivered, $0.deferred, $0.bounced] }
            for (field, number) in zip(UInt8(3)..., numbers) {
                writer.number(field, UInt64(min(number, SentMail.countHighest)))
            }
        case .refusal(let refusal):
            writer.bytes(1, refusal.provider.utf8.prefix(SourceTable.Target.providerOctetsLongest))
            writer.bytes(2, refusal.reply.utf8.prefix(Refusal.replyOctetsLongest))
            writer.number(3, UInt64(clamping: refusal.since.milliseconds))
            writer.number(4, UInt64(clamping: refusal.until.milliseconds))
        case .checkRequest(let at): writer.number(1, UInt64(clamping: at.milliseconds))
        }
        return writer.octets
    }
}
