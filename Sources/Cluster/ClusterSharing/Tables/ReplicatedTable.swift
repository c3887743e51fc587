package import ClusterInterface
import Dispatch
package import MailValues
package import QueueEngine
import Synchronization
import Timers

/// A bounded table that every member stores in full. Any member may write any key, and the last write wins.
///
/// A write goes to the living members. A member that has missed writes fetches them when it compares its
/// table with another's. Unlike a `SharedTable`, the values outlive the member that wrote them.
package final class ReplicatedTable: Sendable {
    /// Gets the records that have changed, also those that are read from the store. It must not wait.
    package typealias Watcher = @Sendable ([TableRecord]) -> Void

    /// Throws if the owner of the table cannot read a value.
    package typealias Check = @Sendable ([UInt8]) throws -> Void

    package static let valueOctetsLongest = 16 * 1024
    /// The members together keep at most a sixteenth of the rest of a limit until the next round.
    static let unsentUseDivisor = 16

    private struct Changes {
        var unstored: Set<UInt64> = []
        var unsent: Set<UInt64> = []
        /// How much of each limit the unsent writes have used.
        var unsentUse: [UInt64: Int] = [:]
        var watcher: Watcher?
    }

    let name: String
    let cluster: any ClusterAccess
    let content = Mutex(Buckets<TableRecord>(bits: 8) { $0.version.milliseconds ^ $0.version.checksum })
    private let capacity: Int
    private let store: any QueueStore
    private let clock: @Sendable () -> Timestamp
    private let check: Check?
    private let changes = Mutex(Changes())
    private let broadcast: Broadcast
    private let isLoaded = Atomic(false)
    private let wakeup = Wakeup()
    private let flushing = SerialTasks<StoreError?>()

    /// - Parameters:
    ///   - name: is on the wire and on disk.
    ///   - check: gets each stored value but an empty one. A value that fails is reported, and stays in the table.
    package init(
        _ name: String, capacity: Int, cluster: any ClusterAccess, store: any QueueStore,
        clock: @escaping @Sendable () -> Timestamp, check: Check? = nil
    ) {
        self.name = Self.prefix(of: name)
        self.capacity = capacity
        self.cluster = cluster
        self.store = store
        self.clock = clock
        self.check = check
        broadcast = Broadcast(self.name + "push", cluster: cluster)
        broadcast.receive { [weak self] in self?.merge($0) }
        answerComparisons()
        (cluster as? SharedCluster)?.register(self, as: name)
    }

    static func prefix(of name: String) -> String { "table/\(name)/" }

    package subscript(key: UInt64) -> TableRecord? { content.withLock { $0[key] } }
    package var records: [TableRecord] { content.withLock { $0.records } }
    package var count: Int { content.withLock { $0.count } }

    package func watch(_ watcher: @escaping Watcher) { changes.withLock { $0.watcher = watcher } }

    /// The value can be read here at once. `run` stores and sends it.
    package func set(_ value: [UInt8], for key: UInt64) {
        guard value.count <= Self.valueOctetsLongest else { return }
        let now = clock()
        let record = content.withLock { content in
            let time = UInt64(clamping: now.after(content[key]?.writtenAt).milliseconds)
            let record = TableRecord(key: key, value: value, milliseconds: time)
            _ = content.merge(record)
            return record
        }
        changed([record], isOwn: true)
    }

    /// For values that have an order of their own: the caller gives the time, and a record with a later one stays.
    package func set(_ value: [UInt8], for key: UInt64, writtenAt time: Timestamp) {
        let record = TableRecord(key: key, value: value, milliseconds: UInt64(clamping: time.milliseconds))
        guard value.count <= Self.valueOctetsLongest, content.withLock({ $0.merge(record) }) else { return }
        changed([record], isOwn: true)
    }

    /// Replaces the chosen values with empty ones, also if the table does not run. A later write of the key wins.
    package func empty(where isChosen: (TableRecord) -> Bool) async throws(StoreError) {
        if !isLoaded.load(ordering: .relaxed) { await load() }
        for record in records where !record.value.isEmpty && isChosen(record) {
            set([], for: record.key, writtenAt: record.writtenAt + .milliseconds(1))
        }
        if let failure = await flush() { throw failure }
    }

    /// Reads the stored records, then stores, sends and compares until the task is cancelled.
    ///
    /// - Parameter isUrgent: A write is stored and sent at once. Otherwise the writes of about a second go together,
    ///   because each round costs every member a call and a sync.
    /// - Parameter hasBackups: The members call `backUp`.
    package func run(
        comparingEvery interval: Duration, isUrgent: Bool = false, hasBackups: Bool = false
    ) async {
        if !isLoaded.load(ordering: .relaxed) { await load() }
        await withDiscardingTaskGroup { group in
            group.addTask {
                await self.cluster.compareTables(every: interval, hasBackups: hasBackups) {
                    try await self.fetch(from: $0)
                }
            }
            if isUrgent {
                await wakeup.run(pause: .milliseconds(50)) { await flush() }
            } else {
                await wakeup.runBatched { await flush() }
            }
        }
        await flush()
    }

    /// Starts to send this node's new writes to the living members.
    package func push() { broadcast.send(takeUnsent()) }

    /// For writes that count against a limit of the whole cluster: the less is left of it, the sooner they are sent.
    ///
    /// - Returns: whether they are sent now.
    @discardableResult
    package func push(afterUsing amount: Int, ofLimit key: UInt64, rest: Int) -> Bool {
        let share = rest / (Self.unsentUseDivisor * cluster.members.count)
        let isDue = changes.withLock { changes in
            changes.unsentUse[key, default: 0] += amount
            return changes.unsentUse[key, default: 0] >= share
        }
        if isDue { push() }
        return isDue
    }

    /// Starts to send these records to one member, unless all have got them. The others get them in the next round.
    package func backUp(_ keys: Set<UInt64>) {
        broadcast.backUp(changes.withLock { keys.intersection($0.unsent) }.compactMap { self[$0]?.octets })
    }

    package func pushAndWait() async { _ = await broadcast.sendAndWait(takeUnsent()) }

    private func takeUnsent() -> [[UInt8]] {
        let keys = changes.withLock { changes in
            changes.unsentUse = [:]
            return exchange(&changes.unsent, with: [])
        }
        return keys.compactMap { self[$0]?.octets }
    }

    /// Returns when all earlier writes are on this node's disk, or with the reason why they are not.
    @discardableResult
    package func flush() async -> StoreError? {
        // One after the other, so that an older value cannot be stored after a newer one.
        await flushing.run { await self.write() }
    }

    /// A damaged table is no reason to stop: the store reports it, and the other members have the records.
    package func load() async {
        adopt(
            await withCheckedContinuation { continuation in
                DispatchQueue.global().async { [self] in continuation.resume(returning: storedRecords()) }
            })
    }

    /// As `load`, on the caller's thread.
    package func loadBeforeRun() { adopt(storedRecords()) }

    private func storedRecords() -> [TableRecord] {
        var records: [TableRecord] = []
        store.readRecords(under: Array(name.utf8)) { _, octets in
            guard let record = TableRecord(octets: octets) else { throw RecordError.malformed }
            records.append(record)
            if !record.value.isEmpty { try check?(record.value) }
        }
        return records
    }

    private func adopt(_ records: [TableRecord]) {
        let new = records.filter { record in content.withLock { $0.merge(record) } }
        changes.withLock { $0.watcher }?(new)
        isLoaded.store(true, ordering: .relaxed)
    }

    func merge(_ octets: [[UInt8]]) {
        let records = octets.compactMap(TableRecord.init(octets:)).filter { record in
            record.value.count <= Self.valueOctetsLongest && content.withLock { $0.merge(record) }
        }
        if !records.isEmpty { changed(records, isOwn: false) }
    }

    func trim() {
        // Event loops read the table, so a copy is sorted outside the lock.
        let surplus = content.withLock { $0 }.surplus(over: capacity)
        let dropped = surplus.filter { record in content.withLock { $0.removeIfUnchanged(record) } }.map(
            \.key)
        guard !dropped.isEmpty else { return }
        changes.withLock { $0.unstored.formUnion(dropped) }
        wakeup.request()
    }

    private func changed(_ records: [TableRecord], isOwn: Bool) {
        let watcher = changes.withLock { changes in
            changes.unstored.reserveCapacity(changes.unstored.count + records.count)
            for record in records {
                changes.unstored.insert(record.key)
                if isOwn { changes.unsent.insert(record.key) }
            }
            return changes.watcher
        }
        watcher?(records)
        wakeup.request()
    }

    private func write() async -> StoreError? {
        if count > capacity + capacity / 16 { trim() }
        push()
        // The store inserts sorted keys faster.
        let unstored = changes.withLock { exchange(&$0.unstored, with: []) }.sorted()
        guard !unstored.isEmpty else { return nil }
        let prefix = Array(name.utf8)
        do {
            try await store.commit(
                unstored.map { .note(key: TableRecord.noteKey($0, under: prefix), value: self[$0]?.octets) })
            return nil
        } catch {
            changes.withLock { $0.unstored.formUnion(unstored.filter { self[$0] != nil }) }
            return error
        }
    }
}
