package import ClusterInterface
import MailValues
import Synchronization

/// Several members in memory, named `node1`, `node2`, …. All of them see a published value at once.
package final class FakeCluster: Sendable {
    fileprivate struct Slot: Hashable {
        var table: SharedTable
        var key: [UInt8]
        var origin: NodeID
    }

    fileprivate struct State {
        var members: [MemberIdentity]
        var values: [Slot: (octets: [UInt8], expires: Timestamp)] = [:]
        var entries: [OrderedTable: [OrderedEntry]] = [:]
        var revision: UInt64 = 1
        var witnessCalls: Set<String> = []
        var handlers: [NodeID: [String: ClusterAccess.Handler]] = [:]
    }

    package let clock: ManualClock
    fileprivate let state: Mutex<State>

    /// The witnesses follow the other members.
    package init(members count: Int = 1, witnesses: Int = 0, clock: ManualClock = ManualClock()) {
        self.clock = clock
        let members = (1...count + witnesses).compactMap { number in
            NodeID(octets: repeatElement(UInt8(number), count: NodeID.sizeOctets)).map {
                MemberIdentity(id: $0, name: "node\(number)", isAlive: true, isWitness: number > count)
            }
        }
        state = Mutex(State(members: members))
    }

    package subscript(index: Int) -> any ClusterAccess { FakeMember(self, index) }

    /// Calls to a dead member fail. The first living member is responsible for every task.
    package func setAlive(_ isAlive: Bool, member index: Int) {
        state.withLock { $0.members[index].isAlive = isAlive }
    }

    package func setParked(_ isParked: Bool, member index: Int) {
        state.withLock { $0.members[index].isParked = isParked }
    }

    /// The member runs, but no call reaches it.
    package func unlink(member index: Int) {
        state.withLock { ($0.members[index].isAlive, $0.members[index].isUnlinked) = (false, true) }
    }

    package func putOnDetour(member index: Int) { state.withLock { $0.members[index].isOnDetour = true } }

    package func add(_ text: String, to table: OrderedTable, lifetime: Duration? = nil) {
        lift(text, from: table)
        let now = clock.now
        let entry = OrderedEntry(
            text: text, reason: "test", by: "operator", addedAt: now, expires: lifetime.map { now + $0 })
        state.withLock {
            $0.entries[table, default: []].append(entry)
            $0.revision += 1
        }
    }

    package func lift(_ text: String, from table: OrderedTable) {
        removeEntries(in: table) { $0.text == text }
    }

    fileprivate func removeEntries(in table: OrderedTable, where isGone: (OrderedEntry) -> Bool) {
        state.withLock {
            guard $0.entries[table, default: []].contains(where: isGone) else { return }
            $0.entries[table]?.removeAll(where: isGone)
            $0.revision += 1
        }
    }
}

private final class FakeMember: ClusterAccess {
    let cluster: FakeCluster
    let index: Int

    init(_ cluster: FakeCluster, _ index: Int) {
        self.cluster = cluster
        self.index = index
    }

    var ownMember: MemberIdentity { voters[index] }
    var members: [MemberIdentity] { ownMember.isWitness ? [ownMember] : voters.filter { !$0.isWitness } }
    var voters: [MemberIdentity] { cluster.state.withLock { $0.members } }

    func member(responsibleFor task: String) -> MemberIdentity { members.first { $0.isAlive } ?? ownMember }

    func publish(_ octets: [UInt8], key: [UInt8], in table: SharedTable, lifetime: Duration) {
        precondition(key.count <= SharedValue.keyOctetsLongest && octets.count <= SharedValue.octetsLongest)
        let slot = FakeCluster.Slot(table: table, key: key, origin: ownMember.id)
        let expires = cluster.clock.now + lifetime
        cluster.state.withLock { $0.values[slot] = (octets, expires) }
    }

    func values(key: [UInt8], in table: SharedTable) -> [SharedValue] {
        values(in: table).filter { $0.key == key }
    }

    func values(in table: SharedTable) -> [SharedValue] {
        let now = cluster.clock.now
        let all = cluster.state.withLock { $0.values }
        return all.filter { $0.key.table == table && $0.value.expires > now }
            .map { SharedValue(origin: $0.key.origin, key: $0.key.key, octets: $0.value.octets) }
    }

    func entries(in table: OrderedTable) -> [OrderedEntry] {
        expire(table)
        return cluster.state.withLock { $0.entries[table] ?? [] }
    }

    func revision(of table: OrderedTable) -> UInt64 {
        expire(table)
        return cluster.state.withLock { $0.revision }
    }

    private func expire(_ table: OrderedTable) {
        let now = cluster.clock.now
        cluster.removeEntries(in: table) { entry in entry.expires.map { $0 <= now } ?? false }
    }

    func answer(_ name: String, with handler: @escaping Handler) {
        let id = ownMember.id
        cluster.state.withLock { $0.handlers[id, default: [:]][name] = handler }
    }

    func allowWitnesses(toCall prefix: String) {
        cluster.state.withLock { _ = $0.witnessCalls.insert(prefix) }
    }

    func call(
        _ name: String, on member: NodeID, _ request: [UInt8], timeout: Duration
    ) async throws(CallFailure) -> [UInt8] {
        let isOpen = cluster.state.withLock { $0.witnessCalls.contains { name.hasPrefix($0) } }
        guard (isOpen ? voters : members).contains(where: { $0.id == member && $0.isAlive }),
            let handler = cluster.state.withLock({ $0.handlers[member]?[name] })
        else { throw CallFailure("no answer") }
        let answer = try await handler(request, ownMember)
        guard max(request.count, answer.count) <= CallLimits.octetsLongest else {
            throw CallFailure("the request or the answer is too large")
        }
        return answer
    }
}
