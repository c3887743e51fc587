package import BlockLists
import DNSRecords
package import MailValues
package import SourceAddresses

/// The source addresses of the whole cluster, and how they are watched.
package struct SourceSettings: Sendable, Equatable {
    /// The shared tables have room for each address in two lists.
    package static let addressesMost = 1024

    package struct Address: Sendable, Equatable {
        /// The host name of the node that uses it; nil means every node.
        package var node: Domain?
        /// Another member uses it while its node is away.
        package var isFloating = false
        package var source = SourcePools.Source()

        package init() {}
    }

    package var addresses: [IPAddress: Address] = [:]
    package var pools: [String: SourcePools.Pool] = [:]
    /// It gets `add` or `remove`, and a floating address.
    package var bindCommand: String?
    package var lists: [DNSList] = []
    /// A listed domain is reported, and changes nothing.
    package var domains: [Domain] = []
    /// Each domain costs a query to each list in each interval, and lists limit the queries.
    package var domainsMost = 1024
    /// How many domains `limitDomains` has removed.
    private var unwatchedCount = 0
    package var interval = Duration.seconds(300)
    /// A listing begins or ends only if a second answer after this time agrees.
    package var confirmAfter = Duration.seconds(3)
    /// How long a list is distrusted that suddenly contains most addresses.
    package var jumpWait = Duration.seconds(3600)
    /// The time from the end of a listing until the address has its full weight.
    package var returnOver = Duration.seconds(3600)
    /// How long an address is not used for a provider that replied that it blocks it.
    package var refusalPause = Duration.seconds(1800)

    /// The name of this node, once it has given up a floating address.
    private var ownName: Domain?

    package init() {}

    package var isEmpty: Bool { addresses.isEmpty && domains.isEmpty }

    package mutating func limitDomains() {
        unwatchedCount = max(domains.count - domainsMost, 0)
        domains.removeLast(unwatchedCount)
    }

    /// Nil until the domains exceed nine tenths of their limit.
    package var domainShortage: String? {
        guard 10 * domains.count > 9 * domainsMost else { return nil }
        let effect =
            unwatchedCount > 0 ? "only the first \(domainsMost) are" : "at most \(domainsMost) can be"
        return "\(domains.count + unwatchedCount) domains, and \(effect) watched"
    }

    /// The node of each floating address.
    package var floating: [IPAddress: Domain] { addresses.compactMapValues { $0.isFloating ? $0.node : nil } }

    /// The addresses of a node that no other host on the Internet can see. The operator must name their public form.
    package func privateAddresses(on node: Domain) -> [IPAddress] {
        pools(on: node).sources.keys.filter(\.isPrivate).inOrder
    }

    /// Groups of a node's addresses that have the same local address, so that NAT cannot tell them apart.
    package func addressesWithSameLocal(on node: Domain) -> [[IPAddress]] {
        let direct = pools(on: node).sources.filter { $1.proxy == nil }
        return Dictionary(grouping: Array(direct.keys).inOrder) { direct[$0]?.local ?? $0 }.values
            .filter { $0.count > 1 }.sorted { $0[0].description < $1[0].description }
    }

    private static let elsewhere = Domain("elsewhere.invalid")

    /// Whether this node's own floating address is not here. Call it after `assignFloating`.
    func isAway(_ address: IPAddress) -> Bool { addresses[address]?.node == Self.elsewhere }

    /// The node that people see beside an address. A floating address that is away shows its home.
    func shownNode(of address: IPAddress) -> Domain? { isAway(address) ? ownName : addresses[address]?.node }

    /// Gives this node the floating addresses that it holds, and no other.
    package mutating func assignFloating(_ held: Set<IPAddress>, to own: Domain) {
        for (address, node) in floating {
            // The name in EHLO must stay that of the address's PTR record.
            let helloName = addresses[address]?.source.helloName ?? node.name
            addresses[address]?.source.helloName = helloName
            if node == own, !held.contains(address) { ownName = own }
            addresses[address]?.node =
                held.contains(address) ? own : node == own ? Self.elsewhere : node
        }
    }

    /// The part that this node may use.
    package func pools(on node: Domain) -> SourcePools {
        var own = SourcePools()
        own.sources = addresses.filter { $0.value.node ?? node == node }.mapValues(\.source)
        own.pools = pools.mapValues { pool in
            SourcePools.Pool(pool.weights.filter { own.sources[$0.key] != nil }, fallback: pool.fallback)
        }
        return own
    }

    /// What is looked up in a list.
    package func subjects(of list: DNSList) -> [ListSubject] {
        let hosts = Array(addresses.keys).inOrder.map(ListSubject.host)
        return (hosts + domains.compactMap { ListSubject(domain: $0.name) }).filter(list.covers)
    }
}

extension IPAddress {
    /// It reaches the Internet only through NAT.
    package var isPrivate: Bool { specialPurpose == .privateUse || specialPurpose == .sharedSpace }
}
