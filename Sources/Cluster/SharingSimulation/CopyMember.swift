import Agreement
import ClusterInterface
import ClusterSharing
import MailValues
import QueueCopies
import QueueEngine
import QueueStorage
import Synchronization
import Telemetry

/// One process of a member in `CopyWorld`. It stands for the schedule, and for the way to etcd.
final class CopyMember: CopyHost {
    /// What all processes of a world share.
    final class Surroundings: Sendable {
        let etcd = SimulatedEtcd()
        /// The members that do not reach etcd.
        let withoutEtcd = Mutex<Set<NodeID>>([])
        let ids = Atomic<UInt64>(0)
    }

    let identity: MemberIdentity
    let disk: SimulatedDisk
    let cluster: SharedCluster
    let restore: UInt64
    /// The messages that it would deliver.
    let scheduled: Mutex<Set<QueueID>>
    let takeOverTerms: TakeOverTerms
    private let agreement: Agreement
    private let verdicts: TermVerdicts
    private let world: Surroundings
    private let made = Mutex<CopyService?>(nil)

    var service: CopyService { made.withLock { $0! } }

    init(
        _ roster: SharedCluster.Roster, on disk: SimulatedDisk, restore: UInt64, terms: TakeOverTerms,
        life: UInt64,
        _ world: Surroundings, clock: @escaping @Sendable () -> Timestamp
    ) throws {
        (identity, self.disk, self.restore, self.world) = (roster.own, disk, restore, world)
        cluster = SharedCluster(alone: roster, store: disk, lane: disk, clock: clock)
        scheduled = Mutex(Set(disk.contents.envelopes.keys))
        takeOverTerms = terms
        var seams = Agreement.Seams(uptime: clock, clock: clock)
        let etcd = world.etcd.view { [id = roster.own.id] in !world.withoutEtcd.withLock { $0.contains(id) } }
        seams.etcd = { terms.usesEtcd ? etcd : nil }
        seams.restore = { restore }
        agreement = try Agreement(store: disk, cluster: cluster, seams)
        verdicts = try TermVerdicts(agreement, store: disk)
        var context = CopyContext(
            store: disk, cluster: cluster, coding: StoredEnvelopeCoding(), events: Silence(), uptime: clock,
            clock: clock)
        context.restore = restore
        context.origin = UptimeOrigin(boot: "simulated", at: Timestamp(milliseconds: 0))
        let service = CopyService(context, life: life)
        try service.load()
        made.withLock { $0 = service }
        service.attach(self)
    }

    var queue: [Envelope] { disk.contents.envelopes.values.filter { $0.drop == nil } }

    /// The messages that it may deliver at this moment.
    var deliverable: [QueueID] {
        let (envelopes, store) = (disk.contents.envelopes, service.store)
        return scheduled.withLock { $0 }.filter {
            envelopes[$0]?.holds.isEmpty == true && store.hasRight(to: $0)
        }.sorted()
    }

    /// What this member has of a message.
    func describe(_ id: QueueID) -> String {
        let queued = disk.envelope(id).map { "queued with holds \($0.holds.map(\.by))" } ?? "not queued"
        return "\(identity.name): \(queued), right \(service.store.hasRight(to: id)), "
            + "copy \(service.hasCopy(of: id)), void copy \(service.hasVoidCopy(of: id))"
    }

    var isConfirmed: Bool { true }
    var isScheduled: Bool { true }
    var storedMessages: Int { queue.count }
    func newID() -> QueueID { QueueID(high: 2, low: world.ids.add(1, ordering: .relaxed).newValue) }
    func policy(for envelope: Envelope) -> CopyPolicy { envelope.drop == nil ? .require : .local }
    func restrict(_ envelope: inout Envelope) {}
    func schedule(_ envelope: Envelope, content: [[UInt8]]) {
        scheduled.withLock { _ = $0.insert(envelope.id) }
    }
    func hasReceived(_ id: QueueID, from node: NodeID) -> Bool { false }

    func relinquish(_ ids: [QueueID]) -> [QueueID] {
        scheduled.withLock { $0.subtract(ids) }
        return []
    }

    func hold(_ ids: [QueueID], reason: String) async throws {
        for var envelope in ids.compactMap(disk.envelope) {
            envelope.add(Envelope.Hold(by: "doubt", reason: reason, since: envelope.acceptedAt))
            try await disk.commit([.amend(envelope)])
        }
    }

    func decide(_ wish: TermVerdict, about other: NodeID, usesEtcd: Bool) async throws(Undecided) -> Bool {
        try await verdicts.decide(wish, about: other, usesEtcd: usesEtcd)
    }

    func takeOverAlone(_ term: UInt64, from owner: NodeID) async throws(Undecided) -> Bool {
        try await verdicts.takeOverAlone(term, from: owner)
    }

    /// The work that follows a change of the members.
    func stepMembers() async {
        await agreement.step()
        await verdicts.step()
        await service.stepMembers()
    }
}

private final class Silence: EventSink {
    func write(_ line: [UInt8]) {}
}
