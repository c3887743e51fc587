package import AdminProtocol
import Cryptography
package import MailValues
import PublicSuffixes
import RoutingPolicy

/// What shows that a domain belongs to its tenant. Without a proof, the mail of other owners follows the DNS.
package enum DomainProof: String, Codable, Sendable, CaseIterable {
    case pending
    case byOperator = "operator"
    case mx, txt
    /// A release without proofs has stored the domain. Its record lacks the field.
    case assumed

    package static let field = "proof"
    package static let recordField = "proofRecord"
    private static let tokenOctets = 10

    /// Another provider may have a tenant of the same name, so the text also depends on when the tenant was added.
    static func record(of tenant: ObjectRecord, now: Timestamp) -> String {
        let since = tenant.origin == nil ? tenant.stamp.createdAt : now
        let digest = SHA256.digest(of: Array("\(tenant.name) \(since.milliseconds)".utf8))
        return prefix(tenant.name) + Array(digest.prefix(tokenOctets)).hexDigits
    }

    fileprivate static func isRecord(_ text: String, of tenant: String) -> Bool {
        let token = text.dropFirst(prefix(tenant).count)
        return text.hasPrefix(prefix(tenant)) && token.utf8.count == 2 * tokenOctets
            && token.allSatisfy(\.isHexDigit)
    }

    private static func prefix(_ tenant: String) -> String { "chappe-proof=\(tenant):" }
}

extension ObjectRecord {
    /// Nil unless it is a stored domain of a tenant.
    package var proof: DomainProof? {
        guard kind == .domain, tenant != nil, origin == nil else { return nil }
        let text = fields(where: { $0 == DomainProof.field }).text(DomainProof.field)
        return text.flatMap(DomainProof.init) ?? .assumed
    }
}

extension ObjectBody {
    /// Removes a proof that a PUT can only repeat from an earlier answer. A writer of 0.3.0 would refuse the field.
    package mutating func dropRepeatedProof(isByTenant: Bool = false) {
        let proof = text(DomainProof.field).flatMap(DomainProof.init)
        if proof == .assumed || isByTenant && proof == .pending { fields[DomainProof.field] = nil }
    }
}

extension ChangeDraft {
    /// Sets the two fields of a domain's proof.
    func setProof(_ change: PreparedChange, _ fields: inout ObjectRecord.Fields, _ old: ObjectRecord?) {
        (fields[DomainProof.field], fields[DomainProof.recordField]) = (nil, nil)
        guard let tenant = (old?.tenant ?? change.tenant).flatMap({ directory.record(.tenant, $0) }) else {
            return
        }
        let isImported = change.change.isImported == true
        let record = change.change.body.text(DomainProof.recordField)
        // A request with another tenant's record is a copy of the former owner's object.
        let counts = author.tenant == nil && record.map { DomainProof.isRecord($0, of: tenant.name) } ?? true
        let given = change.fields.text(DomainProof.field).flatMap(DomainProof.init)
        let isSet = counts && (isImported || given == .pending || given == .byOperator)
        // A domain that is exported from the configuration needed no proof there.
        let wasProved =
            change.change.predatesProofs == true
            || change.change.body.text("origin") == OriginChoice.file.rawValue
        let first: DomainProof = counts && isImported && wasProved ? .assumed : .pending
        let proof = (isSet ? given : nil) ?? old?.proof ?? first
        guard proof != .assumed else { return }
        let kept = (counts && isImported ? record : nil) ?? old?.fields.text(DomainProof.recordField)
        fields[DomainProof.field] = [proof.rawValue]
        fields[DomainProof.recordField] = [kept ?? DomainProof.record(of: tenant, now: stamp.changedAt)]
    }
}

extension CustomerDirectory {
    package func provedTenant(of domain: Domain) -> String? {
        claimant(of: domain) == nil ? tenant(of: domain) : nil
    }

    /// Why the name of a tenant's domain looks like a mistake. Only the provider may read it.
    package func warning(about record: ObjectRecord) -> String? {
        guard record.kind == .domain, let own = record.tenant else { return nil }
        let name = record.name
        if PublicSuffixList.registrableDomain(of: "a." + name) == "a." + name {
            return "\(name) is a public suffix"
        }
        var parent = name[...]
        while let dot = parent.firstIndex(of: ".") {
            parent = parent[dot...].dropFirst()
            guard let other = self.record(.domain, String(parent))?.tenant, other != own else { continue }
            return "\(name) is a subdomain of \(parent), which belongs to the tenant \(other)"
        }
        return nil
    }
}
