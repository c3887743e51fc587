import BlockLists
import ClusterInterface
import ClusterSharing
import MailValues
import ReplicatedFacts
import Synchronization

/// One process of a simulated member, with a table, a local list as its shared file, and a call.
struct SharingMember {
    /// What outlasts a restart.
    struct Machine {
        let identity: MemberIdentity
        let clock: @Sendable () -> Timestamp
        let disk = SimulatedDisk()
        var file: (content: ListFile, modified: Timestamp)?
        /// The records that this member has overwritten or removed.
        var replaced: [TableRecord] = []
    }

    var machine: Machine { didSet { list.update(machine.file?.content, modified: machine.file?.modified) } }
    let cluster: SharedCluster
    let table: ReplicatedTable
    let list: ListReplica
    var id: NodeID { machine.identity.id }

    init(_ machine: Machine, among all: [MemberIdentity], on network: CallNetwork) async {
        let own = machine.identity
        let roster = network.roster(of: own, among: all) { _, _ in false }
        self.machine = machine
        cluster = SharedCluster(alone: roster, store: machine.disk, lane: machine.disk, clock: machine.clock)
        table = ReplicatedTable(
            "t", capacity: 100, cluster: cluster, store: machine.disk, clock: machine.clock)
        list = ListReplica(LocalList(name: "list"), cluster: cluster)
        list.update(machine.file?.content, modified: machine.file?.modified)
        cluster.answer(ListReplica.callName) { [weak list] request, _ in list?.piece(for: request) ?? [] }
        cluster.answerCaller("echo", to: Int.self) { "\($1.name) \(own.name) \($0)" }
        network.members.withLock { [cluster] in $0[own.id] = cluster }
        await table.load()
    }

    /// Takes the place of gossip, which `ClusterSimulation` runs.
    func receiveOffer(of other: SharingMember) {
        for value in other.cluster.values(in: .localLists) where value.origin == other.id {
            let key = FactKey(SharedTable.localLists.factDescription.kind, value.key)
            let record = FactRecord(
                key: key, counter: 1, value: value.octets, lifetime: nil, stamp: machine.clock())
            cluster.tables.apply([.said(other.id, record, age: 0)], ownID: id)
        }
    }
}
