import Glibc
import StoreFiles
import Synchronization
import Threads

/// Reclaims the disk space of removed messages in steps, while the store is idle.
///
/// RocksDB collects only the oldest quarter of its blob files, and only while it compacts the tables that
/// refer to them. After a large queue is delivered, no compaction runs and the space stays in use. So after
/// many removals the tables are compacted, which is cheap and shows how much is garbage. If that is much, the
/// live content is rewritten, one table at a time.
///
/// Its thread also updates `LedgerIndexes`.
final class Shrinker: Sendable {
    private let database: OpenDatabase
    private let indexes: LedgerIndexes
    private let space: DiskSpace
    private let health: StoreHealth
    private let options: StoreOptions
    private let wake = Semaphore()
    private let isClosing = Atomic<Bool>(false)

    init(
        database: OpenDatabase, indexes: LedgerIndexes, space: DiskSpace, health: StoreHealth,
        options: StoreOptions
    ) {
        self.database = database
        self.indexes = indexes
        self.space = space
        self.health = health
        self.options = options
    }

    func run() {
        // Whoever sends or waits for mail goes first.
        setpriority(__priority_which_t(PRIO_PROCESS.rawValue), 0, 19)
        var pace = ShrinkPace(quietOctets: options.quietOctetsPerSecond)
        while pause(options.shrinkPause) {
            let wasQuiet = isQuiet(&pace)
            indexes.followTables(isOpen: { pause(.zero) }, isQuiet: { wasQuiet && isQuiet(&pace) })
            // What is removed from here on counts for the next time.
            let now = health.statistics
            guard health.isWell, wasQuiet, stored >= options.shrinkOctetsLeast,
                pace.isDue(removed: now.removedMessages, waiting: now.waitingMessages)
            else { continue }
            if shrink(&pace) { pace.isDone(removed: now.removedMessages) }
        }
    }

    /// A failed store is closed by its writer, who would wait for a merge that is under way.
    func close() {
        isClosing.store(true, ordering: .releasing)
        wake.signal()
        guard !health.isWell else { return }
        read { (database) throws(DatabaseError) in database.endMerges() }
    }

    /// After the writer's end: a merge that is under way is broken off, as it may have gigabytes to write.
    func endMerges() {
        read { (database) throws(DatabaseError) in database.endBackgroundWork() }
    }

    private var stored: Int {
        read { (database) throws(DatabaseError) in database.contentOctets } ?? 0
    }

    /// False: the store is closing.
    private func pause(_ span: Duration) -> Bool {
        if !isClosing.load(ordering: .acquiring) { wake.wait(atMost: span) }
        return !isClosing.load(ordering: .acquiring)
    }

    /// While no mail is taken for lack of space nobody is disturbed either.
    private func isQuiet(_ pace: inout ShrinkPace) -> Bool {
        pace.isQuiet(written: health.statistics.batchOctets, at: .now) || !space.mayTakeMail
    }

    /// False: it was broken off, or had space for a part only, and is to be gone on with.
    private func shrink(_ pace: inout ShrinkPace) -> Bool {
        guard let use = measure() else { return false }
        space.look()
        guard use.isWorthwhile(freeOctets: space.freeOctets) else { return true }
        for table in use.tables where pace.isLeft(table) {
            space.look()
            let count = use.filesToEmpty(
                by: table, space: space.freeOctets - 4 * options.contentBufferOctets)
            guard count > 0 else { return true }
            let begun = ContinuousClock.now
            guard rewrite(table, emptying: count, of: use.files) else { return false }
            pace.rewrote(table, wholly: count >= use.files)
            // A quarter of the time at most.
            guard pause((.now - begun) * 3), health.isWell, isQuiet(&pace) else { return false }
        }
        return pace.rewroteAll()
    }

    /// Merges tables, so that they tell how much nobody needs; contents stay where they are.
    private func measure() -> ContentUse? {
        database.merging.withLock { _ in
            read { (database) throws(DatabaseError) in
                // The logs go too, once all that they hold is in tables.
                try database.flushAll()
                try database.collecting(0, of: 0) { () throws(DatabaseError) in try database.reclaim(.content)
                }
                return database.contentUse
            }
        }
    }

    /// Writes anew what a table's messages have in the oldest blob files.
    private func rewrite(_ table: ContentUse.Table, emptying count: Int, of files: Int) -> Bool {
        database.merging.withLock { _ in
            let isDone: Void? = read { (database) throws(DatabaseError) in
                try database.collecting(count, of: files) { () throws(DatabaseError) in
                    database.rewriteContents(from: table.first, to: table.last)
                }
            }
            return isDone != nil
        }
    }

    /// nil: the store is not open, or refused.
    @discardableResult
    private func read<R>(_ body: (Database) throws(DatabaseError) -> R) -> R? {
        do throws(DatabaseError) { return try database.read(body) } catch { return nil }
    }
}

/// Decides when to check for space that can be reclaimed.
struct ShrinkPace: Equatable {
    /// Octets written in a second below which it is quiet.
    let quietOctets: Int
    private var written = 0
    private var seenAt: ContinuousClock.Instant?
    /// Messages that had been removed when it was last looked for; nil: not since the store was opened.
    private var removedThen: Int?
    /// Contents up to this key were written anew before it was broken off.
    private var rewritten: [UInt8]?
    /// … all of them, and not only those in the oldest files.
    private var isWhole = true

    init(quietOctets: Int) { self.quietOctets = quietOctets }

    /// Whether little was written since the last call; the first one cannot know.
    mutating func isQuiet(written now: Int, at time: ContinuousClock.Instant) -> Bool {
        defer { (written, seenAt) = (now, time) }
        guard let seenAt, time > seenAt else { return false }
        return Double(now - written) <= Double(quietOctets) * ((time - seenAt) / .seconds(1))
    }

    /// Whether a quarter of the messages that could have been there were removed since. What was removed before the
    /// store was opened is not known: so once after each opening.
    func isDue(removed: Int, waiting: Int) -> Bool {
        guard let removedThen else { return true }
        return removed > removedThen && (removed - removedThen) * 3 >= waiting
    }

    mutating func isDone(removed: Int) {
        removedThen = removed
        rewroteAll()
    }

    /// Whether a table is still to be done. Begun at the first one after each interruption, it would never come to the last.
    func isLeft(_ table: ContentUse.Table) -> Bool {
        rewritten.map { $0.lexicographicallyPrecedes(table.last) } ?? true
    }

    mutating func rewrote(_ table: ContentUse.Table, wholly: Bool) {
        rewritten = table.last
        isWhole = isWhole && wholly
    }

    /// False: there was space for a part only, and it is to be done once more.
    @discardableResult
    mutating func rewroteAll() -> Bool {
        defer { (rewritten, isWhole) = (nil, true) }
        return isWhole
    }
}
