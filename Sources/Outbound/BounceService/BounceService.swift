package import AdminProtocol
package import Bounces
import ClusterInterface
import ClusterSharing
import HostSystem
package import MailValues
import QueueEngine
package import Services
import Synchronization
import Telemetry
import Timers

/// Reads bounces and complaints, and keeps the suppression list equal on all members.
package final class BounceService: Service {
    enum ReportKind: String, CaseIterable { case bounce, feedback, unverified, notice }

    struct State {
        var settings = BounceSettings()
        var isOwnDomain: @Sendable (Domain) -> Bool = { _ in false }
        /// Entries for recipients that a host has refused. They are stored in the next round.
        var waiting: [Suppression] = []
        var lastFull: Timestamp?
        var loadFailure: StoreError?
        var firstComparison = FirstComparison()
    }

    /// Bounds `waiting`. A dropped recipient bounces again.
    static let backlogMost = 10_000
    private static let roundPause = Duration.milliseconds(250)
    private static let cleaningInterval = Duration.seconds(60)
    private static let comparisonInterval = Duration.seconds(5)
    private static let restPerComparison = 4
    private static let fullShownFor = Duration.seconds(3600)
    static let adviceIfFull =
        "raise `bounces.entries` on all nodes, or erase removed tenants, whose entries still count"

    /// A verified report says that a recipient does not exist, or has complained.
    package struct Objection: Sendable {
        package let recipient: Mailbox
        /// The envelope sender and the address in From.
        package let senders: [String]
        package let tenant: String?
        package let isComplaint: Bool
    }

    package typealias FormerOwner = (tenant: String?, period: ClosedRange<Timestamp>)

    package let objected = Hook<Objection, Void> { _ in }
    /// The name under which the list keeps an erased address. Nil for other addresses.
    package let pseudonym = Hook<ListAddress, ListAddress?> { _ in nil }
    /// What the erasures leave of an entry.
    package let afterErasing = Hook<Suppression, Suppression?> { $0 }
    /// The other lists that apply to an owner's mail after a domain has moved, with the time whose entries count.
    package let formerOwners = Hook<(tenant: String?, sender: Domain?), [FormerOwner]> { _ in [] }
    /// The same for any sender.
    package let allFormerOwners = Hook<String?, [FormerOwner]> { _ in [] }
    let list: SuppressionList
    let context: ServiceContext
    let state = Mutex(State())
    let broadcast: Broadcast
    let (storing, comparing) = (Wakeup(), Wakeup())
    let bounces: CounterTable<BounceClass>
    let lateBounces: CounterTable<BounceClass>
    let reports: CounterTable<ReportKind>
    let refusals: Counter
    private let lastRemoval: @Sendable (String) -> Timestamp?
    /// Lets intake skip the lock if nothing is configured.
    private let isConfigured = Atomic(false)

    /// - Parameter lastRemoval: When a tenant of that name was last removed.
    package init(
        _ context: ServiceContext, lastRemoval: @escaping @Sendable (String) -> Timestamp? = { _ in nil }
    ) {
        self.lastRemoval = lastRemoval
        (self.context, list) = (context, SuppressionList(store: context.store))
        broadcast = Broadcast(
            "suppress.put", cluster: context.cluster, timeout: ReplicatedTable.timeout,
            framing: RecordBatch.append)
        let metrics = context.metrics
        bounces = metrics.counters(
            "chappe_bounces_total", "Recipients for which delivery has failed permanently.", label: "class")
        lateBounces = metrics.counters(
            "chappe_async_bounces_total", "Failed recipients in verified bounces from other hosts.",
            label: "class")
        reports = metrics.counters(
            "chappe_reports_received_total", "Messages that arrived at report addresses.", label: "kind")
        refusals = metrics.counter(
            "chappe_suppressed_recipients_total",
            "Recipients that were refused or dropped because they are suppressed.")
        metrics.gauge("chappe_suppression_entries", "Entries of the suppression list.") { [list] in
            Double(list.count)
        }
        answerCalls()
    }

    /// - Parameter isOwnDomain: recipients in these domains are suppressed only by an operator.
    package func adopt(_ settings: BounceSettings, isOwnDomain: @escaping @Sendable (Domain) -> Bool) {
        state.withLock { ($0.settings, $0.isOwnDomain) = (settings, isOwnDomain) }
        isConfigured.store(settings.suppresses || settings.readsReports, ordering: .releasing)
        for loop in [storing, comparing] { loop.request() }
    }

    package var isOn: Bool { isConfigured.load(ordering: .acquiring) }

    /// Nil if the service is off.
    var settings: BounceSettings? { isOn ? state.withLock { $0.settings } : nil }

    var suppresses: Bool { settings?.suppresses == true }

    package var problems: [NodeStatus.Problem] {
        guard suppresses else { return [] }
        let (lastFull, loadFailure) = state.withLock { ($0.lastFull, $0.loadFailure) }
        if let loadFailure {
            return [
                .init(
                    .degraded, "the suppression list cannot be read (\(loadFailure))",
                    advice: "run `chappe store verify`")
            ]
        }
        if isFetching {
            return [
                .init(
                    .degraded,
                    "is fetching the suppression list (\(list.count) entries so far): outgoing mail gets 451",
                    advice: "wait; if the number does not grow, see `chappe members`")
            ]
        }
        guard let lastFull, context.clock() - lastFull < Self.fullShownFor else { return [] }
        return [
            .init(
                .degraded, "the suppression list was full in the last hour, and new entries were dropped",
                advice: Self.adviceIfFull)
        ]
    }

    /// A slow member delays only the loop that calls it. While the list is off, no timer runs.
    package func run() async {
        await withDiscardingTaskGroup { group in
            group.addTask(executorPreference: DiskExecutor.shared) { await self.keepStored() }
            group.addTask(executorPreference: DiskExecutor.shared) { await self.keepEqual() }
        }
    }

    private func keepStored() async {
        var hour: Int64?
        func timeout() -> Duration? { suppresses ? Self.cleaningInterval : nil }
        await storing.run(pause: Self.roundPause, timeout: timeout) {
            guard suppresses else { return }
            await storeWaiting()
            let now = context.expiry().now
            if list.isLoaded, exchange(&hour, with: now.milliseconds / 3_600_000) != hour {
                await list.dropObsolete(now: now)
            }
        }
    }

    private func keepEqual() async {
        await context.cluster.compareTables(every: Self.comparisonInterval) {
            guard await comparing.wait(until: { suppresses }) else { return false }
            await compareFirst()
            return true
        } fetch: { member in
            try await Task.sleep(for: compare(with: member))
        }
    }

    /// Returns the pause before the next comparison. After a failure, the next member is asked at once.
    func compare(with member: NodeID) async throws -> Duration {
        let start = ContinuousClock.now
        do { try await fetch(from: member) } catch let failure as CallFailure where failure == .noList {}
        // A full list never becomes equal to the others, and must not keep the disks busy.
        return (.now - start) * Self.restPerComparison
    }

    func storeWaiting() async {
        if !list.isLoaded {
            guard state.withLock({ $0.loadFailure == nil }) else { return }
            do { try list.load() } catch { return state.withLock { $0.loadFailure = error } }
        }
        _ = try? await suppress(state.withLock { exchange(&$0.waiting, with: []) })
    }

    /// The removal decides, not the tenant's start, because an operator may import the opt-outs before the tenant.
    func isOfEarlierTenant(_ tenant: String?, at time: Timestamp) -> Bool {
        tenant.flatMap(lastRemoval).map { time < $0 } ?? false
    }

    /// An entry for a recipient that has bounced or complained. Nil if the settings exclude it.
    ///
    /// A complaint about transactional mail stops all mail, or a sender could declare its way past every complaint.
    func entry(
        for recipient: Mailbox, _ reason: Suppression.Reason, note: String, message: QueueID,
        tenant: String? = nil, wasTransactional: Bool = false
    ) -> Suppression? {
        let (settings, isOwnDomain) = state.withLock { ($0.settings, $0.isOwnDomain) }
        guard settings.suppresses, !isOwnDomain(recipient.domain),
            !isOfEarlierTenant(tenant, at: message.time),
            let address = ListAddress(recipient.description)?.of(tenant)
        else { return nil }
        let (now, lifetime) = (
            context.clock(), reason == .bounce ? settings.bounceLifetime : settings.complaintLifetime
        )
        return Suppression(
            address, reason, at: now, expires: lifetime.map { now + $0 }, note: note,
            origin: message.description, scope: wasTransactional ? .all : .bulk)
    }

    /// Adds entries that come from `entry(for:)`, and returns their number.
    ///
    /// They never shorten or narrow an entry. A report about mail from before a removal does not undo the removal.
    func suppress(_ entries: [Suppression]) async throws(StoreError) -> Int {
        guard !entries.isEmpty else { return 0 }
        let outcome = try await change(entries) { entry, old in
            guard let old, !isOfEarlierTenant(entry.address.tenant, at: old.changedAt) else {
                return entry.after(old)
            }
            if old.reason == .removed {
                return QueueID(entry.origin).map { $0.time > old.changedAt } == true ? entry.after(old) : nil
            }
            return (old.applies(at: entry.changedAt) ? entry.extending(old) : entry)?.after(old)
        }
        broadcast.send(outcome.records)
        for entry in outcome.records.compactMap(Suppression.init(record:)) {
            var event = Event(.suppression, at: entry.changedAt, message: QueueID(entry.origin))
            event.add("action", "add")
            event.add("tenant", entry.address.tenant)
            event.add("rcpt_to", .list([entry.address.description]))
            event.add("reason", entry.reason.rawValue)
            event.add("scope", entry.scope.rawValue)
            event.add("expires", entry.expires.map { Moment($0).description })
            context.events.write(event.encoded())
        }
        return outcome.records.count
    }

    func change(
        _ entries: [Suppression], isMerge: Bool = false,
        decide: (Suppression, Suppression.Stamp?) -> Suppression?
    ) async throws(StoreError) -> SuppressionList.Outcome {
        let countMost = state.withLock { $0.settings.entriesMost }
        let outcome = try await list.change(
            entries.compactMap { afterErasing($0) }, countMost: countMost, isMerge: isMerge, decide: decide)
        if outcome.droppedCount > 0, entries.contains(where: { $0.reason != .removed }) {
            state.withLock { $0.lastFull = context.clock() }
        }
        return outcome
    }
}

extension Suppression {
    /// An entry with the later end and the wider scope of both. Nil if `old` has these already.
    fileprivate func extending(_ old: Stamp) -> Suppression? {
        let isLonger = reason != old.reason && Stamp(record: record)?.expires ?? old.expires > old.expires
        guard isLonger || scope == .all && old.scope == .bulk else { return nil }
        return Suppression(
            address, isLonger ? reason : old.reason, at: changedAt,
            expires: isLonger ? expires : old.isForever ? nil : old.expires, note: note, origin: origin,
            scope: old.scope == .all ? .all : scope)
    }

    /// The same entry, dated so that it replaces `old` even if another node's clock is ahead.
    func after(_ old: Stamp?) -> Suppression {
        var entry = self
        entry.changedAt = changedAt.after(old?.changedAt)
        return entry
    }
}
