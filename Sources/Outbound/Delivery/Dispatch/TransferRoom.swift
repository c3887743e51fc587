import DequeModule
import MailValues
import QueueEngine

/// Limits the memory of large messages that are being sent. A host that reads slowly keeps one piece there for minutes.
///
/// Domains that find no room wait in one line for each tenant.
struct TransferRoom: Sendable {
    /// Measured for one piece of a message, its encoded copy, and what is read ahead.
    static let octetsMost = 640 << 10
    /// A tenant may use this many times the room that is still free, so that some is left for the others.
    private static let usedPerFree = 3

    struct Transfer: Sendable {
        let domain: DomainIndex
        let tenant: UInt16
        let messageOctets: Int
        let since: Timestamp

        fileprivate var octets: Int { min(2 * messageOctets, octetsMost) }
    }

    private var free: Int
    private var used: [UInt16: Int] = [:]
    /// By worker.
    private var transfers: [Int: Transfer] = [:]
    private var lines: [UInt16: Deque<DomainIndex>] = [:]
    /// The domains in `lines`.
    private(set) var waiting: Set<DomainIndex> = []
    /// Those of them that may not take free room before their turn.
    private var yielding: Set<DomainIndex> = []

    init(octets: Int) { free = octets }

    /// Puts the domain in line if it may not send now.
    mutating func mustWait(_ domain: DomainIndex, tenant: UInt16) -> Bool {
        guard places(for: tenant) == 0 || yielding.contains(domain) else { return false }
        joinLine(domain, tenant: tenant)
        return true
    }

    /// If other domains of the tenant wait, this one waits for its turn too.
    mutating func yield(_ domain: DomainIndex, tenant: UInt16) {
        guard lines[tenant]?.contains(where: { $0 != domain }) == true else { return }
        yielding.insert(domain)
        joinLine(domain, tenant: tenant)
    }

    /// Takes one domain out of its line for each free place.
    mutating func takeTurns() -> [DomainIndex] {
        var next: [DomainIndex] = []
        // Tenants that use the least go first.
        for tenant in lines.keys.sorted(by: { (used[$0] ?? 0, $0) < (used[$1] ?? 0, $1) }) {
            for _ in 0..<places(for: tenant) {
                guard let domain = lines[tenant]?.popFirst() else { break }
                next.append(domain)
            }
            if lines[tenant]?.isEmpty == true { lines[tenant] = nil }
        }
        waiting.subtract(next)
        yielding.subtract(next)
        return next
    }

    mutating func enter(_ transfer: Transfer, worker: Int) {
        transfers[worker] = transfer
        used[transfer.tenant, default: 0] += transfer.octets
        free -= transfer.octets
    }

    mutating func leave(worker: Int) -> Transfer? {
        guard let transfer = transfers.removeValue(forKey: worker) else { return nil }
        used[transfer.tenant]? -= transfer.octets
        free += transfer.octets
        return transfer
    }

    /// How many of the largest transfers the tenant may begin.
    private func places(for tenant: UInt16) -> Int {
        let spare = free * Self.usedPerFree - used[tenant, default: 0]
        // A transfer both adds to what is used and takes from what is free.
        return spare > 0 ? 1 + (spare - 1) / (Self.octetsMost * (Self.usedPerFree + 1)) : 0
    }

    private mutating func joinLine(_ domain: DomainIndex, tenant: UInt16) {
        if waiting.insert(domain).inserted { lines[tenant, default: []].append(domain) }
    }
}
