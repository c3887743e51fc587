import Cryptography
package import MailAuthentication
import MailValues
import RoutingPolicy

extension CustomerDirectory: SigningKeySource {
    package var hasKeys: Bool { !isEmpty && count(of: .key) > 0 }

    /// A key also signs for subdomains. That of a tenant's domain stops at a proved subdomain of another owner.
    package func keys(at name: String, for author: String) -> [DKIMSigningKey] {
        guard let keys = derived(from: .index(name, kind: ObjectKind.key.rawValue), Self.signingKeys) else {
            return []
        }
        let own = hasTenants ? domain(Domain(name)) : nil
        let (owner, isProved) = (own?.owner.tenant, own?.isProved ?? true)
        var below = author[...]
        while owner != nil, below != name, let dot = below.firstIndex(of: ".") {
            if let other = domain(Domain(below)), other.isProved, other.owner.tenant != owner { return [] }
            below = below[dot...].dropFirst()
        }
        // A reload can give a domain to another tenant, and leaves the stored keys of the former one.
        return keys.filter { $0.tenant ?? owner == owner }.prefix(DKIMSigner.keysPerDomainMost).map {
            stored in
            // A key file becomes the tenant's only with the proof.
            var key = stored
            if isProved { key.tenant = owner } else { key.isUnproved = key.tenant != nil }
            return key
        }
    }

    /// The keys that a domain's owner must publish, oldest first.
    package func keyRecords(of domain: ObjectRecord) -> [ObjectRecord] {
        items(in: .index(domain.name, kind: ObjectKind.key.rawValue)).map(\.record)
            .filter { $0.tenant == domain.tenant || $0.tenant == nil && domain.proof != .pending }
            .sorted { ($0.createdAt, $0.name) < ($1.createdAt, $1.name) }
    }

    /// It also finds the key of a file, which is not in its record.
    package func signingKey(of record: ObjectRecord) -> DKIMSigningKey? {
        guard let item = item(record.key) else { return nil }
        let key: DKIMSigningKey? = item.value(\.signingKey)
        return key
    }

    /// The older stored keys of the same owner and algorithm that sign.
    package func keys(replacedBy key: ObjectRecord) -> [ObjectRecord] {
        stored.items(in: .index(key.index, kind: ObjectKind.key.rawValue)).map(\.record).filter {
            $0.key != key.key && $0.tenant == key.tenant && $0.createdAt <= key.createdAt
                && $0.keyUse == "signs"
                && $0.fields["algorithm"] == key.fields["algorithm"]
        }
    }

    /// The keys of the configuration that sign. Members compare them.
    package var fileKeys: [DKIMSigningKey] {
        Self.signingKeys(file.table.items(of: ObjectKind.key.rawValue))
    }

    /// The provider's keys come first, so that a tenant's keys cannot take all places.
    private static func signingKeys(_ items: [Item]) -> [DKIMSigningKey] {
        let keys: [DKIMSigningKey] = items.compactMap { item in
            guard item.record.keyUse == "signs" else { return nil }
            var key: DKIMSigningKey? = item.value(\.signingKey)
            key?.tenant = item.record.tenant
            return key
        }
        return keys.sorted { ($0.tenant ?? "", $0.recordName) < ($1.tenant ?? "", $1.recordName) }
    }
}

extension ObjectRecord {
    package var keyUse: String { fields { $0 == "use" }.text("use") ?? "signs" }

    /// Whether this is a key that begins to sign when its record is published.
    package var awaitsRecord: Bool {
        kind == .key && keyUse == "next" && fields.flag("whenPublished") && !fields.flag("locked")
    }

    /// Nil unless the record has a private key.
    package var signingKey: DKIMSigningKey? {
        guard let (selector, domain) = ObjectName.key(name), let key = try? SigningKey.read(fields.privateKey)
        else { return nil }
        return DKIMSigningKey(domain: domain, selector: selector, key: key)
    }
}

extension ObjectRecord.Fields {
    var privateKey: [UInt8] { Array((list("privateKey").joined(separator: "\n") + "\n").utf8) }
}
