package import MailValues
import ReplicatedFacts

/// One `chappe campaign drop`, as the members store it.
package struct DropRecord: Sendable, Equatable {
    package var fingerprint: Fingerprint
    package var by: String
    package var reason: String
    package var at: Timestamp
    /// The number of the order that kept the campaign in force at that time; 0 if only reports did, nil if nothing did.
    package var basis: UInt64?
    /// The last revocation before the drop. A node that has missed it must not delete the mail that it freed.
    package var revokedAt: Timestamp?
    /// The member that asked. Nil in a record of release 0.2.0.
    package var member: String?

    package init(
        fingerprint: Fingerprint, by: String, reason: String, at: Timestamp, basis: UInt64? = nil,
        revokedAt: Timestamp? = nil
    ) {
        (self.fingerprint, self.by, self.reason) = (fingerprint, by, reason)
        (self.at, self.basis, self.revokedAt) = (at, basis, revokedAt)
    }
}

extension DropRecord {
    package var octets: [UInt8] {
        var writer = FieldWriter()
        writer.bytes(1, fingerprint.octets)
        writer.bytes(2, by.utf8)
        writer.bytes(3, reason.utf8)
        writer.number(4, UInt64(clamping: at.milliseconds))
        writer.number(5, basis == nil ? 0 : 1)
        writer.number(6, basis ?? 0)
        writer.number(7, UInt64(clamping: revokedAt?.milliseconds ?? 0))
        if let member { writer.bytes(8, member.utf8) }
        return writer.octets
    }

    package init?(octets: [UInt8]) {
        var texts: [UInt8: [UInt8]] = [:]
        var numbers: [UInt8: UInt64] = [:]
        var reader = FieldReader(octets)
        while let (field, value) = reader.next() {
            if case .bytes(let text) = value { texts[field] = Array(text) }
            if case .number(let number) = value, number != 0 { numbers[field] = number }
        }
        guard !reader.isBroken, let fingerprint = Fingerprint(octets: texts[1] ?? []) else { return nil }
        self.init(
            fingerprint: fingerprint, by: String(decoding: texts[2] ?? [], as: UTF8.self),
            reason: String(decoding: texts[3] ?? [], as: UTF8.self),
            at: Timestamp(milliseconds: Int64(clamping: numbers[4] ?? 0)),
            basis: numbers[5] == nil ? nil : numbers[6] ?? 0,
            revokedAt: numbers[7].map { Timestamp(milliseconds: Int64(clamping: $0)) })
        member = texts[8].flatMap { $0.isEmpty ? nil : String(decoding: $0, as: UTF8.self) }
    }
}
