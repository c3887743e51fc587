import DequeModule
import MailValues
import QueueEngine

/// Limits the memory of large messages that are being sent. A host that reads slowly keeps one piece there for minutes.
///
/// Domains that find no room wait in one line for each share, and take turns by rank.
struct TransferRoom: Sendable {
    /// Measured for one piece of a message, its encoded copy, and what is read ahead.
    static let octetsMost = 640 << 10
    /// While others wait, a domain may begin transfers for this long.
    static let turn = Duration.seconds(5)
    /// A share may use this many times the room that is still free, so that some is left for the others.
    private static let usedPerFree = 3
    /// One part in this many is kept for shares that have no transfer.
    private static let roomPerReserve = 8

    /// One tenant's mail for the outside, or for its own servers.
    struct Share: Sendable, Hashable {
        var tenant: UInt16 = 0
        var isIncoming = false
    }

    struct Transfer: Sendable {
        let domain: DomainIndex
        let share: Share
        let messageOctets: Int
        let since: Timestamp
    }

    private struct Line {
        /// Others took their place while they were connecting, so they get the next one.
        var overtaken: Deque<DomainIndex> = []
        var others = TurnQueue()
        var stalledSince: Timestamp?

        var isEmpty: Bool { overtaken.isEmpty && others.isEmpty }
        mutating func popFirst() -> DomainIndex? { overtaken.popFirst() ?? others.popFirst() }
    }

    private let reserve: Int
    private var free: Int
    private var used: [Share: Int] = [:]
    /// By worker.
    private var transfers: [Int: Transfer] = [:]
    /// Domains that have left their line and have not sent yet. No place is kept for them, because they may wait long for their site.
    private var called: Set<DomainIndex> = []
    private var turnEnds: [DomainIndex: Timestamp] = [:]
    private var lines: [Share: Line] = [:]
    /// The domains in `lines`.
    private(set) var waiting: Set<DomainIndex> = []

    init(octets: Int) { (free, reserve) = (octets, octets / Self.roomPerReserve) }

    /// If false, no domain must wait.
    var isInUse: Bool { !transfers.isEmpty || !lines.isEmpty }

    // MARK: Lines

    /// Puts the domain in line if it may not send now.
    mutating func mustWait(_ domain: DomainIndex, in share: Share, rank: MailStream.Rank) -> Bool {
        let isInTurn = lines[share] == nil || turnEnds[domain] != nil || called.contains(domain)
        if isInTurn, places(for: share) > 0 { return false }
        guard waiting.insert(domain).inserted else { return true }
        if called.remove(domain) != nil {
            lines[share, default: Line()].overtaken.append(domain)
        } else {
            lines[share, default: Line()].others.append(domain, TurnQueue.Seat(rank: rank))
        }
        return true
    }

    /// Ends the turns that are over, and returns the shares that have a line. Those that use the least come first.
    mutating func beginRound(now: Timestamp) -> [Share] {
        if !turnEnds.isEmpty { turnEnds = turnEnds.filter { $1 > now } }
        func order(_ share: Share) -> (Int, Int, UInt16) {
            (used[share] ?? 0, share.isIncoming ? 0 : 1, share.tenant)
        }
        return lines.keys.sorted { order($0) < order($1) }
    }

    /// Takes the next domain out of the line, and lets it begin a turn.
    mutating func callNext(in share: Share) -> DomainIndex? {
        guard let domain = lines[share]?.popFirst() else { return nil }
        if lines[share]?.isEmpty == true { lines[share] = nil }
        waiting.remove(domain)
        called.insert(domain)
        return domain
    }

    /// The shares with a line that have begun no transfer for this long. Call it once per round.
    mutating func stalled(for patience: Duration, now: Timestamp) -> Set<Share> {
        var stalled: Set<Share> = []
        for share in Array(lines.keys) {
            let since = lines[share]?.stalledSince ?? now
            lines[share]?.stalledSince = since
            if now - since >= patience { stalled.insert(share) }
        }
        return stalled
    }

    /// A domain that was called loses its turn.
    mutating func forget(_ domain: DomainIndex) { called.remove(domain) }

    // MARK: Memory

    mutating func enter(_ transfer: Transfer, worker: Int) {
        called.remove(transfer.domain)
        if turnEnds[transfer.domain] == nil { turnEnds[transfer.domain] = transfer.since + Self.turn }
        lines[transfer.share]?.stalledSince = nil
        transfers[worker] = transfer
        count(transfer, by: 1)
    }

    mutating func leave(worker: Int) -> Transfer? {
        guard let transfer = transfers.removeValue(forKey: worker) else { return nil }
        count(transfer, by: -1)
        return transfer
    }

    /// How many of the largest transfers the share may begin.
    func places(for share: Share) -> Int {
        let used = used[share, default: 0]
        let spare = (free - reserve) * Self.usedPerFree - used
        guard spare > 0 else { return used == 0 && free > 0 ? 1 : 0 }
        // A transfer both adds to what is used and takes from what is free.
        return 1 + (spare - 1) / (Self.octetsMost * (Self.usedPerFree + 1))
    }

    private mutating func count(_ transfer: Transfer, by step: Int) {
        let octets = step * min(2 * transfer.messageOctets, Self.octetsMost)
        used[transfer.share, default: 0] += octets
        free -= octets
    }
}
