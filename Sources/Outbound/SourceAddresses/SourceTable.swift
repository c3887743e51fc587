package import MailValues

/// Decides which source addresses a pool's mail may use, from the settings and the condition of each address.
package struct SourceTable: Sendable {
    /// What the choice of an address depends on.
    package struct Target: Sendable, Hashable {
        package static let providerOctetsLongest = 64

        /// The provider's name, or else the name of the site's first host.
        package let provider: String
        package let hasV4: Bool
        package let hasV6: Bool

        package init(provider: String, hasV4: Bool = true, hasV6: Bool = true) {
            self.provider = Self.name(provider)
            self.hasV4 = hasV4
            self.hasV6 = hasV6
        }

        /// The form in which providers are compared and shared.
        package static func name(_ provider: String) -> String {
            String(provider.lowercased().printable(limit: .max).suffix(providerOctetsLongest))
        }
    }

    /// Pool names since the start. Mail of further names is queued with the default pool.
    package static let namesMost = 4096
    /// Refusals between two reports. Further ones only defer their message.
    package static let refusalsMost = 256
    static let causesMost = 4096
    /// Lets the smallest weight be divided among the members.
    private static let weightScale = 256

    private struct RotationKey: Hashable {
        let pool: Int
        /// Nil for all providers that no condition names.
        let provider: String?
        let hasV4: Bool
        let hasV6: Bool
    }

    package private(set) var settings: SourcePools
    package private(set) var members = MemberSources()
    private var loads = PoolLoads()
    private var spreads: [RotationKey: Spread] = [:]
    /// New entries since the start, by the number of their pool.
    private var accepted: [Int: Int] = [:]
    private var names = [SourcePools.defaultName]
    private var numbers = [SourcePools.defaultName: 0]
    private var conditions: [IPAddress: SourceCondition] = [:]
    private var namedProviders: Set<String> = []
    private var rotations: [RotationKey: Rotation] = [:] { didSet { spreads = [:] } }
    private var report = SourceReport()
    /// Messages that have taken an address out of use.
    private var causes: Set<QueueID> = []

    package init(_ settings: SourcePools) { self.settings = settings }

    // MARK: Pools

    /// A small number for a pool, which stays the same when the settings change. The default pool has 0.
    package mutating func number(of name: String?) -> Int {
        guard let name else { return 0 }
        if let number = numbers[name] { return number }
        guard names.count < Self.namesMost else { return 0 }
        numbers[name] = names.count
        names.append(name)
        return names.count - 1
    }

    package func name(of pool: Int) -> String { names[pool] }

    /// Nil if the pool's mail leaves from the node's standard address.
    package func pool(_ number: Int) -> SourcePools.Pool? { settings[names[number]] }

    /// The name of the pool that the mail uses: `default` if its own does not exist.
    package func definedName(of pool: Int) -> String {
        settings.pools[names[pool]] == nil ? SourcePools.defaultName : names[pool]
    }

    package mutating func rotation(of pool: Int, to target: Target) -> Rotation {
        let key = key(pool, target)
        if let known = rotations[key] { return known }
        let rotation = makeRotation(key)
        rotations[key] = rotation
        return rotation
    }

    /// The nodes for new mail. Nil if all of it stays here.
    package mutating func spread(of pool: Int, to target: Target) -> Spread? {
        let rotation = rotation(of: pool, to: target)
        guard rotation.isUneven, !rotation.nodes.isEmpty else { return nil }
        let key = key(pool, target)
        if spreads[key] == nil {
            spreads[key] = Spread(weights: rotation.nodes, loads: loads.steady(in: definedName(of: pool)))
        }
        return spreads[key]
    }

    private func key(_ pool: Int, _ target: Target) -> RotationKey {
        let isNamed = !namedProviders.isEmpty && namedProviders.contains(target.provider)
        return RotationKey(
            pool: pool, provider: isNamed ? target.provider : nil, hasV4: target.hasV4, hasV6: target.hasV6)
    }

    package func isUsable(_ address: IPAddress, for target: Target) -> Bool {
        conditions[address]?.isUsable(for: target.provider) ?? true
    }

    /// An address that several nodes have, such as one behind a proxy, gives each an equal part of its weight.
    private func makeRotation(_ key: RotationKey) -> Rotation {
        guard let pool = pool(key.pool) else { return Rotation([]) }
        let others = (members.pools[definedName(of: key.pool)] ?? [:]).sorted { $0.key < $1.key }
        var all = [candidates(pool.weights, key)] + others.map { candidates($1.weights, key) }
        let allowed = pool.fallback == .leastBad ? all.joined().map(\.badness).min() : 0
        all = all.map { $0.filter { $0.badness == allowed } }
        for (index, other) in others.enumerated() where key.provider.map(other.value.resting.contains) == true
        {
            all[index + 1] = []
        }
        let users = all.joined().reduce(into: [IPAddress: Int]()) { $0[$1.address, default: 0] += 1 }
        let parts = all.map { $0.map { (address: $0.address, weight: $0.weight / (users[$0.address] ?? 1)) } }
        let shares: [(node: NodeID?, share: Double)] = zip(others, parts.dropFirst()).compactMap {
            other, part in
            part.isEmpty ? nil : (other.key, Double(part.reduce(0) { $0 + $1.weight }))
        }
        return Rotation(parts[0], members: shares, isUneven: users.values.contains { $0 <= shares.count })
    }

    private func candidates(
        _ weights: [IPAddress: Int], _ key: RotationKey
    ) -> [(address: IPAddress, weight: Int, badness: Int)] {
        Array(weights.keys).inOrder.compactMap { address in
            let condition = conditions[address] ?? SourceCondition()
            guard address.isV4 ? key.hasV4 : key.hasV6, let badness = condition.badness(for: key.provider)
            else { return nil }
            return (address, (weights[address] ?? 1) * condition.percent * Self.weightScale, badness)
        }
    }

    // MARK: Members

    package mutating func countAccepted(in pool: Int) { accepted[pool, default: 0] += 1 }

    package var offer: SourceOffer {
        var offer = SourceOffer()
        for (name, pool) in settings.pools {
            for (address, weight) in pool.weights where conditions[address]?.isSuspended != true {
                offer.pools[name, default: .init()].weights[address.description] = weight
            }
        }
        for (pool, count) in accepted {
            offer.pools[definedName(of: pool), default: .init()].accepted += count
        }
        return offer
    }

    /// Returns whether the members' addresses have changed.
    package mutating func adopt(_ new: MemberSources, loads: PoolLoads) -> Bool {
        let isChanged = new.pools != members.pools
        (members, self.loads, spreads) = (new, loads, [:])
        if isChanged { forgetRotations() }
        return isChanged
    }

    private mutating func forgetRotations() {
        namedProviders = conditions.values.reduce(into: members.restingProviders) {
            $0.formUnion($1.refusedBy.union($1.suspendedFor))
        }
        rotations = [:]
    }

    // MARK: Changes

    package mutating func adopt(_ settings: SourcePools) {
        self.settings = settings
        rotations = [:]
    }

    /// - Returns: Nil if nothing changed. Otherwise the addresses that are no longer usable for any provider.
    package mutating func adopt(_ new: [IPAddress: SourceCondition]) -> Set<IPAddress>? {
        let old = conditions
        conditions = new
        for refusal in report.refusals {
            conditions[refusal.address, default: SourceCondition()].refusedBy.insert(refusal.provider)
        }
        guard conditions != old else { return nil }
        forgetRotations()
        return Set(new.filter { !$1.isUsable(for: nil) && old[$0]?.isUsable(for: nil) != false }.keys)
    }

    /// Takes an address out of use for one provider. Returns false if nothing changed.
    ///
    /// One message takes out only one address. Otherwise a reply that is really about the message would follow it
    /// through the whole pool within seconds.
    package mutating func note(_ refusal: SourceReport.Refusal, causedBy message: QueueID?) -> Bool {
        var condition = conditions[refusal.address] ?? SourceCondition()
        guard !condition.isForced, report.refusals.count < Self.refusalsMost,
            condition.refusedBy.insert(refusal.provider).inserted
        else { return false }
        if causes.count >= Self.causesMost { causes = [] }
        if let message, !causes.insert(message).inserted { return false }
        conditions[refusal.address] = condition
        namedProviders.insert(refusal.provider)
        rotations = rotations.filter { $0.key.provider != refusal.provider }
        report.refusals.append(refusal)
        return true
    }

    package mutating func count(_ counts: SourceReport.Counts, from address: IPAddress) {
        report.counts[address, default: SourceReport.Counts()].add(counts)
    }

    package mutating func takeReport() -> SourceReport { exchange(&report, with: SourceReport()) }
}
