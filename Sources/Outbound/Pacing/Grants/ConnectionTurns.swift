import MailValues

/// Decides how many of a provider's connections this process claims, and when it gives them to others.
struct ConnectionTurns: Sendable {
    /// A process with mail gives a connection to one that has none after this long.
    static let turn = Duration.seconds(10)
    /// A process without mail keeps it this long, because each change of hands leaves it unused for a moment.
    static let idleTurn = Duration.seconds(2)
    /// A free connection is left to each process that is ahead in the queue for this long. That process may be dead.
    static let precedence = Duration.milliseconds(400)

    /// What delivery may use. † The claim in etcd is never lower.
    private(set) var allowed = 0
    private(set) var holders: [String] = []
    /// What `allowed` becomes if the last write succeeds.
    private var asked: Int?
    private var turnStart = Timestamp(milliseconds: 0)
    private var freeSince: Timestamp?

    mutating func plan(_ demand: Demand, _ view: GrantView, node: String, now: Timestamp) -> [GrantWrite?] {
        // Delivery may still open this many, until it gets the next update.
        let used = max(allowed, demand.openCount)
        asked = nil
        guard let configured = demand.limits.connections else {
            allowed = 0
            return [view.write(.connections, nil), view.write(.waitsForConnection, nil)]
        }
        allowed = min(allowed, view.own(.connections).flatMap { ConnectionClaim($0.value) }?.count ?? 0)
        let queue = Queue(view, configured: configured, used: used)
        holders = Set(queue.claims.values.map(\.node)).sorted()
        // Delivery opens connections a few at a time, so it cannot use many more than it has.
        let wanted = min(queue.limit, demand.openCount + min(demand.readyCount, demand.openCount + 1))
        let kept = min(wanted, kept(by: queue, hasMail: demand.readyCount > 0, now: now))
        let isShrinking = kept < used
        allowed = kept
        freeSince = queue.free > 0 && wanted > used ? freeSince ?? now : nil
        if let freeSince, now - freeSince >= Self.precedence * (queue.aheadCount - queue.free + 1) {
            asked = used + max(1, min(wanted - used, queue.free / (queue.rivals.count + 1)))
            if kept == 0 { turnStart = now }
        }
        let claim = ConnectionClaim(count: asked ?? used, limit: configured, node: node)
        // A process that gives a connection up goes to the end of the queue.
        let waits = wanted > claim.count && !isShrinking
        return [
            view.write(.connections, claim.count > 0 ? claim.value : nil, gains: asked != nil),
            view.write(.waitsForConnection, waits ? [] : nil),
        ]
    }

    mutating func written() { allowed = asked.take() ?? allowed }

    /// The lease has ended, and with it the claim.
    mutating func lose() { (allowed, asked) = (0, nil) }

    private mutating func kept(by queue: Queue, hasMail: Bool, now: Timestamp) -> Int {
        guard queue.free >= 0 else { return max(0, min(allowed, queue.limit - queue.claimedCount)) }
        guard queue.free == 0, !queue.rivals.isEmpty else { return allowed }
        guard hasMail || now - turnStart < Self.idleTurn else { return 0 }
        let askerCount = Set(queue.claims.keys).union(queue.rivals).count + 1
        let fair = (queue.limit + askerCount - 1) / askerCount
        guard allowed <= fair else { return fair }
        guard now - turnStart >= Self.turn, queue.rivals.contains(where: { queue.claims[$0] == nil }) else {
            return allowed
        }
        turnStart = now
        return max(0, allowed - 1)
    }

    /// The other processes at one provider.
    private struct Queue {
        let claims: [String: ConnectionClaim]
        let claimedCount: Int
        /// The lowest that any of them has configured.
        let limit: Int
        let free: Int
        /// Those that want more connections.
        let rivals: [String]
        /// The rivals with fewer connections than this process, or with as many and a longer wait.
        let aheadCount: Int

        init(_ view: GrantView, configured: Int, used: Int) {
            let claims = view.others(.connections).compactMapValues { ConnectionClaim($0.value) }
            let waiting = view.others(.waitsForConnection)
            let place = (used, view.own(.waitsForConnection)?.revision ?? .max)
            self.claims = claims
            claimedCount = claims.values.reduce(0) { $0 + $1.count }
            limit = claims.values.map(\.limit).reduce(configured, min)
            free = limit - claimedCount - used
            rivals = Array(waiting.keys)
            aheadCount = waiting.count { (claims[$0.key]?.count ?? 0, $0.value.revision) < place }
        }
    }
}
