package import MailValues

/// The newest fact about one address: it is suppressed, or an operator has removed it from the list.
package struct Suppression: Sendable, Equatable {
    package enum Reason: String, Sendable, CaseIterable, Codable {
        // The order is on the wire and on disk.
        case removed, bounce, complaint, manual

        var number: UInt8 { UInt8(Self.allCases.firstIndex(of: self) ?? 0) }
    }

    /// The mail that an entry stops.
    package enum Scope: String, Sendable, Codable, CaseIterable {
        case all
        /// All but the mail that is declared transactional. Only complaints have this scope.
        case bulk
    }

    /// Begins the stored note of an entry with the scope `bulk`. Release 0.3.0 keeps it there, and stops all mail.
    ///
    /// It cannot be a field. That release writes each record anew without unknown fields, and the result could win on all members.
    private static let bulkMark = "bulk: "

    /// Octets of `note`, and of `origin`.
    package static let textOctetsLongest = 200
    private static let fixedOctets = 17

    package let address: ListAddress
    package let reason: Reason
    package let scope: Scope
    package var changedAt: Timestamp
    /// Nil means never.
    package let expires: Timestamp?
    /// The reply of the recipient's host, or the operator's reason.
    package let note: String
    /// The id of the message, or the operator.
    package let origin: String

    package init(
        _ address: ListAddress, _ reason: Reason, at changedAt: Timestamp, expires: Timestamp?, note: String,
        origin: String, scope: Scope = .all
    ) {
        func shortened(_ text: String, to longest: Int = Self.textOctetsLongest) -> String {
            if text.utf8.count <= longest, !text.utf8.contains(where: { $0 < 0x20 }) {
                return text
            }
            var scalars = text.unicodeScalars.prefix(longest).filter { $0.value >= 0x20 }
            while String(scalars).utf8.count > longest { scalars.removeLast() }
            return String(scalars)
        }
        self.address = address
        self.reason = reason
        self.changedAt = changedAt
        self.expires = reason == .removed ? changedAt : expires
        self.scope = reason == .complaint ? scope : .all
        self.note = shortened(note, to: Self.textOctetsLongest - (scope == .bulk ? Self.bulkMark.count : 0))
        self.origin = shortened(origin)
    }

    package func applies(at now: Timestamp) -> Bool { reason != .removed && expires.map { $0 > now } ?? true }

    /// The reason, two times, and three texts that end with LF, and the tenant.
    package var record: [UInt8] {
        [reason.number] + UInt64(clamping: changedAt.milliseconds).bigEndianOctets
            + UInt64(clamping: expires?.milliseconds ?? 0).bigEndianOctets
            + "\(address)\n\(scope == .bulk ? Self.bulkMark : "")\(note)\n\(origin)\n\(address.tenant ?? "")"
            .utf8
    }

    package init?(record: [UInt8]) {
        let texts = record.dropFirst(Self.fixedOctets).split(
            separator: 0x0A, omittingEmptySubsequences: false
        )
        .prefix(4).map { String(decoding: $0, as: UTF8.self) }
        guard texts.count == 4, let stamp = Stamp(record: record), let address = ListAddress(texts[0]) else {
            return nil
        }
        let expires = Int64(UInt64(bigEndian: record[9..<17]))
        self.init(
            address.of(texts[3].isEmpty ? nil : texts[3]), stamp.reason, at: stamp.changedAt,
            expires: expires == 0 ? nil : Timestamp(milliseconds: expires),
            note: String(texts[1].dropFirst(stamp.scope == .bulk ? Self.bulkMark.count : 0)),
            origin: texts[2], scope: stamp.scope)
    }

    /// What stays in memory of an entry.
    package struct Stamp: Sendable, Equatable {
        /// An entry is kept at least this long, so that it replaces an older one on a member that was down.
        package static let keptAtLeast = Duration.seconds(30 * 86_400)

        /// The time of the change, and 16 bits of a checksum to order simultaneous changes. The higher one wins.
        package let version: UInt64
        private let expiresSeconds: UInt32
        /// The number of the reason, and a bit for the scope.
        private let reasonAndScope: UInt8
        private static let bulkBit: UInt8 = 0x80
        /// The parts of `owner`. So a stamp still has 16 octets.
        private let ownerHigh: UInt8
        private let ownerLow: UInt16

        package init?(record: [UInt8]) {
            guard record.count > fixedOctets, record[0] < Reason.allCases.count else { return nil }
            let (changed, expires) = (UInt64(bigEndian: record[1..<9]), UInt64(bigEndian: record[9..<17]))
            guard changed < 1 << 47, expires < 1 << 47 else { return nil }
            version = changed << 16 | Self.checksum(record) >> 48
            expiresSeconds = expires == 0 ? .max : UInt32(clamping: (expires + 999) / 1000)
            let isBulk =
                record[0] == Reason.complaint.number
                && record[fixedOctets...].drop { $0 != 0x0A }.dropFirst().starts(with: bulkMark.utf8)
            reasonAndScope = record[0] | (isBulk ? Self.bulkBit : 0)
            let owner = Self.owner(endOf: record)
            (ownerHigh, ownerLow) = (UInt8(owner >> 16), UInt16(truncatingIfNeeded: owner))
        }

        /// The `owner` of a tenant's entries, or of the provider's.
        package static func owner(for tenant: String?) -> UInt32 { owner(endOf: Array((tenant ?? "").utf8)) }

        private static func owner(endOf record: [UInt8]) -> UInt32 {
            UInt32(checksum(record.reversed().prefix { $0 != 0x0A }) >> 40)
        }

        private static func checksum(_ octets: some Sequence<UInt8>) -> UInt64 {
            octets.reduce(0) { ($0 &+ UInt64($1)) &* 0x9E37_79B9_7F4A_7C15 }
        }

        package var reason: Reason { Self.reasons[Int(reasonAndScope & ~Self.bulkBit)] }
        private static let reasons = Reason.allCases
        package var scope: Scope { reasonAndScope & Self.bulkBit == 0 ? .all : .bulk }
        package var isForever: Bool { expiresSeconds == .max }
        /// A hash of the tenant's name.
        package var owner: UInt32 { UInt32(ownerHigh) << 16 | UInt32(ownerLow) }
        package var changedAt: Timestamp { Timestamp(milliseconds: Int64(version >> 16)) }
        package var expires: Timestamp { Timestamp(seconds: Int64(expiresSeconds)) }

        package func applies(at now: Timestamp) -> Bool { reason != .removed && expires > now }

        /// All nodes drop the same entries at the start of an hour, so their digests stay equal.
        package func isObsolete(at now: Timestamp) -> Bool {
            max(expires, changedAt + Self.keptAtLeast).milliseconds < now.milliseconds / 3_600_000 * 3_600_000
        }
    }
}
