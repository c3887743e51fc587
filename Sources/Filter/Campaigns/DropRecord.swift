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
        guard let fields = NumberedFields(octets), let fingerprint = Fingerprint(octets: fields.octets(1))
        else { return nil }
        let text = { (field: UInt8) in String(decoding: fields.octets(field), as: UTF8.self) }
        self.init(
            fingerprint: fingerprint, by: text(2), reason: text(3), at: fields.time(4),
            basis: fields[5] == 0 ? nil : fields[6], revokedAt: fields[7] == 0 ? nil : fields.time(7))
        member = text(8).isEmpty ? nil : text(8)
    }
}
