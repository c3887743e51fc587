import Campaigns
import ClusterInterface
import ClusterSharing
import Delivery
import FilterValues
import HostSystem
package import MailValues
package import QueueEngine
import ReplicatedFacts
import Synchronization

/// The last `chappe campaign drop` of each campaign. All members store it, so one that was down deletes its mail later.
final class CampaignDrops: Sendable {
    private struct Contact {
        var alive = Set<NodeID>()
        var checked = Uptime.start
        var interrupted = Uptime.start
    }

    static let countMost = 1024
    private static let compareInterval = Duration.seconds(5)
    /// After an interruption, the regular comparison has fetched all missed drops within this time.
    static let catchUpTime = Duration.seconds(30)
    /// A longer time between two ticks means that the process was stopped.
    static let tickGapLongest = Duration.seconds(3)

    private let table: ReplicatedTable
    private let cluster: any ClusterAccess
    private let knowledge: SharedKnowledge
    private let dispatcher: Dispatcher
    /// The keys of the drops that may cover queued mail.
    private let pending = Mutex<Set<UInt64>>([])
    private let catchUp: CatchUp
    private let contact = Mutex(Contact())

    init(
        knowledge: SharedKnowledge, dispatcher: Dispatcher, cluster: any ClusterAccess, store: any QueueStore
    ) {
        self.knowledge = knowledge
        self.dispatcher = dispatcher
        self.cluster = cluster
        table = ReplicatedTable("campaign-drops", capacity: Self.countMost, cluster: cluster, store: store) {
            knowledge.clock().wall
        } check: {
            if DropRecord(octets: $0) == nil { throw RecordError.malformed }
        }
        catchUp = CatchUp(table)
        table.watch { [weak self] records in self?.pending.withLock { $0.formUnion(records.map(\.key)) } }
    }

    func load() async { await table.load() }

    /// Exchanges drops with the members until the task is cancelled.
    func run() async { await table.run(comparingEvery: Self.compareInterval, isUrgent: true) }

    func keep(_ drop: DropRecord) async -> StoreError? {
        var drop = drop
        let key = TableRecord.key(for: drop.fingerprint.description)
        // The revocation may have expired since the last drop.
        drop.revokedAt = drop.revokedAt ?? table[key].flatMap { DropRecord(octets: $0.value)?.revokedAt }
        table.set(drop.octets, for: key)
        return await table.flush()
    }

    /// Whether this node may have missed a drop, because it or a member was away recently. Call it once a second.
    @discardableResult
    func checkContact() -> Bool {
        let (alive, now) = (Set(cluster.members.filter(\.isAlive).map(\.id)), knowledge.clock().uptime)
        return contact.withLock {
            if alive != $0.alive || now - $0.checked > Self.tickGapLongest {
                $0.interrupted = now
                catchUp.interrupt()
            }
            ($0.alive, $0.checked) = (alive, now)
            return now - $0.interrupted < Self.catchUpTime
        }
    }

    /// Returns false if a drop may still be missing, because no member has answered since an interruption.
    @discardableResult
    func fetch(waiting limit: Duration) async -> Bool {
        guard checkContact(), cluster.members.count > 1 else { return true }
        return await catchUp.fetch(waiting: limit)
    }

    /// Makes the next `carryOut` apply the drops of this campaign again.
    func repeatDrops(of fingerprint: Fingerprint) {
        let keys = table.records.filter {
            DropRecord(octets: $0.value)?.fingerprint.matches(fingerprint) == true
        }.map(\.key)
        pending.withLock { $0.formUnion(keys) }
    }

    /// Deletes the mail of pending drops. After an error, or if a message is busy, a drop stays pending.
    func carryOut() async throws(OperationError) {
        var left = pending.withLock { exchange(&$0, with: []) }
        defer { pending.withLock { $0.formUnion(left) } }
        for key in left {
            if let drop = table[key].flatMap({ DropRecord(octets: $0.value) }) {
                let basis = knowledge.basis(ofCampaign: drop.fingerprint)
                let report = try await delete(drop) { drop.covers($0, basis: basis) }
                if report.busy > 0 { continue }
            }
            left.remove(key)
        }
    }

    /// Drops the messages that are held for the campaign and fit. Any member can write a record in any name, so
    /// the mail stays recoverable on all nodes.
    func delete(
        _ drop: DropRecord, where fits: @escaping @Sendable (Envelope) -> Bool
    ) async throws(OperationError) -> OperationReport {
        let ids = dispatcher.bearers(of: drop.fingerprint)
        let isInForce = knowledge.isInForce(drop.fingerprint)
        let order = OperationOrder(
            .delete, by: drop.by, reason: drop.reason, member: drop.member ?? OperationOrder.unnamedMember)
        return try await withTaskExecutorPreference(DiskExecutor.shared) { () async throws(OperationError) in
            try await dispatcher.carryOut(order, on: .ids(ids)) {
                $0.envelope.isHeld(for: drop.fingerprint, isInForce: isInForce) && fits($0.envelope)
            }
        }
    }
}

extension Envelope {
    /// A hold keeps the name of the first campaign. A second one that is in force keeps the message held as well.
    package func isHeld(for campaign: Fingerprint, isInForce: Bool) -> Bool {
        guard let named = campaignHold?.campaign else { return false }
        return campaign.matches(named) || isInForce && fingerprints.contains(where: campaign.matches)
    }
}

extension DropRecord {
    /// A node that missed the campaign too holds its mail after the drop. That mail is covered only while the campaign
    /// has the same basis: a new order may hold messages that the operator did not mean.
    func covers(_ envelope: Envelope, basis current: UInt64?) -> Bool {
        guard envelope.acceptedAt <= at, let hold = envelope.campaignHold else { return false }
        // Freed mail is deleted only if it was held again before the drop.
        if let revokedAt, envelope.acceptedAt < revokedAt {
            return revokedAt <= hold.since && hold.since <= at
        }
        return hold.since <= at || (basis != nil && basis == current)
    }
}
