package import AdminProtocol
import ClusterInterface
import ClusterSharing
import Cryptography
package import CustomerObjects
import Figures
import HostSystem
package import MailValues
package import QueueEngine
package import Services
import Synchronization
import Telemetry
import Timers

/// Counts the mail of each tenant by day, exactly once, also across a crash.
///
/// Each event adds a line to a journal, in the event's own commit. Soon after, one commit adds the journal to
/// the totals and deletes it. The members replicate the totals, so they outlive the node that counted them.
///
/// A node cannot know whether its disk is an old snapshot. So each run has its own totals, and of two versions of a
/// total the one with more events wins, not the later one.
package final class UsageService: Service, LedgerWatcher {
    struct Line: Sendable {
        let key: [UInt8]
        let source: String
        let tenant: String
        let day: String
        let usage: Usage

        var octets: [UInt8] {
            var octets: [UInt8] = []
            octets.reserveCapacity(64)
            octets += tenant.utf8
            octets.append(0x20)
            usage.write(day: day, to: &octets)
            return octets
        }

        var tenantDay: TenantDay {
            TenantDay(tenant: tenant, start: MonthUsage.tenantStart(in: source), day: day)
        }

        var emptyTotal: MonthUsage {
            MonthUsage(source: source, tenant: tenant, month: String(day.prefix(7)))
        }
    }

    struct TenantDay: Hashable {
        let tenant: String
        let start: Timestamp?
        let day: String
    }

    /// What the index has about a record of the table.
    private struct Indexed {
        let lastDay: String
        let tenantStart: Timestamp?

        /// False for the record of an earlier tenant of the same name.
        func counts(since start: Timestamp?) -> Bool {
            guard let start, let tenantStart else { return true }
            return tenantStart >= start
        }
    }

    /// A total's record in the table. A fold can change one total for each message, so it hashes and parses this once.
    private struct Published {
        let key: UInt64
        let record: TableRecord?
        let total: MonthUsage?

        init(_ key: UInt64, in table: ReplicatedTable) {
            (self.key, record) = (key, table[key])
            total = record.flatMap { MonthUsage(octets: $0.value) }
        }
    }

    private struct State {
        var journal: [Line] = []
        /// The outgoing recipients that are not in the table yet.
        var unpublished: [TenantDay: Int] = [:]
        /// The keys in the table by tenant and month.
        var keys: [String: [String: [UInt64: Indexed]]] = [:]
        var isLoaded = false
        /// The totals that a failed commit may have changed, as they were before it.
        var doubtful: [String: MonthUsage] = [:]
        /// The progress of each total that this run has stored, by its key in the table.
        var storedProgress: [UInt64: Int] = [:]
        /// Since the last `sendFolded`: the keys of the changed totals, and the outgoing recipients of each tenant.
        var folded: (keys: Set<UInt64>, sent: [String: Int]) = ([], [:])
    }

    /// For each run of a node, tenant and month with mail. Beyond it, the oldest months are dropped.
    static let recordsMost = 2_000_000
    /// Between two folds. A lost disk loses the counts of this time.
    private static let pauses = Duration.milliseconds(20)...Duration.seconds(5)
    /// Each changed total is stored and sent, so their rate needs a limit.
    private static let pausePerTenant = Duration.milliseconds(5)
    /// How long a report or a stop waits for the other members.
    private static let membersWait = Duration.seconds(1)
    static let tableName = "usage"
    static let (journalPrefix, totalPrefix) = (Array("usage/journal/".utf8), Array("usage/run/".utf8))
    /// Version 0.3.0 has one source for all runs. Its keys do not name it.
    static let (oldSourceKey, oldTotalPrefix) = (
        Array("usage/source".utf8), Array("usage/total/".utf8)
    )

    private let context: ServiceContext
    private let directory: CustomerDirectory
    private let table: ReplicatedTable
    private let catchUp: TableFetch
    private let source: String
    private let oldSource: String?
    private let state = Mutex(State())
    private let last = Atomic<UInt64>(0)
    private let wakeup = Wakeup()
    private let folding = SerialTasks<Void>()

    /// Reads the journal on the caller's thread.
    package init(_ context: ServiceContext, _ directory: CustomerDirectory) {
        (self.context, self.directory) = (context, directory)
        table = ReplicatedTable(
            Self.tableName, capacity: Self.recordsMost, cluster: context.cluster, store: context.store,
            clock: context.clock)
        catchUp = TableFetch(table)
        var random = SecureRandom()
        source = random.octets(count: 8).hexDigits
        oldSource = Self.oldSource(in: context.store)
        for line in Self.journal(in: context.store, oldSource: oldSource ?? source) { add(line) }
        table.watch { [weak self] in self?.index($0) }
        directory.countSending { [weak self] in self?.sentToday(by: $0) ?? 0 }
    }

    package func addition(for line: [UInt8]) -> Addition? {
        guard directory.hasTenants, !EventLine.isHandedOver(line) else { return nil }
        let day = String(decoding: line.dropFirst(EventLine.timeOffset).prefix(10), as: UTF8.self)
        let counted = Usage.byTenant(of: line).filter {
            !directory.isOfEarlierTenant($0.tenant, line, now: context.clock())
        }
        let entries = counted.map { tenant, usage in
            let number = last.add(1, ordering: .relaxed).newValue
            let source = MonthUsage.source(run: source, tenantStart: directory.start(ofTenant: tenant))
            return Line(
                key: Self.journalPrefix + source.utf8 + number.bigEndianOctets, source: source,
                tenant: tenant,
                day: day, usage: usage)
        }
        guard !entries.isEmpty else { return nil }
        return (
            entries.map { .note(key: $0.key, value: $0.octets) },
            { for entry in entries { self.add(entry) } }
        )
    }

    private func add(_ line: Line) {
        state.withLock { state in
            state.journal.append(line)
            let sent = line.usage[.sentRecipients]
            if sent > 0 { state.unpublished[line.tenantDay, default: 0] += sent }
        }
        wakeup.request()
    }

    package func run() async {
        guard await directory.waitUntilUsed() else { return }
        await withDiscardingTaskGroup { group in
            group.addTask(executorPreference: DiskExecutor.shared) { [self] in
                await fold()
                await table.run(comparingEvery: .seconds(60), hasBackups: true)
            }
            await wakeup.run(pause: .zero) {
                let tenants = Set(state.withLock { $0.journal }.lazy.map(\.tenant)).count
                await fold()
                let needsHurry =
                    !context.cluster.otherMembers.isEmpty && state.withLock { $0.doubtful.isEmpty }
                sendFolded()
                try? await Task.sleep(
                    for: needsHurry ? Self.pause(afterTenants: tenants) : Self.pauses.upperBound)
            }
        }
        // The node may never start again. This task is cancelled, so the calls need another one.
        await Task { await share() }.value
        await table.flush()
    }

    /// One member gets the totals at once. The others need them before the table's next round only for a quota.
    func sendFolded() {
        let folded = state.withLock { exchange(&$0.folded, with: ([], [:])) }
        guard context.cluster.members.count > 1 else { return }
        for (tenant, sent) in folded.sent {
            guard let quota = directory.dailyQuota(ofTenant: tenant) else { continue }
            let rest = quota - sentToday(by: tenant)
            if table.push(afterUsing: sent, ofLimit: TableRecord.key(for: tenant), rest: rest) { return }
        }
        table.backUp(folded.keys)
    }

    static func pause(afterTenants count: Int) -> Duration {
        min(pauses.lowerBound + pausePerTenant * count, pauses.upperBound)
    }

    package func handOver() async {
        await fold()
        await table.handOver()
    }

    private func share() async {
        await fold()
        _ = await Timeout.answer(within: Self.membersWait) { await self.table.pushAndWait() }
    }

    /// Exchanges the counts with the other members and stores them, so that no later report shows less.
    func synchronize() async {
        await share()
        if await !catchUp.fetch(waiting: Self.membersWait), !context.cluster.otherMembers.isEmpty {
            await catchUp.renew(waiting: Self.membersWait)
        }
        await table.flush()
    }

    /// Adds the journal to the totals.
    func fold() async {
        await folding.run(on: DiskExecutor.shared) { [self] in
            if !state.withLock({ exchange(&$0.isLoaded, with: true) }) {
                await table.load()
                publishTotals()
            }
            let lines = state.withLock { exchange(&$0.journal, with: []) }
            guard !lines.isEmpty else { return }
            do throws(StoreError) { try await fold(lines) } catch {
                state.withLock { $0.journal += lines }
                wakeup.request()
            }
        }
    }

    private func fold(_ lines: [Line]) async throws(StoreError) {
        var totals = state.withLock { $0.doubtful }
        var published: [String: Published] = [:]
        let names = lines.map(\.emptyTotal.name)
        for (line, name) in zip(lines, names) where totals[name] == nil {
            let (empty, known) = (line.emptyTotal, Published(TableRecord.key(for: name), in: table))
            totals[name] = try total(like: empty, known)
            published[name] = known
        }
        state.withLock { [totals] in $0.doubtful = totals }
        for (line, name) in zip(lines, names) {
            totals[name]?.days[line.day, default: Usage()].add(line.usage)
        }
        try await context.store.commit(
            totals.values.map { .note(key: key(of: $0), value: $0.octets) }
                + lines.map { .note(key: $0.key, value: nil) })
        for (name, total) in totals {
            let (key, progress) = (published[name]?.key ?? total.key, total.progress)
            state.withLock { $0.storedProgress[key] = progress }
            publish(total, over: published[name])
            state.withLock { _ = $0.folded.keys.insert(key) }
        }
        state.withLock { state in
            state.doubtful = [:]
            for line in lines where line.usage[.sentRecipients] > 0 {
                state.unpublished[line.tenantDay]? -= line.usage[.sentRecipients]
                state.folded.sent[line.tenant, default: 0] += line.usage[.sentRecipients]
            }
            state.unpublished = state.unpublished.filter { $0.value > 0 }
        }
    }

    /// The total that a fold adds to. For this run, it reads the store only if the table differs from it.
    private func total(like empty: MonthUsage, _ known: Published) throws(StoreError) -> MonthUsage {
        let isOfThisRun = empty.source.hasPrefix(source)
        if isOfThisRun, state.withLock({ $0.storedProgress[known.key] }) == known.total?.progress {
            return empty.raised(to: known.total)
        }
        let stored = try context.store.note(key(of: empty)).flatMap(MonthUsage.init) ?? empty
        // A snapshot that includes the memory sets even this run back.
        return isOfThisRun ? stored.raised(to: known.total) : stored
    }

    /// A crash can come between a commit of the totals and the table's own.
    private func publishTotals() {
        for month in Set([0, 28].map { (context.clock() - .seconds($0 * 86_400)).rfc3339.prefix(7) }) {
            for prefix in [Self.oldTotalPrefix, Self.totalPrefix] {
                context.store.readRecords(under: prefix + month.utf8) { _, octets in
                    guard let total = MonthUsage(octets: octets) else { throw RecordError.malformed }
                    publish(total)
                }
            }
        }
    }

    private func publish(_ total: MonthUsage, over earlier: Published? = nil) {
        let known =
            earlier.flatMap { table[$0.key] == $0.record ? $0 : nil } ?? Published(total.key, in: table)
        guard let (value, time) = total.write(over: known.record, known: known.total) else { return }
        table.set(value, for: known.key, writtenAt: time)
    }

    // MARK: In the store

    /// Deletes totals on all members. `isErased` gets the tenant and the earliest time that a total can be about.
    package func erase(where isErased: (String, Timestamp) -> Bool) async throws {
        func isChosen(_ octets: [UInt8]) -> Bool {
            guard let total = MonthUsage(octets: octets.prefix { $0 != 0x0A }) else { return false }
            return isErased(
                total.tenant, max(total.start, MonthUsage.tenantStart(in: total.source) ?? total.start))
        }
        await fold()
        var changes: [QueueChange] = []
        for prefix in [Self.oldTotalPrefix, Self.totalPrefix] {
            try context.store.notes(under: prefix) { key, octets in
                if isChosen(octets) { changes.append(.note(key: key, value: nil)) }
                return true
            }
        }
        if !changes.isEmpty { try await context.store.commit(changes) }
        try await table.empty { isChosen($0.value) }
    }

    static func oldSource(in store: any QueueStore) -> String? {
        (try? store.note(oldSourceKey)).map { String(decoding: $0, as: UTF8.self) }
    }

    static func journal(in store: any QueueStore, oldSource: String) -> [Line] {
        var lines: [Line] = []
        store.readRecords(under: journalPrefix) { key, value in
            let words = String(decoding: value, as: UTF8.self).split(separator: " ", maxSplits: 2).map(
                String.init)
            guard words.count == 3 else { throw RecordError.malformed }
            // The line stays with its run, which may have counted it after a snapshot.
            let run = String(decoding: key.dropFirst(journalPrefix.count).dropLast(8), as: UTF8.self)
            lines.append(
                Line(
                    key: key, source: run.isEmpty ? oldSource : run, tenant: words[0],
                    day: words[1], usage: Usage(text: words[2])))
        }
        return lines
    }

    private func key(of total: MonthUsage) -> [UInt8] {
        total.source == oldSource
            ? Self.oldTotalPrefix + "\(total.month) \(total.tenant) ".utf8
            : Self.totalPrefix + "\(total.month) \(total.tenant) \(total.source)".utf8
    }

    // MARK: Reading

    private func index(_ records: [TableRecord]) {
        for record in records {
            guard let total = MonthUsage(octets: record.value.prefix { $0 != 0x0A }) else { continue }
            let day = String(
                decoding: record.value.split(separator: 0x0A).last?.prefix(10) ?? [], as: UTF8.self)
            let entry = Indexed(lastDay: day, tenantStart: MonthUsage.tenantStart(in: total.source))
            state.withLock {
                $0.keys[total.tenant, default: [:]][total.month, default: [:]].merge(
                    CollectionOfOne((record.key, entry))
                ) {
                    $0.lastDay > $1.lastDay ? $0 : $1
                }
            }
        }
    }

    /// The other members' share is a few seconds old.
    private func sentToday(by tenant: String) -> Int {
        let day = String(context.clock().rfc3339.prefix(10))
        let today = TenantDay(tenant: tenant, start: directory.start(ofTenant: tenant), day: day)
        let (keys, own) = state.withLock {
            ($0.keys[tenant]?[String(day.prefix(7))] ?? [:], $0.unpublished[today] ?? 0)
        }
        let current = keys.lazy.filter { $0.value.lastDay >= day && $0.value.counts(since: today.start) }
        return current.map(\.key).reduce(own) { sum, key in
            let line = table[key]?.value.split(separator: 0x0A).last { $0.starts(with: day.utf8) }
            return sum
                + Usage(text: String(decoding: line?.dropFirst(11) ?? [], as: UTF8.self))[.sentRecipients]
        }
    }

    /// - Parameter start: Leaves out the earlier tenants of the name. The provider gets them too, because it bills them.
    func report(
        of tenant: String?, since start: Timestamp? = nil, from first: String, to last: String
    ) -> UsageReport {
        let all = state.withLock { state in tenant.map { [$0: state.keys[$0] ?? [:]] } ?? state.keys }
        var report = UsageReport()
        for (name, months) in all where (try? ObjectKind.tenant.name(from: name)) == name {
            var days: [String: Usage] = [:]
            for (month, keys) in months where month >= first.prefix(7) && month <= last.prefix(7) {
                for (day, usage) in keys.filter({ $0.value.counts(since: start) }).keys.flatMap({
                    table[$0].flatMap { MonthUsage(octets: $0.value) }?.days ?? [:]
                })
                where day >= first && day <= last && Moment(day + "T00:00:00Z") != nil {
                    days[day, default: Usage()].add(usage)
                }
            }
            report.rows += days.map {
                UsageReport.Row(
                    day: $0, tenant: name,
                    counts: Dictionary(uniqueKeysWithValues: zip(Usage.names, $1.counts)))
            }
        }
        report.rows.sort { ($0.day, $0.tenant) < ($1.day, $1.tenant) }
        return report
    }

    package var operations: [AdminOperation] {
        [
            Routes.usage.answerRaw { [self] request in
                let today = String(context.clock().rfc3339.prefix(10))
                let first = try max(request.day("from") ?? today.prefix(8) + "01", request.firstDayOfTenant)
                let (tenant, last) = try (
                    request.caller.tenant(naming: request.parameter("tenant")), request.day("to") ?? today
                )
                await synchronize()
                let report = await withTaskExecutorPreference(DiskExecutor.shared) {
                    self.report(
                        of: tenant, since: request.caller.tenant?.since.timestamp, from: first, to: last)
                }
                switch request.parameter("format") ?? "json" {
                case "json": return .json(report)
                case "csv": return .text(report.csv, type: "text/csv; charset=utf-8")
                default: throw AdminProblem(.badRequest, "`format` must be json or csv")
                }
            }
        ]
    }
}

extension AdminRequest {
    fileprivate var firstDayOfTenant: String { String(caller.tenant?.since.description.prefix(10) ?? "") }
}
