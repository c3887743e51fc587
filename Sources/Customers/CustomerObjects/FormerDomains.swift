import MailValues
import RoutingPolicy

/// The domains that a tenant has lost, and to which one of its other domains still forwards.
///
/// The forwards go on while such a domain is hosted elsewhere. They stop while it has another owner here.
struct FormerDomains: Sendable {
    static let field = "formerDomains"

    private let domains: Set<Domain>
    /// The usual result, so that a lookup need not go through the aliases.
    private let rulesWithoutAll: RelayDomain

    /// Nil if there are none.
    init?(_ fields: ObjectRecord.Fields, _ rules: RelayDomain) {
        domains = Set(fields.list(Self.field).map { Domain($0) })
        guard !domains.isEmpty else { return nil }
        rulesWithoutAll = rules.withoutTargets(in: domains)
    }

    func restricting(_ rules: RelayDomain, hasOtherOwner: (Domain) -> Bool) -> RelayDomain {
        let taken = domains.filter(hasOtherOwner)
        guard !taken.isEmpty else { return rules }
        return taken == domains ? rulesWithoutAll : rules.withoutTargets(in: taken)
    }

    /// The value of the field: those of `names` to which the rules forward.
    static func value(of names: [String], in rules: RelayDomain) -> [String]? {
        guard !names.isEmpty else { return nil }
        let used = Set(rules.targetDomains.map(\.name)).intersection(names)
        return used.isEmpty ? nil : used.sorted()
    }
}

extension CustomerDirectory {
    /// The tenant's other domains that forward to some of `removed`, and the names of those.
    private func domains(forwardingTo removed: [ObjectRecord]) -> [(record: ObjectRecord, lost: [String])] {
        guard let first = removed.first, first.kind == .domain, first.tenant != nil else { return [] }
        let names = removed.map(\.name)
        return stored.items(in: .tenant(first.tenant, kind: first.key.kind)).compactMap { item in
            guard !names.contains(item.record.name) else { return nil }
            return FormerDomains.value(of: names, in: item.domain.rules).map { (item.record, $0) }
        }
    }

    func warning(aboutRemoving removed: [ObjectRecord]) -> String? {
        let others = domains(forwardingTo: removed)
        let rest = others.count > 1 ? " and \(others.count - 1) more" : ""
        return others.first.map {
            "addresses of \($0.record.name)\(rest) still lead to \($0.lost[0]); change or remove them"
        }
    }

    /// The tenant's other domains that forward to `removed`, with those names added. Nil for one that gets too long.
    func marking(forwardsTo removed: [ObjectRecord], _ stamp: ObjectRecord.Stamp) -> [ObjectRecord?] {
        domains(forwardingTo: removed).map { old, lost in
            var (fields, stamp) = (old.fields, stamp)
            fields[FormerDomains.field] = Set(fields.list(FormerDomains.field) + lost).sorted()
            stamp.createdAt = old.stamp.createdAt
            return ObjectRecord(old.key, tenant: old.tenant, index: old.index, stamp, fields)
        }
    }
}

extension RelayDomain {
    fileprivate var targetDomains: [Domain] {
        (aliases.values.joined().compactMap(\.mailbox) + catchAll).map(\.objectDomain)
            + [aliasOf].compactMap { $0 }
    }

    fileprivate func withoutTargets(in domains: Set<Domain>) -> RelayDomain {
        var rules = self
        if let aliasOf, domains.contains(aliasOf) { rules.aliasOf = nil }
        rules.catchAll.removeAll { domains.contains($0.objectDomain) }
        rules.aliases = aliases.compactMapValues { targets in
            let rest = targets.filter { $0.mailbox.map { !domains.contains($0.objectDomain) } ?? true }
            return rest.isEmpty ? nil : rest
        }
        return rules
    }
}

extension Mailbox {
    /// As the name of an object spells it.
    fileprivate var objectDomain: Domain { domain.isASCII ? domain : domain.aLabel ?? domain }
}
