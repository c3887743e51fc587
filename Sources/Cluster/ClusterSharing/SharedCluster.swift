import AdminProtocol
package import ClusterInterface
import Cryptography
package import MailValues
import Membership
package import QueueEngine
import Synchronization
package import Timers

/// A node's `ClusterAccess`. It lasts as long as the process, while memberships begin and end.
package final class SharedCluster: ClusterAccess {
    /// The members as this node sees them.
    package struct Roster: Sendable {
        package var own: MemberIdentity
        /// Without witnesses and members that have left. Empty on a witness.
        package var others: [MemberIdentity] = []
        /// The members with which this node only votes: the witnesses or, on a witness, all others.
        package var votingOnly: [MemberIdentity] = []
        /// All witnesses: also this node, and those that have left.
        package var witnesses: Set<NodeID> = []
        /// Members whose version has no shared tables and no calls.
        package var older: Set<NodeID> = []
        /// Members that are not known to run version 0.4.0 or later.
        package var withoutAgreement: Set<NodeID> = []
        /// The evicted members whose place each member has taken with a replacement token.
        package var predecessors: [NodeID: Set<NodeID>] = [:]
        /// This node and those of `others` that have not left, by this node's store. Empty outside a cluster.
        package var admitted: Set<NodeID> = []
        /// Nodes that have left or were evicted. A member whose admission has not arrived is not among them.
        package var departed: Set<NodeID> = []
        /// The cluster's id, and the address at which the members reach this node. Nil outside a cluster.
        package var place: (cluster: String, address: IPAddress)?
        /// Queues a frame on the bulk channel. Returns false if the queue is full.
        package var send: @Sendable ([UInt8], NodeID) -> Bool = { _, _ in false }

        package init(id: NodeID, name: String) { own = MemberIdentity(id: id, name: name, isAlive: true) }

        /// `admitted` with the witnesses.
        package var admittedVoters: Set<NodeID> { admitted.union(votingOnly.map(\.id)) }

        fileprivate var sortedMembers: [MemberIdentity] { (others + [own]).sorted { $0.name < $1.name } }

        fileprivate func voter(_ id: NodeID) -> MemberIdentity? {
            others.first { $0.id == id } ?? votingOnly.first { $0.id == id }
        }
    }

    private struct TableReference { weak var table: ReplicatedTable? }

    package let tables: SharedTables
    package let ordered: OrderedEntries
    private let watchers = Mutex<[Wakeup]>([])
    private let calls = MemberCalls()
    private let replicated = Mutex<[String: TableReference]>([:])
    private let witnessCalls = Mutex<Set<String>>([])
    private let alone: Roster
    private let roster: Mutex<Roster>
    /// The filter reads them for each message, so they are sorted only once.
    private let sortedMembers: Mutex<[MemberIdentity]>

    /// Reads this node's stored values, and waits for the disk. `alone` applies outside a cluster.
    ///
    /// - Parameter orderClock: Decides when the operator's entries expire.
    package init(
        alone: Roster, store: any QueueStore, lane: any Lane, clock: @escaping @Sendable () -> Timestamp,
        orderClock: (@Sendable () -> Timestamp)? = nil
    ) {
        self.alone = alone
        roster = Mutex(alone)
        sortedMembers = Mutex(alone.sortedMembers)
        tables = SharedTables(store: store, lane: lane, clock: clock)
        ordered = OrderedEntries(clock: orderClock ?? clock)
    }

    // MARK: Members

    package func update(_ new: Roster) {
        let old = roster.withLock { roster in
            sortedMembers.withLock { $0 = new.sortedMembers }
            return exchange(&roster, with: new)
        }
        if (old.others, old.votingOnly, old.withoutAgreement, old.departed, old.place?.cluster) != (
            new.others, new.votingOnly, new.withoutAgreement, new.departed, new.place?.cluster
        ) {
            for watcher in watchers.withLock({ $0 }) { watcher.request() }
        }
        let living = Set((new.others + new.votingOnly).filter(\.isAlive).map(\.id) + [new.own.id])
        calls.endCalls { !living.contains($0) }
        tables.setHasOlderMembers(!new.older.isEmpty)
    }

    package func wakeForMembers(_ watcher: Wakeup) { watchers.withLock { $0.append(watcher) } }

    package func endMembership() {
        tables.restart(publisher: nil)
        update(alone)
    }

    package var ownMember: MemberIdentity { roster.withLock { $0.own } }

    package var admitted: (own: NodeID, members: Set<NodeID>) { roster.withLock { ($0.own.id, $0.admitted) } }

    package var currentRoster: Roster { roster.withLock { $0 } }

    package var members: [MemberIdentity] { sortedMembers.withLock { $0 } }

    package var voters: [MemberIdentity] {
        roster.withLock { $0.others + $0.votingOnly + [$0.own] }.sorted { $0.name < $1.name }
    }

    /// False if this node or that member is a witness.
    package func sharesMail(with member: NodeID) -> Bool {
        roster.withLock { !$0.own.isWitness && !$0.witnesses.contains(member) }
    }

    /// Rendezvous hashing: if a member fails, only its own tasks move.
    package func member(responsibleFor task: String) -> MemberIdentity {
        let roster = roster.withLock { $0 }
        func rank(_ member: MemberIdentity) -> [UInt8] { SHA256.digest(of: member.id.octets + task.utf8) }
        let able = roster.others.filter { $0.isAlive && !roster.older.contains($0.id) }
        guard !able.isEmpty else { return roster.own }
        return able.map { (member: $0, rank: rank($0)) }
            .reduce((member: roster.own, rank: rank(roster.own))) {
                $0.rank.lexicographicallyPrecedes($1.rank) ? $0 : $1
            }.member
    }

    // MARK: Tables

    func register(_ table: ReplicatedTable, as name: String) {
        replicated.withLock { $0[name] = TableReference(table: table) }
    }

    package func replicatedTable(_ name: String) -> ReplicatedTable? {
        replicated.withLock { $0[name]?.table }
    }

    /// Requests a round when the members change, or when another member or an order changes one of the tables.
    package func wake(_ watcher: Wakeup, for shared: [SharedTable], _ entries: OrderedTable) {
        wakeForMembers(watcher)
        for table in shared { tables.wake(watcher, for: table) }
        ordered.wake(watcher, for: entries)
    }

    package func publish(_ octets: [UInt8], key: [UInt8], in table: SharedTable, lifetime: Duration) {
        tables.publish(octets, key: key, in: table, lifetime: lifetime)
    }

    package func values(key: [UInt8], in table: SharedTable) -> [SharedValue] {
        tables.values(key: key, in: table, ownID: ownMember.id)
    }

    package func values(in table: SharedTable) -> [SharedValue] {
        tables.values(key: nil, in: table, ownID: ownMember.id)
    }

    package func entries(in table: OrderedTable) -> [OrderedEntry] {
        ordered.rows(in: table).map {
            OrderedEntry(
                text: $0.text, reason: $0.reason, by: $0.by, addedAt: $0.addedAt.timestamp,
                expires: $0.expires?.timestamp)
        }
    }

    package func revision(of table: OrderedTable) -> UInt64 { ordered.revision(of: table) }

    // MARK: Calls

    package func answer(_ name: String, with handler: @escaping Handler) { calls.answer(name, with: handler) }

    func answerQuickly(_ name: String, with handler: @escaping Handler) {
        calls.answer(name, isQuick: true, with: handler)
    }

    package func allowWitnesses(toCall prefix: String) { witnessCalls.withLock { _ = $0.insert(prefix) } }

    private func allows(_ name: String, between own: MemberIdentity, and other: MemberIdentity) -> Bool {
        !(own.isWitness || other.isWitness) || witnessCalls.withLock { $0.contains { name.hasPrefix($0) } }
    }

    package func call(
        _ name: String, on member: NodeID, _ request: [UInt8], timeout: Duration
    ) async throws(CallFailure) -> [UInt8] {
        let roster = roster.withLock { $0 }
        if member == roster.own.id {
            return try await calls.call(name, on: member, request, timeout: timeout) {
                loopBack($0, as: roster.own)
                return true
            }
        }
        guard let other = roster.voter(member) else { throw .unknown }
        guard allows(name, between: roster.own, and: other) else { throw .witness }
        guard other.isAlive else { throw .unreachable }
        guard !roster.older.contains(member) else { throw .older }
        return try await calls.call(name, on: member, request, timeout: timeout) {
            roster.send($0.octets, member)
        }
    }

    /// Call it when the link to a member has lost frames, so that no caller waits for its timeout.
    package func endCalls(to member: NodeID) { calls.endCalls { $0 == member } }

    private func loopBack(_ frame: CallFrame, as own: MemberIdentity) {
        calls.receive(frame, from: own) { self.loopBack($0, as: own) }
    }

    /// Handles a `CallFrame` without blocking. `peer` is the owner of the link, and `age` the time in transit.
    package func receive(_ octets: [UInt8], from peer: NodeID, age: Duration) {
        let roster = roster.withLock { $0 }
        guard let member = roster.voter(peer),
            let frame = CallFrame(octets: octets),
            frame.body.count <= CallLimits.octetsLongest,
            // A node that was frozen must not act on a request that the caller has reported as failed.
            frame.kind != .request || age <= .milliseconds(frame.timeoutMilliseconds)
        else { return }
        guard frame.kind != .request || allows(frame.name, between: roster.own, and: member) else {
            _ = roster.send(frame.failed(.witness).octets, peer)
            return
        }
        calls.receive(frame, from: member) { _ = roster.send($0.octets, peer) }
    }
}
