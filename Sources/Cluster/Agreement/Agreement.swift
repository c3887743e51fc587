package import ClusterInterface
package import MailValues
package import QueueEngine
import Services
import Synchronization
package import Telemetry
package import Timers

/// Answers "who has X now": a durable register for each name, changed by compare-and-set.
///
/// etcd decides where the cluster has it, and otherwise a vote of the members. See decision 44.
package final class Agreement: Service {
    /// The cluster as this node knows it.
    package struct Membership: Sendable {
        let cluster: String
        let own: NodeID
        let members: [MemberIdentity]
        let departed: Set<NodeID>?

        /// - Parameter departed: Nodes that have left or were evicted. Nil stands for all that are not in `members`,
        ///   which is right only if no admission can be missed.
        package init(cluster: String, own: NodeID, members: [MemberIdentity], departed: Set<NodeID>?) {
            (self.cluster, self.own, self.departed) = (cluster, own, departed)
            self.members = members.filter { departed?.contains($0.id) != true }
        }

        func hasLeft(_ node: NodeID) -> Bool {
            departed?.contains(node) ?? !members.contains { $0.id == node }
        }

        var etcdKey: String { "agreement/\(cluster)" }
    }

    /// What the service needs of its node. The defaults suit virtual time.
    package struct Seams: Sendable {
        /// It must go on while the process is frozen, and never jump.
        let uptime: @Sendable () -> Timestamp
        let clock: @Sendable () -> Timestamp
        /// Nil while this node uses no etcd. The members need not agree on that.
        package var etcd: @Sendable () -> (any EtcdRegisters)? = { nil }
        /// Zero, or a number that changes each time the store is restored or repaired.
        package var restore: @Sendable () -> UInt64 = { 0 }
        /// False until the members have confirmed that this node was neither evicted nor restored.
        package var isConfirmed: @Sendable () -> Bool = { true }
        /// It returns nil outside a cluster. Without it, the members are those of the `ClusterAccess`.
        package var membership: (@Sendable () -> Membership?)?
        /// Whether a call has failed because the member's version does not know it.
        package var isUnsupported: @Sendable (CallFailure) -> Bool = { _ in false }
        /// Waits for a random time of at most this length.
        package var backOff: @Sendable (Duration) async -> Void = { _ in }

        package init(uptime: @escaping @Sendable () -> Timestamp, clock: @escaping @Sendable () -> Timestamp)
        {
            (self.uptime, self.clock) = (uptime, clock)
        }
    }

    struct State {
        /// As it is on the disk.
        var record: VoterRecord?
        /// The newest table that this node has seen. It may never be decided.
        var latest: RegisterTable?
        var decided: RegisterTable?
        /// Members whose version cannot vote.
        var older: Set<NodeID> = []
        /// Steps in a row that have found work to do.
        var unsettledSteps = 0
        /// Steps in a row whose ballots have all failed.
        var failedSteps = 0
        /// The members at the last step that asked all of them.
        var settledMembers: [MemberIdentity] = []
        /// When a step first found each of the living members that do not vote.
        var withoutVoteSince: [NodeID: Timestamp] = [:]
        /// Whether a task of this node has the `proposalTurn`.
        var isProposing = false
        /// Requests that wait for this node's disk.
        var waitingRequests = 0
        var watchers: [Wakeup] = []
        /// When each member last called this voter.
        var calledAt: [NodeID: Timestamp] = [:]
        /// The start of the process, or the last change of the voters.
        var countsCallsSince: Timestamp
    }

    /// Request a round when the members change.
    package let changes = Wakeup()
    let store: any QueueStore
    let cluster: any ClusterAccess
    let seams: Seams
    let state: Mutex<State>
    let (recordTurn, proposalTurn) = (Slots(1), Slots(1))

    /// Reads this node's record, and waits for the disk. With a damaged record, the node becomes a new voter.
    package init(store: any QueueStore, cluster: any ClusterAccess, _ seams: Seams) throws(StoreError) {
        var record: VoterRecord?
        try store.notes(under: Self.recordKey) { _, octets in
            record = VoterRecord(octets: octets)
            return false
        }
        (self.store, self.cluster, self.seams) = (store, cluster, seams)
        state = Mutex(State(record: record, latest: record?.table, countsCallsSince: seams.uptime()))
        answerSilenceCalls()
        cluster.allowWitnesses(toCall: Self.call)
        cluster.answer(Self.call) { [weak self] octets, caller async throws(CallFailure) in
            guard let self, let request = VoterRequest(octets: octets) else {
                throw CallFailure("the request is malformed")
            }
            state.withLock { $0.calledAt[caller.id] = seams.uptime() }
            do {
                var answer = try await answer(request)
                answer.isProposing = state.withLock { $0.isProposing }
                return answer.octets
            } catch { throw CallFailure("\(error)") }
        }
    }

    package func add(to metrics: MetricRegistry) {
        metrics.gauge(
            "chappe_agreement_voters", "Members that store the decisions on queues, the writer and addresses."
        ) {
            [weak self] in Double(self?.table(\.decided)?.fullVoters.count ?? 0)
        }
        metrics.gauge("chappe_agreement_by_etcd", "1 if etcd makes the next decision, 0 if the members vote.")
        {
            [weak self] in self?.table(\.decided)?.isInEtcd == true ? 1 : 0
        }
    }

    /// False while a member runs a version that cannot vote, and for a moment after a join.
    package var includesAllMembers: Bool {
        guard let membership, let voters = latest?.voters else { return false }
        return membership.members.allSatisfy { member in
            !isOlder(member.id) && voters.contains { $0.node == member.id }
        }
    }

    /// After a join, the cluster can do without one of its earlier members only once this is true.
    package var isFullVoter: Bool {
        guard let voter = ownRecord?.voter else { return false }
        return table(\.decided)?.fullVoters.contains(voter) == true
    }

    /// True while only two members vote, and one of them is down. A node that joins then cannot vote yet.
    package var isOneOfTwoDown: Bool {
        guard let voters = latest?.fullVoters.map(\.node), voters.count == 2 else { return false }
        return membership?.members.contains { voters.contains($0.id) && !$0.isAlive } == true
    }

    /// A decided value from memory, which may be outdated. After a start it is empty until enough members answer.
    package func known(_ name: String) -> Register { table(\.decided)?[name] ?? Register() }

    /// Requests a round whenever `known` may have changed.
    package func wake(_ watcher: Wakeup) { state.withLock { $0.watchers.append(watcher) } }

    /// The value after all decisions that were complete when the call began.
    package func read(_ name: String) async throws(Undecided) -> Register { try await decide { _ in }[name] }

    /// Changes a register if it still has this epoch. Returns what holds afterwards, which may be another member's value.
    package func replace(
        _ name: String, epoch: UInt64, with value: [UInt8]
    ) async throws(Undecided) -> Register {
        try await decide { if $0[name].epoch == epoch { $0.set(name, to: value) } }[name]
    }

    var membership: Membership? {
        if let read = seams.membership { return read() }
        return Membership(cluster: "", own: cluster.ownMember.id, members: cluster.voters, departed: nil)
    }

    var latest: RegisterTable? { table(\.latest) }
    var ownRecord: VoterRecord? { state.withLock { $0.record } }

    func isOlder(_ node: NodeID) -> Bool { state.withLock { $0.older.contains(node) } }

    /// The tables of a former cluster do not count.
    private func table(_ choose: (State) -> RegisterTable?) -> RegisterTable? {
        let cluster = membership?.cluster
        return state.withLock { $0.record?.cluster == cluster ? choose($0) : nil }
    }

    func learn(_ table: RegisterTable, isDecided: Bool) {
        let watchers: [Wakeup] = state.withLock { state in
            if table.isNewer(than: state.latest) { state.latest = table }
            guard isDecided, table.isNewer(than: state.decided) else { return [] }
            state.decided = table
            return state.watchers
        }
        for watcher in watchers { watcher.request() }
    }
}
