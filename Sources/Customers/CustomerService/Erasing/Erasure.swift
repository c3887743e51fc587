import Bounces
import Cryptography
package import CustomerObjects
package import MailValues

/// The decision to erase an address or a tenant (decision 55).
///
/// It is a record of the customers' log without an `ObjectKind`, so no command changes or removes it.
package struct Erasure: Sendable, Equatable {
    static let kind = "erasure"

    /// The keyed hash of the address. Nil if the whole tenant is erased.
    let digest: String?
    /// All erasures of a log have the same, so that an address is hashed once.
    let key: String
    /// Nil if the address is erased for all owners.
    let tenant: String?
    /// The data of this time is erased.
    let period: ClosedRange<Timestamp>
    let isByTenant: Bool

    package init(_ subject: ErasureSubject, key: String, at now: Timestamp) {
        digest = subject.address.flatMap { ListAddress($0) }.map { Self.digest(of: $0, key: key) }
        precondition(
            subject.address == nil ? subject.tenant != nil : digest != nil, "the subject was not checked")
        (self.key, tenant, isByTenant) = (key, subject.tenant, subject.sinceMilliseconds != nil)
        period = min(Timestamp(milliseconds: subject.sinceMilliseconds ?? 0), now)...now
    }

    package init?(_ record: ObjectRecord) {
        guard record.key.kind == Self.kind, case let fields = record.fields, let key = fields.text("key"),
            fields.text("digest") ?? fields.text("tenant") != nil
        else { return nil }
        (digest, self.key, tenant) = (fields.text("digest"), key, fields.text("tenant"))
        let (since, end) = (fields.number("since"), record.stamp.changedAt)
        isByTenant = since != nil
        period = min(Timestamp(milliseconds: Int64(since ?? 0)), end)...end
    }

    /// A repeated erasure has the same name, and replaces the earlier one.
    var name: String { "\(tenant ?? "")/\(digest ?? "")/\(since ?? "")" }

    /// For listings.
    var summary: String {
        guard let tenant else { return "erase address for all owners" }
        return digest == nil ? "erase tenant \(tenant)" : "erase address within \(tenant)"
    }

    private var since: String? { isByTenant ? "\(period.lowerBound.milliseconds)" : nil }

    func covers(dataOf owner: String?, at time: Timestamp) -> Bool {
        tenant ?? owner == owner && period.contains(time)
    }

    func record(number: UInt64) -> ObjectRecord? {
        var fields = ["key": [key]]
        fields["since"] = since.map { [$0] }
        (fields["digest"], fields["tenant"]) = (digest.map { [$0] }, tenant.map { [$0] })
        return ObjectRecord(
            .init(kind: Self.kind, name: name), tenant: nil,
            .init(version: number, at: period.upperBound, by: ""), fields)
    }

    static func digest(of address: ListAddress, key: String) -> String {
        Array(HMACSHA256.code(of: Array(address.description.utf8), key: Array(key.utf8)).prefix(16)).hexDigits
    }
}
