import ClusterSharing
import Figures
import HostSystem
import MailValues
import QueueEngine
import Synchronization
import Timers

/// The sheets of all members on this node's disk. Only a summary of each period is in memory.
final class SheetStore: Sendable {
    /// Is stored in the same commit as the period's sheets.
    struct Summary: Sendable, Equatable {
        var progress: UInt64 = 0
        var sizeOctets: UInt64 = 0
        /// One for each group. Members compare them.
        var checksums = [UInt64](repeating: 0, count: SheetKey.groupCount)

        init() {}

        init?(octets: [UInt8]) {
            let words = octets.words
            guard words.count == SheetKey.groupCount + 2 else { return nil }
            (progress, sizeOctets, checksums) = (words[0], words[1], Array(words.dropFirst(2)))
        }

        var octets: [UInt8] { [UInt8](words: [progress, sizeOctets] + checksums) }
        var checksum: UInt64 { checksums.reduce(0, &+) }

        fileprivate mutating func replace(_ old: [UInt8]?, by new: [UInt8], at key: SheetKey) {
            func progress(of sheet: [UInt8]?) -> UInt64 {
                UInt64(sheet.flatMap(Sheet.total)?.progress ?? 0)
            }
            let step = progress(of: new) &- progress(of: old)
            self.progress &+= step
            sizeOctets &+= UInt64(truncatingIfNeeded: new.count - (old?.count ?? -key.octets.count))
            checksums[key.group] &+= key.checksum &* step
        }
    }

    /// The days that have their hours: today and yesterday.
    static let daysWithHours = 2
    /// For the sheets of all days. Beyond it, the oldest days are deleted.
    static let dayOctetsMost: UInt64 = 512 << 20
    private static let (sheetPrefix, summaryPrefix) = (
        Array("figures/sheet/".utf8), Array("figures/period/".utf8)
    )

    private let store: any QueueStore
    private let dayOctetsMost: UInt64
    /// Nil at the start, and after a commit that may or may not have taken effect.
    private let known = Mutex<[Period: Summary]?>(nil)
    /// This day and the earlier ones were deleted for lack of space, so they must not be fetched again.
    private let lastDropped = Mutex<Period?>(nil)
    private let writing = SerialTasks<StoreError?>()

    init(_ store: any QueueStore, dayOctetsMost: UInt64 = SheetStore.dayOctetsMost) {
        (self.store, self.dayOctetsMost) = (store, dayOctetsMost)
    }

    // MARK: Reading, on the caller's thread

    var summaries: [Period: Summary] {
        known.withLock { known in
            if let known { return known }
            var all: [Period: Summary] = [:]
            let failure = store.readRecords(under: Self.summaryPrefix) { key, value in
                guard let period = Period(octets: key.dropFirst(Self.summaryPrefix.count)),
                    let summary = Summary(octets: value)
                else { throw RecordError.malformed }
                all[period] = summary
            }
            if failure == nil, store.isCertain { known = all }
            return all
        }
    }

    /// In the order of the keys. `body` returns false to stop.
    func scan(_ prefix: [UInt8], _ body: (SheetKey, [UInt8]) -> Bool) throws(StoreError) {
        try store.notes(under: Self.sheetPrefix + prefix) { key, value in
            SheetKey(octets: key.dropFirst(Self.sheetPrefix.count)).map { body($0, value) } ?? true
        }
    }

    func sheet(at key: SheetKey) throws(StoreError) -> Sheet? {
        try store.note(Self.sheetPrefix + key.octets).flatMap { Sheet(octets: $0[...]) }
    }

    /// Whether another member's sheets of this period are wanted.
    func keeps(_ period: Period, now: Timestamp) -> Bool {
        let age = Period(.day, at: now).number - period.day.number
        guard period.length == .day else { return (-1..<Self.daysWithHours).contains(age) }
        return (0..<FigureQuery.daysMost).contains(age)
            && lastDropped.withLock { $0.map { $0 < period } ?? true }
    }

    /// Whether the day's hours have events that its own sheets lack.
    static func hoursAreAhead(of day: Period, in summaries: [Period: Summary]) -> Bool {
        day.hours.reduce(0) { $0 &+ (summaries[$1]?.progress ?? 0) } > summaries[day]?.progress ?? 0
    }

    // MARK: Writing

    /// Merges sheets into the stored ones, in one commit with the other changes.
    func merge(_ sheets: [SheetKey: Sheet], with changes: [QueueChange] = []) async -> StoreError? {
        await writing.run(on: DiskExecutor.shared) { [self] in
            do throws(StoreError) { try await write(sheets, changes) } catch { return error }
            return nil
        }
    }

    private func write(_ sheets: [SheetKey: Sheet], _ further: [QueueChange]) async throws(StoreError) {
        let before = summaries
        guard known.withLock({ $0 != nil }) else { throw .sick(detail: "the figures cannot be read") }
        var (changes, changed) = (further, [Period: Summary]())
        for (key, sheet) in sheets {
            let old = try store.note(Self.sheetPrefix + key.octets)
            guard let new = Self.merged(sheet, into: old, at: key)?.octets else { continue }
            changed[key.period, default: before[key.period] ?? Summary()].replace(old, by: new, at: key)
            changes.append(.note(key: Self.sheetPrefix + key.octets, value: new))
        }
        try await commit(changes, changed.mapValues { $0 })
    }

    /// Nil if nothing is new.
    private static func merged(_ sheet: Sheet, into old: [UInt8]?, at key: SheetKey) -> Sheet? {
        guard let stored = old.flatMap({ Sheet(octets: $0[...]) }) else { return sheet }
        // Members may have chosen different rows for a day, so only a whole sheet can win.
        if key.period.length == .day { return sheet.total.progress > stored.total.progress ? sheet : nil }
        var raised = stored
        raised.raise(to: sheet)
        return raised == stored ? nil : raised
    }

    private func commit(_ changes: [QueueChange], _ changed: [Period: Summary?]) async throws(StoreError) {
        guard !changes.isEmpty || !changed.isEmpty else { return }
        do {
            try await store.commit(
                changes + changed.map { .note(key: Self.summaryPrefix + $0.octets, value: $1?.octets) })
            known.withLock { for (period, summary) in changed { $0?[period] = summary } }
        } catch {
            known.withLock { $0 = nil }
            throw error
        }
    }

    // MARK: Ageing

    /// Adds up the days that have ended, and deletes what is too old. If it fails, the next call goes on.
    func age(by clock: ExpiryClock) async {
        _ = await writing.run(on: DiskExecutor.shared) { [self] in
            do throws(StoreError) {
                for day in Set(summaries.keys.map(\.day)).sorted()
                where day.end <= clock.now && Self.hoursAreAhead(of: day, in: summaries) {
                    for group in 0..<SheetKey.groupCount { try await write(sheets(of: day, group), []) }
                }
                for period in surplus(by: clock) { try await delete(period) }
            } catch { return error }
            return nil
        }
    }

    private func sheets(of day: Period, _ group: Int) throws(StoreError) -> [SheetKey: Sheet] {
        var sums: [SheetKey: [Row: Counts]] = [:]
        for hour in day.hours {
            try scan(SheetKey.prefix(hour, group: group)) { key, octets in
                var key = key
                (key.period, key.run) = (day, 0)
                for (row, counts) in Sheet(octets: octets[...])?.rows ?? [:] {
                    sums[key, default: [:]][row, default: Counts()].add(counts)
                }
                // Ever new labels would otherwise fill the memory with all hours of all runs.
                if let rows = sums[key], rows.count > 4 * Sheet.rowsMost {
                    sums[key] = Sheet(summing: rows, as: key.kind).rows
                }
                return true
            }
        }
        return Dictionary(uniqueKeysWithValues: sums.map { ($0, Sheet(summing: $1, as: $0.kind)) })
    }

    private func surplus(by clock: ExpiryClock) -> [Period] {
        var octets: UInt64 = 0
        return summaries.sorted { $0.key > $1.key }.filter { period, summary in
            let days = period.length == .hour ? Self.daysWithHours : FigureQuery.daysMost
            if clock.hasExpired(period.day.start, after: .seconds(86_400 * days)) { return true }
            guard period.length == .day else { return false }
            octets &+= summary.sizeOctets
            guard octets > dayOctetsMost else { return false }
            lastDropped.withLock { $0 = max($0 ?? period, period) }
            return true
        }.map(\.key)
    }

    private func delete(_ period: Period) async throws(StoreError) {
        var changes: [QueueChange] = []
        try store.notes(under: Self.sheetPrefix + period.octets) { key, _ in
            changes.append(.note(key: key, value: nil))
            return true
        }
        try await commit(changes, [period: nil])
    }
}
