import DequeModule
import MailValues
import QueueEngine

/// Limits the memory of large messages that are being sent. A host that reads slowly keeps one piece there for minutes.
///
/// Domains that find no room wait in one line for each tenant, and take turns.
struct TransferRoom: Sendable {
    /// Measured for one piece of a message, its encoded copy, and what is read ahead.
    static let octetsMost = 640 << 10
    /// While others wait, a domain may begin transfers for this long.
    static let turn = Duration.seconds(5)
    /// A tenant may use this many times the room that is still free, so that some is left for the others.
    private static let usedPerFree = 3

    struct Transfer: Sendable {
        let domain: DomainIndex
        let tenant: UInt16
        let messageOctets: Int
        let since: Timestamp
    }

    private var free: Int
    private var used: [UInt16: Int] = [:]
    /// By worker.
    private var transfers: [Int: Transfer] = [:]
    /// Domains that have left their line and have not sent yet. No place is kept for them, because they may wait long for their site.
    private var called: Set<DomainIndex> = []
    private var turnEnds: [DomainIndex: Timestamp] = [:]
    private var lines: [UInt16: (domains: Deque<DomainIndex>, stalledSince: Timestamp?)] = [:]
    /// The domains in `lines`.
    private(set) var waiting: Set<DomainIndex> = []

    init(octets: Int) { free = octets }

    /// If false, no domain must wait.
    var isInUse: Bool { !transfers.isEmpty || !lines.isEmpty }

    // MARK: Lines

    /// Puts the domain in line if it may not send now.
    mutating func mustWait(_ domain: DomainIndex, tenant: UInt16, isUrgent: Bool) -> Bool {
        let isInTurn = lines[tenant] == nil || turnEnds[domain] != nil || called.contains(domain)
        if isInTurn, places(for: tenant) > 0 { return false }
        if waiting.insert(domain).inserted {
            // If others took the place while it was connecting, it gets the next one.
            let isFirst = called.remove(domain) != nil || isUrgent
            let position = isFirst ? 0 : lines[tenant]?.domains.count ?? 0
            lines[tenant, default: ([], nil)].domains.insert(domain, at: position)
        }
        return true
    }

    /// Ends the turns that are over, and takes one domain out of its line for each free place.
    mutating func takeTurns(now: Timestamp) -> [DomainIndex] {
        if !turnEnds.isEmpty { turnEnds = turnEnds.filter { $1 > now } }
        var next: [DomainIndex] = []
        // Tenants that use the least go first.
        for tenant in lines.keys.sorted(by: { (used[$0] ?? 0, $0) < (used[$1] ?? 0, $1) }) {
            for _ in 0..<places(for: tenant) {
                guard let domain = lines[tenant]?.domains.popFirst() else { break }
                next.append(domain)
            }
            if lines[tenant]?.domains.isEmpty == true { lines[tenant] = nil }
        }
        waiting.subtract(next)
        called.formUnion(next)
        return next
    }

    /// The waiting domains of the tenants that have begun no transfer for this long. Call it once per round.
    mutating func stalled(for patience: Duration, now: Timestamp) -> [DomainIndex] {
        var stalled: [DomainIndex] = []
        for (tenant, line) in lines {
            let since = line.stalledSince ?? now
            lines[tenant]?.stalledSince = since
            if now - since >= patience { stalled += line.domains }
        }
        return stalled
    }

    /// Its number may go to another domain.
    mutating func forget(_ domain: DomainIndex) { called.remove(domain) }

    // MARK: Memory

    mutating func enter(_ transfer: Transfer, worker: Int) {
        called.remove(transfer.domain)
        if turnEnds[transfer.domain] == nil { turnEnds[transfer.domain] = transfer.since + Self.turn }
        lines[transfer.tenant]?.stalledSince = nil
        transfers[worker] = transfer
        count(transfer, by: 1)
    }

    mutating func leave(worker: Int) -> Transfer? {
        guard let transfer = transfers.removeValue(forKey: worker) else { return nil }
        count(transfer, by: -1)
        return transfer
    }

    /// How many of the largest transfers the tenant may begin.
    private func places(for tenant: UInt16) -> Int {
        let spare = free * Self.usedPerFree - used[tenant, default: 0]
        // A transfer both adds to what is used and takes from what is free.
        return spare > 0 ? 1 + (spare - 1) / (Self.octetsMost * (Self.usedPerFree + 1)) : 0
    }

    private mutating func count(_ transfer: Transfer, by step: Int) {
        let octets = step * min(2 * transfer.messageOctets, Self.octetsMost)
        used[transfer.tenant, default: 0] += octets
        free -= octets
    }
}
