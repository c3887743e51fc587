package import MailValues

/// One moment on the steady clock and on the wall clock.
package struct GrantTime: Sendable {
    let now: Timestamp
    private let ahead: Int64

    package init(now: Timestamp, wallTime: Timestamp) {
        (self.now, ahead) = (now, wallTime.milliseconds - now.milliseconds)
    }

    func wall(_ time: Timestamp) -> Int64 { time.milliseconds + ahead }
}

/// Gets connections and tokens from etcd for what delivery needs. It does no I/O.
///
/// The shell runs rounds. Each starts with `begin`. Then it sends each request of `next`, passes the answer to `handle`, and
/// gives `takeUpdate` to the `Pacer`. A round reads the records of each `PaceKey` in use, and writes those of this process.
package struct GrantMachine: Sendable {
    package enum Request: Sendable, Equatable {
        case createLease(seconds: Int)
        case renewLease(Int64)
        /// Deletes the records that are bound to it.
        case revokeLease(Int64)
        /// All records whose names begin with one of these.
        case read([String])
        case write([GrantWrite])
    }

    package enum Answer: Sendable, Equatable {
        /// It was created or renewed.
        case lease(Int64)
        case noLease
        /// For each prefix.
        case records([[GrantRecord]], revision: Int64)
        /// For each write, whether its condition held.
        case written([Bool])
        /// The request may or may not have an effect, now or later.
        case failed
    }

    /// etcd allows 128 operations in a transaction, and a key needs up to five.
    static let keysPerRequest = 24
    static let renewalInterval = Duration.seconds(1)
    static let shortLeaseSeconds = 5
    /// Records without mail are still read this often, because etcd may have been restored from a snapshot.
    static let quietLongest = Duration.seconds(60)

    private struct Lease: Sendable {
        let seconds: Int
        var id: Int64?
        var renewAt = Timestamp(milliseconds: 0)
        /// It was renewed since the last read. Without this, a slow etcd would get only renewals, for ever.
        var isRenewed = false

        func isDue(at now: Timestamp) -> Bool { id == nil || (renewAt <= now && !isRenewed) }
    }

    private struct Lane: Sendable {
        let folder: String
        var demand = Demand()
        var turns = ConnectionTurns()
        var account = RateAccount()
        /// Set if its last round had no mail and wrote nothing.
        var quietUntil: Timestamp?
        /// What delivery has got, without the tokens.
        var reported: Grant?
    }

    private enum Step: Sendable {
        case revoking
        case leasing(isLong: Bool, askedAt: Timestamp)
        case reading([PaceKey])
        case writing([(key: PaceKey, write: GrantWrite)])
    }

    private let process: String
    private let node: String
    private var formerLease: Int64?
    /// Binds the claims. A frozen process keeps its connections open, so they stay claimed for this long.
    private var long: Lease
    /// Binds the places in the queues.
    private var short = Lease(seconds: shortLeaseSeconds)
    private var lanes: [PaceKey: Lane] = [:]
    private var due: [(key: PaceKey, folder: String)] = []
    private var step: Step?
    private var hasFailed = false
    private var update = GrantUpdate()

    /// - Parameters:
    ///   - process: Different for each start of each node, and always of the same length.
    ///   - formerLease: That of an earlier process whose connections are certainly closed.
    package init(process: String, node: String, linger: Duration, formerLease: Int64?) {
        (self.process, self.node, self.formerLease) = (process, node, formerLease)
        long = Lease(seconds: Int(linger.components.seconds))
    }

    /// The lease that binds the claims.
    package var lease: Int64? { long.id }

    /// Forgets what it has granted. The next round writes the prior use and the open connections to etcd.
    package mutating func restart(from use: PriorUse, at time: GrantTime) {
        for key in Set(lanes.keys).union(use.counts.keys) {
            lanes[key] = Lane(folder: GrantView.folder(of: key))
            if let counts = use.counts[key] { lanes[key]?.account.restart(from: counts, at: time) }
        }
        (update, long.renewAt, short.renewAt) = (GrantUpdate(), time.now, time.now)
    }

    package mutating func begin(_ demands: [PaceKey: Demand], at time: GrantTime) {
        for key in Set(lanes.keys).union(demands.keys) {
            let demand = demands[key] ?? Demand()
            lanes[key, default: Lane(folder: GrantView.folder(of: key))].demand = demand
            lanes[key]?.account.note(demand, at: time)
        }
        due = lanes.lazy.filter {
            $1.quietUntil ?? time.now <= time.now || $1.demand.isActive || $1.account.isOver(at: time)
        }
        .map { (key: $0, folder: $1.folder) }.sorted { $0.folder < $1.folder }
        (step, hasFailed, long.isRenewed, short.isRenewed) = (nil, false, false, false)
    }

    /// Nil ends the round.
    package mutating func next(now: Timestamp) -> Request? {
        guard !hasFailed else { return nil }
        if case .writing(let writes) = step { return .write(writes.map(\.write)) }
        if let formerLease {
            step = .revoking
            return .revokeLease(formerLease)
        }
        for (lease, isLong) in [(long, true), (short, false)] where lease.isDue(at: now) {
            step = .leasing(isLong: isLong, askedAt: now)
            return lease.id.map { .renewLease($0) } ?? .createLease(seconds: lease.seconds)
        }
        guard !due.isEmpty else { return nil }
        let keys = Array(due.suffix(Self.keysPerRequest))
        due.removeLast(keys.count)
        (step, long.isRenewed, short.isRenewed) = (.reading(keys.map(\.key)), false, false)
        return .read(keys.map(\.folder))
    }

    package mutating func handle(_ answer: Answer, at time: GrantTime) {
        switch (step.take(), answer) {
        case (.revoking, .noLease): formerLease = nil
        case (.leasing(let isLong, let askedAt), .lease(let id)):
            leased(id, isLong: isLong, askedAt: askedAt, now: time.now)
        case (.leasing(isLong: false, _), .noLease): short.id = nil
        case (.leasing(isLong: true, _), .noLease):
            long.id = nil
            for key in lanes.keys {
                lanes[key]?.turns.lose()
                report(key)
            }
        case (.reading(let keys), .records(let found, let revision)) where found.count == keys.count:
            let writes = zip(keys, found).flatMap { key, records in
                plan(key, records, revision: revision, at: time).map { (key, $0) }
            }
            if !writes.isEmpty { step = .writing(writes) }
        case (.writing(let writes), .written(let results)) where results.count == writes.count:
            for ((key, write), isDone) in zip(writes, results) where isDone { written(write, key) }
        default:
            // A lease that has ended fails a whole write, so the next round renews both first.
            (hasFailed, long.renewAt, short.renewAt) = (true, time.now, time.now)
        }
    }

    package mutating func takeUpdate() -> GrantUpdate { exchange(&update, with: GrantUpdate()) }

    /// † The term counts from the request, because etcd may have answered long before the answer arrives.
    private mutating func leased(_ id: Int64, isLong: Bool, askedAt: Timestamp, now: Timestamp) {
        let renewAt = now + Self.renewalInterval
        guard isLong else { return (short.id, short.renewAt, short.isRenewed) = (id, renewAt, true) }
        (long.id, long.renewAt, long.isRenewed) = (id, renewAt, true)
        let life = Duration.seconds(long.seconds)
        update.term = GrantTerm(closeAt: askedAt + life * 3 / 5, resetAt: askedAt + life * 4 / 5)
    }

    private mutating func plan(
        _ key: PaceKey, _ records: [GrantRecord], revision: Int64, at time: GrantTime
    ) -> [GrantWrite] {
        guard var lane = lanes.removeValue(forKey: key) else { return [] }
        let view = GrantView(folder: lane.folder, process: process, revision: revision, records)
        let claims = lane.turns.plan(lane.demand, view, node: node, now: time.now)
        let connections = lane.demand.limits.connections.map { _ in lane.turns.allowed }
        var writes = (claims + lane.account.plan(lane.demand, view, connections: connections, at: time))
            .compactMap { $0 }
        for index in writes.indices where writes[index].kind != .rates {
            writes[index].lease = (writes[index].kind == .connections ? long.id : short.id) ?? 0
        }
        let isQuiet = writes.isEmpty && !lane.demand.isActive && lane.turns.allowed == 0
        lane.quietUntil = isQuiet ? time.now + Self.quietLongest : nil
        if isQuiet, !view.hasOwnRecord, lane.account.isOver(at: time) {
            update.ended.append(key)
            return []
        }
        lanes[key] = lane
        report(key)
        return writes
    }

    private mutating func written(_ write: GrantWrite, _ key: PaceKey) {
        switch write.kind {
        case .connections: lanes[key]?.turns.written()
        case .rates: lanes[key]?.account.written()
        case .waitsForConnection, .waitsForRate, nil: return
        }
        report(key)
    }

    private mutating func report(_ key: PaceKey) {
        guard let tokens = lanes[key]?.account.takeTokens(), let lane = lanes[key] else { return }
        var grant = Grant(
            connections: lane.turns.allowed, spareCount: lane.account.spareCount,
            exhausted: lane.account.exhausted, holders: lane.turns.holders)
        let hasTokens = tokens != Metered(Grant.Tokens())
        // Delivery looks at all its sites for each update.
        guard hasTokens || grant != lane.reported else { return }
        lanes[key]?.reported = grant
        grant.tokens = hasTokens ? tokens : update.changed[key]?.tokens ?? tokens
        update.changed[key] = grant
    }
}

extension Demand {
    fileprivate var isActive: Bool {
        readyCount > 0 || openCount > 0
            || Meter.allCases.contains { tokens[$0].count > 0 || tokens[$0].usedCount > 0 }
    }
}
