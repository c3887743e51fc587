package import AdminProtocol
import ClusterInterface
import ClusterSharing
import Cryptography
package import CustomerObjects
import Figures
import HostSystem
import MailValues
package import QueueEngine
package import Services
import Synchronization
import Telemetry
import Timers

/// Counts what becomes of outgoing mail, exactly once, also across a crash.
///
/// As for usage, each event goes into a journal in its own commit, each run of a node has its own counts, and all members
/// keep them. They are too many for a `ReplicatedTable`, so a `SheetStore` keeps them on disk.
package final class FigureService: Service, LedgerWatcher {
    private struct Entry: Sendable {
        let run: UInt64
        let key: [UInt8]
        let line: [UInt8]

        /// - Parameter number: Grows within a run.
        init(run: UInt64, number: UInt64, line: [UInt8]) {
            (self.run, self.line) = (run, line)
            key = withUnsafeBytes(of: (run.bigEndian, number.bigEndian)) { FigureService.journalPrefix + $0 }
        }
    }

    /// The events that belong to the same row of a tenant's sheet.
    private struct Sum {
        struct Key: Hashable {
            let sheet: SheetKey
            let row: Row
            /// `sheet.isSubmitted` has replaced the lowest bit of `sheet.run`.
            let run: UInt64
        }

        let key: Key
        var event: CountedEvent
        var entries: [Entry]
    }

    /// What the next commit stores.
    private struct Unstored {
        var sheets: [SheetKey: Sheet] = [:]
        var journalKeys: [[UInt8]] = []
        /// The number of the last round of counting that is in it.
        var round = 0
    }

    /// The sheets that this node adds to.
    private struct OpenSheets {
        var sheets: [SheetKey: (sheet: Sheet, round: Int)] = [:]
        var rowCount = 0
        var round = 0
        /// The stored round after which sheets were last closed.
        var closedAt = 0
        var providers = Providers()
    }

    /// In the open sheets together. Beyond it, each gets details only for its assured rows.
    static let openRowsMost = 50_000
    /// Reports whose repetition is recognized.
    static let reportsMost = 100_000
    /// In one step. While the store cannot be read, each retry parses only so many again.
    static let summedEventsMost = 256
    /// Between two backups. For mail without a copy, a lost disk loses the counts of this time.
    private static let countingPause = Duration.milliseconds(20)
    /// Between two broadcasts. Each member reads each sheet in them, so many sheets lengthen the pause.
    private static let (sendingPause, sendingPausePerSheet) = (Duration.seconds(1), Duration.milliseconds(20))
    private static let storingPause = Duration.seconds(10)
    private static let ageingInterval = Duration.seconds(900)
    static let comparingInterval = Duration.seconds(60)
    private static let membersWait = Duration.seconds(1)
    private static let journalPrefix = Array("figures/journal/".utf8)

    let context: ServiceContext
    let sheets: SheetStore
    /// Is requested after each commit of sheets.
    let changes = Wakeup()
    private let directory: CustomerDirectory
    private let reports: ReplicatedTable
    private let broadcast: Broadcast
    private let metrics: ProviderMetrics
    private let ownRun: UInt64
    private let lastNumber = Atomic<UInt64>(0)
    private let uncounted = Mutex<[Entry]>([])
    private let open = Mutex(OpenSheets())
    private let unstored = Mutex(Unstored())
    let outgoing = Mutex(OutgoingRows())
    private let storedRound = Atomic(0)
    private let (countingDue, sendingDue, storingDue) = (Wakeup(), Wakeup(), Wakeup())
    private let (counting, storing) = (SerialTasks<Bool>(), SerialTasks<StoreError?>())

    /// Reads the journal on the caller's thread.
    package init(_ context: ServiceContext, _ directory: CustomerDirectory) {
        (self.context, self.directory, sheets) = (context, directory, SheetStore(context.store))
        reports = ReplicatedTable(
            "counted-reports", capacity: Self.reportsMost, cluster: context.cluster, store: context.store,
            clock: context.clock)
        broadcast = Broadcast("figures/push", cluster: context.cluster)
        metrics = ProviderMetrics(context.metrics)
        var random = SecureRandom()
        ownRun = random.next()
        context.store.readRecords(under: Self.journalPrefix) { key, line in
            let words = Array(key.dropFirst(Self.journalPrefix.count)).words
            guard words.count == 2 else { throw RecordError.malformed }
            add(Entry(run: words[0], number: words[1], line: line))
        }
        broadcast.receive { [weak self] in for batch in $0 { self?.receive(batch[...]) } }
        answerCalls()
    }

    /// - Parameter provider: The name that `delivery.providers` or `replies.yaml` gives a host.
    package func adopt(provider: @escaping @Sendable (_ host: String) -> String?) {
        open.withLock { $0.providers = Providers(configured: provider) }
    }

    package func prepare() { reports.loadBeforeRun() }

    package func addition(for line: [UInt8]) -> Addition? {
        let isAttempt = CountedEvent.isAttempt(line)
        let report = isAttempt ? nil : CountedEvent.identity(ofReport: line).map(TableRecord.key)
        guard isAttempt || report.map({ reports[$0] == nil }) == true, !EventLine.isHandedOver(line) else {
            return nil
        }
        let entry = Entry(run: ownRun, number: lastNumber.add(1, ordering: .relaxed).newValue, line: line)
        // At once, because the repetition may be in the same commit.
        if let report { reports.set([], for: report) }
        return ([.note(key: entry.key, value: line)], { self.add(entry) })
    }

    private func add(_ entry: Entry) {
        uncounted.withLock { $0.append(entry) }
        countingDue.request()
    }

    package func run() async {
        await withDiscardingTaskGroup { group in
            group.addTask { [self] in await reports.run(comparingEvery: Self.ageingInterval) }
            group.addTask { [self] in
                await context.cluster.compareTables(
                    every: Self.comparingInterval, hasBackups: true, fetch: fetch)
            }
            group.addTask { [self] in
                await sendingDue.run(pause: .zero) {
                    await SharedTimer.pause(about: Self.pause(afterSheets: sendToAll()))
                }
            }
            group.addTask { [self] in await storingDue.run(pause: Self.storingPause) { await store() } }
            group.addTask { [self] in
                await repeating(every: Self.ageingInterval) {
                    if await store() == nil { await sheets.age(by: context.expiry()) }
                }
            }
            await countingDue.run(pause: .zero) {
                let needsHurry = await countAndBackUp() && !context.cluster.otherMembers.isEmpty
                try? await Task.sleep(for: needsHurry ? Self.countingPause : .seconds(1))
            }
        }
        // The node may never start again. This task is cancelled, so the calls need another one.
        await Task {
            await store()
            _ = await Timeout.answer(within: Self.membersWait) { await self.handOver() }
        }.value
    }

    // MARK: Counting

    /// Also sends the changed rows to one member.
    @discardableResult
    func countAndBackUp() async -> Bool {
        defer { broadcast.backUp(outgoing.withLock { $0.takeBackup() }) }
        return await count()
    }

    /// Returns the number of sheets with changed rows.
    @discardableResult
    func sendToAll() -> Int {
        let records = outgoing.withLock { $0.takeUnsent() }
        broadcast.send(records)
        return records.count
    }

    static func pause(afterSheets count: Int) -> Duration {
        min(sendingPause + sendingPausePerSheet * count, storingPause)
    }

    /// Adds the new events to the open sheets. Returns false if the store cannot be read.
    func count() async -> Bool {
        await counting.run(on: DiskExecutor.shared) { [self] in
            var entries = uncounted.withLock { exchange(&$0, with: []) }[...]
            guard !entries.isEmpty else { return true }
            var (rows, keys) = ([SheetKey: Set<Row>](), [[UInt8]]())
            let (parts, round) = open.withLock { open in
                close(&open)
                open.round += 1
                var rest: ArraySlice<Sum> = []
                while rest.isEmpty, !entries.isEmpty {
                    let next = entries.prefix(Self.summedEventsMost)
                    entries = entries[next.endIndex...]
                    rest = sums(of: next, providers: &open.providers, unreadable: &keys)[...]
                    while let sum = rest.first, (try? count(sum, in: &open, changed: &rows)) != nil {
                        keys += rest.removeFirst().entries.map(\.key)
                    }
                }
                entries.insert(contentsOf: rest.flatMap(\.entries), at: entries.startIndex)
                return (rows.map { ($0, open.sheets[$0]?.sheet.part($1) ?? Sheet()) }, open.round)
            }
            unstored.withLock { unstored in
                for (key, part) in parts { unstored.sheets[key, default: Sheet()].raise(to: part) }
                unstored.journalKeys += keys
                unstored.round = round
            }
            storingDue.request()
            if !context.cluster.otherMembers.isEmpty {
                outgoing.withLock { $0.add(parts, round: round) }
                sendingDue.request()
            }
            guard !entries.isEmpty else { return true }
            uncounted.withLock { [entries] in $0.insert(contentsOf: entries, at: 0) }
            countingDue.request()
            return false
        }
    }

    /// Adds up the events for each row, in order of arrival. The keys of malformed events go to `unreadable`.
    private func sums(
        of entries: ArraySlice<Entry>, providers: inout Providers, unreadable: inout [[UInt8]]
    ) -> [Sum] {
        var (sums, indices) = ([Sum](), [Sum.Key: Int]())
        for entry in entries {
            guard var event = CountedEvent(entry.line, providers: &providers) else {
                unreadable.append(entry.key)
                continue
            }
            let (tenant, isSender) = owner(of: entry.line)
            if !isSender { event.row.mailing = "" }
            var sheet = SheetKey(
                Period(.hour, at: event.at), .tenant, tenant ?? "",
                tenantStart: tenant.flatMap(directory.start), run: entry.run)
            sheet.isSubmitted = isSender && EventLine.value("forwarded", in: entry.line) == nil
            let key = Sum.Key(sheet: sheet, row: event.row, run: entry.run)
            if let index = indices[key] {
                sums[index].event.counts.add(event.counts)
                sums[index].entries.append(entry)
            } else {
                indices[key] = sums.count
                sums.append(Sum(key: key, event: event, entries: [entry]))
            }
        }
        return sums
    }

    private func count(
        _ sum: Sum, in open: inout OpenSheets, changed: inout [SheetKey: Set<Row>]
    ) throws(StoreError) {
        let (event, run) = (sum.event, sum.key.run)
        var addressRow = event.row
        (addressRow.mailing, addressRow.address) = ("", "")
        let places = [
            (sum.key.sheet, event.row),
            (SheetKey(sum.key.sheet.period, .address, event.row.address, run: run), addressRow),
        ]
        for (key, _) in places where open.sheets[key] == nil {
            let stored = try sheets.sheet(at: key) ?? Sheet()
            open.sheets[key] = (stored, 0)
            open.rowCount += stored.rows.count
        }
        for (key, wanted) in places {
            var sheet = open.sheets.removeValue(forKey: key)?.sheet ?? Sheet()
            let (before, isShort) = (sheet.rows.count, open.rowCount >= Self.openRowsMost)
            changed[key, default: []].insert(
                sheet.add(event.counts, to: wanted, as: key.kind, isShort: isShort))
            open.rowCount += sheet.rows.count - before
            open.sheets[key] = (sheet, open.round)
        }
        if run == ownRun { metrics.add(event) }
    }

    /// Mail that passes several owners counts for the last one, because only that one may see the next hop.
    private func owner(of line: [UInt8]) -> (tenant: String?, isSender: Bool) {
        let legs = EventLine.text("paths", in: line).flatMap { EventPath($0) }?.legs
        let tenant = legs.map { $0.last?.owner.tenant } ?? EventLine.value("tenant", in: line)
        guard let tenant, !directory.isOfEarlierTenant(tenant, line, now: context.clock()) else {
            return (nil, legs == nil && tenant == nil)
        }
        return (tenant, legs == nil)
    }

    /// Forgets the stored sheets of other hours and runs.
    private func close(_ open: inout OpenSheets) {
        let (hour, stored) = (Period(.hour, at: context.clock()), storedRound.load(ordering: .acquiring))
        guard open.closedAt < stored else { return }
        open.closedAt = stored
        let run: UInt64 = ownRun | 1
        open.sheets = open.sheets.filter { key, value in
            let isOwn: Bool = (key.run | 1) == run
            return key.period == hour && isOwn || value.round > stored
        }
        open.rowCount = open.sheets.values.reduce(0) { $0 + $1.sheet.rows.count }
    }

    // MARK: Storing

    /// Takes the sheets of another member, and returns the last key.
    @discardableResult
    func receive(_ batch: ArraySlice<UInt8>) -> SheetKey? {
        let (all, now) = (SheetBatch.sheets(in: batch), context.clock())
        // If the store cannot write, a later comparison brings them again.
        guard context.store.deliveryRefusal == nil else { return nil }
        unstored.withLock { unstored in
            for (key, sheet) in all where sheets.keeps(key.period, now: now) {
                if key.period.length == .hour {
                    unstored.sheets[key, default: Sheet()].raise(to: sheet)
                } else if sheet.total.progress > unstored.sheets[key]?.total.progress ?? 0 {
                    unstored.sheets[key] = sheet
                }
            }
        }
        storingDue.request()
        return all.last?.key
    }

    /// Returns when all that this node has counted or received is in its sheets on disk.
    @discardableResult
    func store() async -> StoreError? {
        await storing.run(on: DiskExecutor.shared) { [self] in
            // A journal of an earlier run must be added before that run's rows from other members are stored.
            guard await count() else { return .sick(detail: "the figures cannot be read") }
            sendToAll()
            let taken = unstored.withLock { unstored in
                let next = Unstored(round: unstored.round)
                return exchange(&unstored, with: next)
            }
            guard !taken.sheets.isEmpty || !taken.journalKeys.isEmpty else { return nil }
            let deletions = taken.journalKeys.map { QueueChange.note(key: $0, value: nil) }
            if let failure = await sheets.merge(taken.sheets, with: deletions) {
                unstored.withLock { unstored in
                    for (key, sheet) in taken.sheets where key.period.length == .hour {
                        unstored.sheets[key, default: Sheet()].raise(to: sheet)
                    }
                    unstored.journalKeys += taken.journalKeys
                }
                storingDue.request()
                return failure
            }
            storedRound.store(taken.round, ordering: .releasing)
            changes.request()
            return nil
        }
    }

    package var operations: [AdminOperation] {
        [Routes.figures.answer { try await self.report(for: FigureQuery($0, now: self.context.clock())) }]
    }
}
