import CustomerObjects
import MailValues
import RoutingPolicy
import SourceAddresses
import SourceWatch
import Yams

/// Reads `outbound.addresses` and `outbound.pools`.
extension Configuration {
    mutating func readAddresses(_ parent: Section, _ setting: String) {
        if parent.node(setting)?.sequence != nil {
            for address in parent.values(setting, .address) {
                addSource(
                    address, [:],
                    origin: ObjectOrigin(file: parent.origin.file, line: parent.place(of: setting).line))
            }
        } else {
            let table = parent.section(setting)
            for (name, address) in table.keys(.address) {
                if outbound.sources.addresses[address] != nil {
                    table.error(name, "is the same address as another entry")
                }
                readAddress(address, table.section(name))
            }
        }
        if outbound.sources.addresses.count > SourceSettings.addressesMost {
            parent.error(
                setting, "has more than \(SourceSettings.addressesMost) addresses, which is the limit")
        }
    }

    private mutating func readAddress(_ address: IPAddress, _ section: Section) {
        var fields = section.fields(of: .source, except: ["node", "helloName"])
        fields["node"] = section.value("node", .domain).map { [$0.name] }
        fields["helloName"] = section.value("hello-name", .domain).map { [($0.aLabel ?? $0).name] }
        let logins = Set(credentials.filter { $0.value.oauth == nil }.keys)
        section.report(SourceTerms(fields).problems(of: address, logins: logins), of: .source)
        section.finish()
        addSource(address, fields, origin: section.origin)
    }

    private mutating func addSource(_ address: IPAddress, _ fields: ObjectRecord.Fields, origin: ObjectOrigin)
    {
        objects.add(ObjectRecord(.source, "\(address)", fields, origin: origin))
        let terms = SourceTerms(fields)
        outbound.sources.addresses[address] = SourceSettings.Address(terms)
        guard let pool = terms.pool, pool != SourcePools.defaultName else { return }
        outbound.sources.pools[pool, default: .init([:])].weights[address] = terms.weight
        outbound.choice.names.insert(pool)
    }

    private func terms(ofSource address: IPAddress) -> SourceTerms {
        SourceTerms(objects.record(.source, "\(address)")?.fields ?? [:])
    }

    mutating func readPools(_ table: Section) {
        for (name, _) in table.keys(.listName) {
            let section = table.section(name)
            var pool = SourcePools.Pool(
                weights(section, besides: outbound.sources.pools[name]?.weights ?? [:]))
            pool.fallback = section.value("if-all-listed", .choice) ?? .hold
            readRules(section, pool: name)
            section.finish()
            outbound.sources.pools[name] = pool
            outbound.choice.names.insert(name)
        }
        completeDefaultPool()
        // An object has one pool. Of several, it shows the first.
        for (name, pool) in outbound.sources.pools.sorted(by: { $0.key > $1.key }) {
            for (address, weight) in pool.weights {
                objects.amend(.source, "\(address)", with: ["pool": [name], "weight": ["\(weight)"]])
            }
        }
    }

    private mutating func completeDefaultPool() {
        var pool = outbound.sources.pools[SourcePools.defaultName] ?? SourcePools.Pool([:])
        let (takesRest, used) = (
            pool.weights.isEmpty, Set(outbound.sources.pools.values.flatMap(\.weights.keys))
        )
        for address in outbound.sources.addresses.keys where pool.weights[address] == nil {
            let terms = terms(ofSource: address)
            if terms.pool == SourcePools.defaultName || takesRest && !used.contains(address) {
                pool.weights[address] = terms.weight
            }
        }
        outbound.sources.pools[SourcePools.defaultName] = pool.weights.isEmpty ? nil : pool
    }

    /// A list of addresses, or weights by address.
    private func weights(_ pool: Section, besides members: [IPAddress: Int]) -> [IPAddress: Int] {
        var weights = members
        if pool.node("addresses")?.mapping != nil {
            let table = pool.section("addresses")
            for (name, address) in table.keys(.address) {
                weights[address] = table.value(name, .count(1...SourcePools.Pool.weightHighest)) ?? 1
            }
        } else {
            for address in pool.values("addresses", .address) {
                weights[address] = terms(ofSource: address).weight
            }
        }
        if weights.isEmpty, pool.has("addresses") || !pool.path.hasSuffix(".\(SourcePools.defaultName)") {
            pool.error("addresses", "must name at least one address of `outbound.addresses`")
        }
        for address in Array(weights.keys).inOrder where outbound.sources.addresses[address] == nil {
            pool.error("addresses", "names \(address), which is not in `outbound.addresses`; add it there")
        }
        return weights
    }

    private mutating func readRules(_ section: Section, pool: String) {
        func check(_ isNew: Bool, _ setting: String, _ value: String) {
            if !isNew { section.error(setting, "names `\(value)`, which already has a pool") }
        }
        for account in section.values("accounts", .text) {
            check(outbound.choice.accounts.updateValue(pool, forKey: account) == nil, "accounts", account)
        }
        for pattern in section.values("sender-domains", .domainPattern) {
            check(outbound.choice.senderDomains.insert(pool, for: pattern), "sender-domains", pattern)
        }
        for name in section.values("listeners", .shortName) {
            check(outbound.choice.listeners.updateValue(pool, forKey: name) == nil, "listeners", name)
            guard !listeners.contains(where: { $0.name == name }) else { continue }
            section.error(
                "listeners",
                "names `\(name)`, but the listeners are \(listeners.map(\.name).joined(separator: ", "))")
        }
    }
}
