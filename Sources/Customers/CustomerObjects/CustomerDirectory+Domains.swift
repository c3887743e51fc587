package import MailValues
package import RoutingPolicy
import Synchronization

extension CustomerDirectory {
    package func domain(_ name: Domain) -> RelayDomain? {
        guard let parsed = item(of: name)?.domain else { return nil }
        guard let former = parsed.formerDomains else { return parsed.rules }
        return former.restricting(parsed.rules) { name in
            item(of: name).map { $0.record.tenant != parsed.rules.owner.tenant } ?? false
        }
    }

    /// A value that is computed from the names of an owner's domains, and kept until one of them changes. Nil if the
    /// owner has too many.
    package func derived<Value: Sendable>(
        fromDomainsOf tenant: String?, atMost limit: Int, _ make: ([String]) -> Value
    ) -> Value? {
        guard count(of: .domain, tenant: tenant) <= limit else { return nil }
        return derived(from: .tenant(tenant, kind: ObjectKind.domain.rawValue)) {
            make($0.map(\.record.name).sorted())
        }
            ?? make([])
    }

    /// The patterns of all proved domains that accept mail, with those of the provider first.
    package var ownDomains: [String] {
        let own = items(of: .domain).map(\.domain.rules).filter { $0.recipients != nil && $0.isProved }
        return own.filter { $0.owner == .provider }.map(\.pattern).sorted()
            + own.filter { $0.owner != .provider }.map(\.pattern).sorted()
    }

    /// The domains that ask a server about their recipients, or that log in at their next hop.
    package var linkedDomains: [RelayDomain] {
        items(in: .index(RelayDomain.linkedIndex, kind: ObjectKind.domain.rawValue)).map(\.domain.rules)
    }

    /// It also finds the pattern that covers a subdomain.
    package func record(of domain: Domain) -> ObjectRecord? { item(of: domain)?.record }

    package func tenant(of domain: Domain) -> String? { item(of: domain)?.record.tenant }

    package func wasAdded(_ domain: Domain, after time: Timestamp, forOtherThan tenant: String?) -> Bool {
        item(of: domain).map { $0.record.tenant != tenant && $0.record.createdAt > time } ?? false
    }

    /// Whether the domain's tenant was added after `time`. An earlier tenant of its name may have been another customer.
    package func hasNewerTenant(_ domain: Domain, than time: Timestamp) -> Bool {
        tenant(of: domain).flatMap { record(.tenant, $0) }.map { $0.createdAt > time } ?? false
    }

    package func hasOwnPool(_ domain: Domain) -> Bool { item(of: domain)?.domain.rules.pool != nil }

    /// That of the domain, or else that of its tenant.
    package func pool(of domain: Domain) -> String? {
        guard let item = item(of: domain) else { return nil }
        return item.domain.rules.pool ?? item.record.tenant.flatMap(terms(ofTenant:))?.pool
    }

    /// Parses each stored domain, and each later one, so that no event loop has to. It ends when the task is cancelled.
    package func parseDomains() async {
        let (batches, inbox) = AsyncStream.makeStream(of: [ObjectRecord.Key].self)
        defer { inbox.finish() }
        watch { changes in
            let keys = changes.compactMap { $0.new?.kind == .domain ? $0.new?.key : nil }
            if !keys.isEmpty { inbox.yield(keys) }
        }
        inbox.yield(stored.items(of: .domain).map(\.record.key))
        for await keys in batches {
            for key in keys where !Task.isCancelled { _ = stored.item(key)?.domain }
        }
    }

    func item(of domain: Domain) -> Item? {
        if let item = fileItem(of: domain) { return item }
        guard !stored.isEmpty else { return nil }
        return stored.item(
            .init(.domain, (domain.isASCII ? domain : domain.aLabel ?? domain).name, tenant: nil))
    }
}

final class ParsedDomain: Sendable {
    let rules: RelayDomain
    let formerDomains: FormerDomains?

    init(_ rules: RelayDomain, _ fields: ObjectRecord.Fields) {
        (self.rules, formerDomains) = (rules, FormerDomains(fields, rules))
    }
}

extension CustomerDirectory.Item {
    var domain: ParsedDomain {
        if let known = parsedDomain.load() { return known }
        let fields = record.fields
        return parsedDomain.storeIfNil(ParsedDomain(RelayDomain(record, fields), fields))
    }
}

extension RelayDomain {
    fileprivate static let linkedIndex = "linked"

    /// It lets a node find `linkedDomains` without reading all others.
    var index: String { source != nil || nextHops.contains { $0.credentials != nil } ? Self.linkedIndex : "" }
}

extension ObjectRecord {
    package var isLinkedDomain: Bool { index == RelayDomain.linkedIndex && kind == .domain }

    /// For a domain, the fields that decide where its mail goes. Nil if it accepts no mail.
    package var routing: Fields? {
        let fields = fields
        let accepts =
            fields.text("accepts").map { $0 != "none" }
            ?? DomainField.accepting.contains { fields[$0] != nil }
        return accepts ? fields.filter { DomainField.routing.contains($0.key) } : nil
    }
}
