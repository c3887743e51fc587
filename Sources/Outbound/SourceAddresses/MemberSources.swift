package import MailValues

/// The source addresses of the other members, from their last offers.
package struct MemberSources: Sendable, Equatable {
    package struct Pool: Sendable, Equatable {
        package let weights: [IPAddress: Int]
        let resting: Set<String>
    }

    /// By pool name. It has only members that accept mail now.
    package private(set) var pools: [String: [NodeID: Pool]] = [:]
    /// The members that are not leaving. Mail that they hand over moves for an address or a limit.
    package private(set) var staying: Set<NodeID> = []

    package init(_ offers: [NodeID: SourceOffer] = [:]) {
        for (member, offer) in offers {
            if offer.standing != .leaving { staying.insert(member) }
            guard offer.standing == .open else { continue }
            for (name, pool) in offer.pools where !pool.weights.isEmpty {
                pools[name, default: [:]][member] = Pool(
                    weights: pool.parsedWeights, resting: Set(pool.resting))
            }
        }
    }

    /// Nil if an address or a weight differs. Otherwise the providers at which some member rests now, or no longer.
    package func providersChanged(since old: MemberSources) -> Set<String>? {
        guard pools.mapValues({ $0.mapValues(\.weights) }) == old.pools.mapValues({ $0.mapValues(\.weights) })
        else {
            return nil
        }
        return pools.reduce(into: []) { changed, pool in
            for (member, new) in pool.value {
                changed.formUnion(
                    new.resting.symmetricDifference(old.pools[pool.key]?[member]?.resting ?? []))
            }
        }
    }

    var restingProviders: Set<String> { Set(pools.values.flatMap { $0.values.flatMap(\.resting) }) }
}
