import Agreement
import ClusterInterface
import ClusterSharing
import CustomerObjects
import CustomerService
import MailValues
import Synchronization

/// The members of a `CustomerWorld`, their network and their etcd. It makes no random choice.
final class CustomerCluster {
    struct Member {
        let identity: MemberIdentity
        let disk: SimulatedDisk
        let cluster: SharedCluster
        let agreement: Agreement
        let directory: CustomerDirectory
        let log: ObjectLog

        var id: NodeID { identity.id }
    }

    private final class Partition: Sendable {
        let cutOff = Mutex<Set<NodeID>>([])
    }

    /// Enough for the slowest way: the voters change, a writer steps down, another claims and records its standbys.
    private static let roundsMost = 10

    let network = CallNetwork()
    let etcd: SimulatedEtcd?
    private(set) var voters: [Member] = []
    /// Like members of version 0.3.0, these take no part in the agreement until they restart.
    private(set) var older: Set<NodeID> = []
    private var predecessors: [NodeID: Set<NodeID>] = [:]
    private let partition = Partition()

    init(hasEtcd: Bool) { etcd = hasEtcd ? SimulatedEtcd() : nil }

    deinit { network.members.withLock { $0 = [:] } }

    var members: [Member] { voters.filter { !$0.identity.isWitness } }

    // MARK: Members

    func admit(
        _ identity: MemberIdentity, under delegation: Delegation?, replacing lost: NodeID? = nil,
        isOlder: Bool = false
    ) throws {
        if isOlder { older.insert(identity.id) }
        if let lost { predecessors[identity.id] = predecessors[lost, default: []].union([lost]) }
        voters.append(try start(identity, on: SimulatedDisk(), under: delegation))
        for voter in voters { updateRoster(of: voter) }
    }

    func remove(_ member: Member) {
        voters.removeAll { $0.id == member.id }
        older.remove(member.id)
        network.members.withLock { $0[member.id] = nil }
        for voter in voters { updateRoster(of: voter) }
    }

    @discardableResult
    func restart(_ member: Member) throws -> Member {
        older.remove(member.id)
        let new = try start(member.identity, on: member.disk, under: member.log.delegation)
        voters = voters.map { $0.id == new.id ? new : $0 }
        updateRoster(of: new)
        return new
    }

    private func start(
        _ identity: MemberIdentity, on disk: SimulatedDisk, under delegation: Delegation?
    ) throws -> Member {
        let clock: @Sendable () -> Timestamp = { [network] in network.now.withLock { $0 } }
        let cluster = SharedCluster(
            alone: .init(id: identity.id, name: identity.name), store: disk, lane: disk, clock: clock)
        var seams = Agreement.Seams(uptime: clock, clock: clock)
        let view = etcd?.view { [partition] in partition.cutOff.withLock { !$0.contains(identity.id) } }
        seams.etcd = { view }
        if older.contains(identity.id) { seams.membership = { nil } }
        let (agreement, directory) = (
            try Agreement(store: disk, cluster: cluster, seams), CustomerDirectory(clock: clock)
        )
        let log = ObjectLog(directory, store: disk, cluster: cluster, agreement: agreement, clock: clock)
        log.follow(delegation)
        network.members.withLock { $0[identity.id] = cluster }
        return Member(
            identity: identity, disk: disk, cluster: cluster, agreement: agreement, directory: directory,
            log: log)
    }

    /// Tells a member who is admitted, and whom it can reach.
    func updateRoster(of member: Member) {
        var roster = network.roster(of: member.identity, among: [], isCut: isCut)
        for var other in voters.map(\.identity) where other.id != member.id {
            other.isAlive = !isCut(member.id, other.id)
            if other.isWitness || member.identity.isWitness {
                roster.votingOnly.append(other)
            } else {
                roster.others.append(other)
            }
        }
        (roster.own, roster.predecessors, roster.withoutAgreement) = (member.identity, predecessors, older)
        roster.admitted = Set(roster.others.map(\.id) + [member.id])
        member.cluster.update(roster)
    }

    // MARK: Network

    /// It takes effect with the next `limitFrames`.
    func cutOff(_ ids: [NodeID]) { partition.cutOff.withLock { $0 = Set(ids) } }

    /// - Parameter count: For each link that is not cut, how many frames pass. Nil means all.
    func limitFrames(to count: () -> Int?) {
        var left: [[NodeID]: Int] = [:]
        for from in voters {
            for to in voters where to.id != from.id {
                if let count = isCut(from.id, to.id) ? 0 : count() { left[[from.id, to.id]] = count }
            }
        }
        network.framesLeft.withLock { [left] in $0 = left }
    }

    private func isCut(_ from: NodeID, _ to: NodeID) -> Bool {
        partition.cutOff.withLock { $0.contains(from) != $0.contains(to) }
    }

    // MARK: Work without faults

    /// Does the services' work until a writer has nothing left to do. Nil if none begins.
    func findWriter(without dead: NodeID? = nil) async -> Member? {
        cutOff(dead.map { [$0] } ?? [])
        limitFrames { nil }
        let living = voters.filter { $0.id != dead }
        for voter in living { updateRoster(of: voter) }
        for _ in 0..<Self.roundsMost {
            for voter in living { await voter.agreement.step() }
            for voter in living + living {
                await voter.log.lead()
                await replicate(from: voter)
            }
            let writers = living.filter(\.log.isLeading)
            if writers.count == 1, living.allSatisfy({ !$0.log.hasDuty }) { return writers[0] }
        }
        return nil
    }

    func replicate(from writer: Member) async {
        for member in members where writer.log.membersBehind.contains(member.id) {
            while await writer.log.send(to: member.id), writer.log.membersBehind.contains(member.id) {}
            if await member.log.fetchIfAsked() { _ = await writer.log.send(to: member.id) }
        }
    }
}
