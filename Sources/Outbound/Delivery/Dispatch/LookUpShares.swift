import DequeModule
import QueueEngine

/// Orders the lookups, so that one tenant's mailing to dead domains does not delay the other tenants.
///
/// A lookup is *bulk* if its tenant already has its share running or waiting. Only the others may use the reserved tier.
struct LookUpShares: Sendable {
    private let share: Int
    private var counts: [UInt16: Int] = [:]
    private var entries: [DomainIndex: (tenant: UInt16, isBulk: Bool)] = [:]
    private var waiting: (usual: Deque<DomainIndex>, bulk: Deque<DomainIndex>) = ([], [])
    private var wasLastBulk = false

    init(share: Int) { self.share = share }

    func isBulk(_ domain: DomainIndex) -> Bool { entries[domain]?.isBulk == true }

    mutating func add(_ domain: DomainIndex, of tenant: UInt16) {
        let isBulk = counts[tenant, default: 0] >= share
        entries[domain] = (tenant, isBulk)
        counts[tenant, default: 0] += 1
        if isBulk { waiting.bulk.append(domain) } else { waiting.usual.append(domain) }
    }

    /// The next lookup that may start. The two kinds take turns.
    mutating func next(within limit: TieredLimit) -> DomainIndex? {
        let hasUsual = limit.hasCapacityForNewest && !waiting.usual.isEmpty
        let hasBulk = limit.hasCapacity && !waiting.bulk.isEmpty
        guard hasUsual || hasBulk else { return nil }
        wasLastBulk = hasBulk && !(hasUsual && wasLastBulk)
        return wasLastBulk ? waiting.bulk.popFirst() : waiting.usual.popFirst()
    }

    /// The lookup has ended.
    mutating func remove(_ domain: DomainIndex) {
        if let entry = entries.removeValue(forKey: domain) { counts[entry.tenant]? -= 1 }
    }

    mutating func dropWaiting() {
        while let domain = waiting.usual.popFirst() ?? waiting.bulk.popFirst() { remove(domain) }
    }
}
