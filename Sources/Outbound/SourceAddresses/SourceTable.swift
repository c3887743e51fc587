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

    private struct RotationKey: Hashable {
        let pool: Int
        /// Nil for all providers that no condition names.
        let provider: String?
        let hasV4: Bool
        let hasV6: Bool
    }

    package private(set) var settings: SourcePools
    private var names = [SourcePools.defaultName]
    private var numbers = [SourcePools.defaultName: 0]
    private var conditions: [IPAddress: SourceCondition] = [:]
    private var namedProviders: Set<String> = []
    private var rotations: [RotationKey: Rotation] = [:]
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

    package mutating func rotation(of pool: Int, to target: Target) -> Rotation {
        let isNamed = !namedProviders.isEmpty && namedProviders.contains(target.provider)
        let key = RotationKey(
            pool: pool, provider: isNamed ? target.provider : nil, hasV4: target.hasV4, hasV6: target.hasV6)
        if let known = rotations[key] { return known }
        let rotation = makeRotation(key)
        rotations[key] = rotation
        return rotation
    }

    package func isUsable(_ address: IPAddress, for target: Target) -> Bool {
        conditions[address]?.isUsable(for: target.provider) ?? true
    }

    private func makeRotation(_ key: RotationKey) -> Rotation {
        let pool = pool(key.pool) ?? SourcePools.Pool()
        let candidates: [(address: IPAddress, weight: Int, badness: Int)] = Array(pool.weights.keys).inOrder
            .compactMap { address in
                let condition = conditions[address] ?? SourceCondition()
                guard address.isV4 ? key.hasV4 : key.hasV6, let badness = condition.badness(for: key.provider)
                else { return nil }
                return (address, (pool.weights[address] ?? 1) * condition.percent, badness)
            }
        let allowed = pool.fallback == .leastBad ? candidates.map(\.badness).min() : 0
        return Rotation(candidates.filter { $0.badness == allowed }.map { ($0.address, $0.weight) })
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
        namedProviders = conditions.values.reduce(into: []) {
            $0.formUnion($1.refusedBy.union($1.suspendedFor))
        }
        rotations = [:]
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
