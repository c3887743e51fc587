import BlockLists
import Cryptography
import MailValues
import ReplicatedFacts

/// The newest listing of one subject in one list, as the members share it.
///
/// Every member keeps a copy of the newest record that it has seen. So a listing outlasts the member that found it,
/// and a node knows it from its start.
struct ListingRecord: Sendable, Equatable {
    static let textOctetsLongest = 140
    static let lifetime = Duration.seconds(90 * 86_400)
    /// Records about domains. A full table drops its oldest records, and those about addresses must stay.
    static let domainRecordsMost = 1536

    /// The weight of the entry in tenths of a point; 0 after the listing has ended.
    var points: Int
    var since: Timestamp
    /// Later than that of the record before it, even if the members' clocks differ.
    var changedAt: Timestamp
    /// Listings so far, this one included.
    var count = 1
    /// It ended because the list stopped working.
    var isDropped = false
    var text: String

    var isListed: Bool { points > 0 }

    static func key(_ subject: ListSubject, in list: DNSList) -> [UInt8] {
        [1] + SHA256.digest(of: Array("\(list.name) \(subject)".utf8)).prefix(16)
    }

    func ended(at now: Timestamp, isDropped: Bool) -> ListingRecord {
        var record = self
        (record.points, record.isDropped) = (0, isDropped)
        record.changedAt = max(now, changedAt + .milliseconds(1))
        return record
    }
}

extension ListingRecord {
    init(points: Int, text: String, at now: Timestamp, after earlier: ListingRecord?) {
        self.init(
            points: points, since: now,
            changedAt: earlier.map { max(now, $0.changedAt + .milliseconds(1)) } ?? now,
            count: (earlier?.count ?? 0) + 1, text: text.printable(limit: Self.textOctetsLongest))
    }

    init?(_ octets: [UInt8]) {
        guard let fields = NumberedFields(octets) else { return nil }
        self.init(
            points: min(fields.number(1), 10_000), since: fields.time(2), changedAt: fields.time(3),
            count: min(fields.number(4), 1 << 20), isDropped: fields.number(5) != 0,
            text: fields.text(6).printable(limit: Self.textOctetsLongest))
    }

    var octets: [UInt8] {
        var writer = FieldWriter()
        writer.number(1, UInt64(points))
        writer.number(2, UInt64(clamping: since.milliseconds))
        writer.number(3, UInt64(clamping: changedAt.milliseconds))
        writer.number(4, UInt64(count))
        writer.number(5, isDropped ? 1 : 0)
        writer.bytes(6, text.utf8)
        return writer.octets
    }
}

/// The result of a member's last round of lookups in one list. It also shows that the member watches the list.
struct RoundRecord: Sendable, Equatable {
    var at: Timestamp
    /// Why the list does not count; nil if it does.
    var problem: String?

    static func key(_ list: DNSList) -> [UInt8] { [2] + SHA256.digest(of: Array(list.name.utf8)).prefix(16) }
}

extension RoundRecord {
    init?(_ octets: [UInt8]) {
        guard let fields = NumberedFields(octets) else { return nil }
        self.init(at: fields.time(1), problem: fields.text(2).isEmpty ? nil : fields.text(2))
    }

    var octets: [UInt8] {
        var writer = FieldWriter()
        writer.number(1, UInt64(clamping: at.milliseconds))
        writer.bytes(2, (problem ?? "").utf8.prefix(170))
        return writer.octets
    }
}
