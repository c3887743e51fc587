import ClusterSharing
import CustomerObjects
import MailValues
import QueueEngine
import Services
import Synchronization
import Timers

/// Stores when a tenant was removed, on all members. A later tenant of that name in the file sees nothing older.
///
/// Its `FileRemovals` are in a second record, which a member that has missed the suspension does not overwrite. That record
/// has the name, and then a line for each word.
final class FormerTenants: Service, MailRestriction {
    /// The tenants that were last in this node's configuration. They are stored, so a removal is also found at a start.
    private struct FileTenants: Equatable {
        var names: Set<String> = []
        var stopped: Set<String> = []
    }

    private static let namesMost = 100_000
    private static let compareInterval = Duration.seconds(300)
    private static let (namesKey, stoppedKey) = (
        Array("file-tenants".utf8), Array("stopped-file-tenants".utf8)
    )

    /// Gets the tenants with cancelled mail, after the node has fetched what it missed.
    let caughtUp = Hook<Set<String?>, Void> { _ in }
    /// When the tenant was erased. That counts as a removal, so a later tenant in the file begins after it.
    let lastErasure = Hook<String, Timestamp?> { _ in nil }
    private let context: ServiceContext
    private let directory: CustomerDirectory
    private let table: ReplicatedTable
    private let missed: TableFetch
    private let isWriter: @Sendable () -> Bool
    private let inFile = Mutex(FileTenants())
    private let unstored = Wakeup()
    /// Of the records that have any. Delivery reads it for each message.
    private let removals = Mutex<[String: FileRemovals]>([:])

    /// - Parameter isWriter: Another member may apply the removal of a stored tenant much later.
    init(
        _ context: ServiceContext, _ directory: CustomerDirectory,
        isWriter: @escaping @Sendable () -> Bool
    ) {
        (self.context, self.directory, self.isWriter) = (context, directory, isWriter)
        table = ReplicatedTable(
            "former-tenants", capacity: Self.namesMost, cluster: context.cluster, store: context.store,
            clock: context.clock)
        missed = TableFetch(table)
    }

    func prepare() {
        table.watch { [weak self] in self?.readRemovals(in: $0) }
        table.loadBeforeRun()
        context.store.readRecords(under: Self.namesKey) { _, value in
            inFile.withLock { $0.names = Set(Self.lines(value)) }
        }
        context.store.readRecords(under: Self.stoppedKey) { _, value in
            inFile.withLock { $0.stopped = Set(Self.lines(value)) }
        }
        directory.fileRemovals.set { [weak self] name in
            self?.removals.withLock { $0[name] } ?? FileRemovals()
        }
        directory.lastRemoval.set { [table, lastErasure] name in
            let removal = table[TableRecord.key(for: name)]?.writtenAt
            return lastErasure(name).map { max($0, removal ?? $0) } ?? removal
        }
        directory.watch { [weak self] in self?.note($0) }
        note([])
    }

    func run() async {
        await withDiscardingTaskGroup { group in
            group.addTask { await self.table.run(comparingEvery: Self.compareInterval, isUrgent: true) }
            await unstored.run(pause: .zero) { await storeFileTenants() }
        }
    }

    func catchUp() async {
        await missed.fetchMissed()
        let names: [String?] = removals.withLock { Array($0.keys) }
        if !names.isEmpty { caughtUp(Set(names)) }
    }

    /// The removals are stored first. After a crash in between, the node finds them again.
    private func storeFileTenants() async {
        let tenants = inFile.withLock { $0 }
        guard await table.flush() == nil else { return }
        context.store.commitWithoutWaiting([
            .note(key: Self.namesKey, value: Self.octets(tenants.names)),
            .note(key: Self.stoppedKey, value: tenants.stopped.isEmpty ? nil : Self.octets(tenants.stopped)),
        ])
    }

    private func note(_ changes: [CustomerDirectory.Change]) {
        guard !changes.isEmpty else { return compareFile() }
        let names = changes.filter { $0.new == nil && $0.old?.kind == .tenant }.compactMap(\.old?.name)
        for name in names where isWriter() { noteRemoval(of: name, wasStoppedInFile: false) }
    }

    private func compareFile() {
        let records = directory.file.records(of: .tenant).filter { $0.origin?.yields != true }
        let present = FileTenants(
            names: Set(records.map(\.name)), stopped: Set(records.filter(\.stopsAllMail).map(\.name)))
        let before = inFile.withLock { $0 }
        guard before != present else { return }
        for name in before.names.subtracting(present.names) {
            noteRemoval(of: name, wasStoppedInFile: before.stopped.contains(name))
        }
        inFile.withLock { $0 = present }
        unstored.request()
    }

    private func noteRemoval(of name: String, wasStoppedInFile: Bool) {
        guard directory.record(.tenant, name).map({ $0.origin?.yields == true }) ?? true else { return }
        let last = directory.lastRemoval(name)
        let now = context.clock().after(last)
        if wasStoppedInFile {
            var all = directory.fileRemovals(name)
            all.add(from: last ?? Timestamp(seconds: 0), to: now)
            table.set(Self.octets([name] + all.words), for: TableRecord.key(for: "stopped \(name)"))
        }
        table.set(Array(name.utf8), for: TableRecord.key(for: name), writtenAt: now)
    }

    private func readRemovals(in records: [TableRecord]) {
        for lines in records.map({ Self.lines($0.value) }) where lines.count > 1 {
            removals.withLock { $0[lines[0]] = FileRemovals(words: Array(lines.dropFirst())) }
        }
    }

    private static func lines(_ value: [UInt8]) -> [String] {
        value.split(separator: 0x0A).map { String(decoding: $0, as: UTF8.self) }
    }

    private static func octets(_ lines: some Sequence<String>) -> [UInt8] {
        Array(lines.joined(separator: "\n").utf8)
    }
}
