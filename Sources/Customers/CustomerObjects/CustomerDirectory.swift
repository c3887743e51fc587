package import MailValues
import RoutingPolicy
import Synchronization

/// All objects of a node, in memory. Event loops read it, so no lock is held for long.
///
/// The objects of the configuration hide stored ones of the same name. Each plan has a directory with its own
/// configuration, so a plan that is only checked changes nothing. The node's directory follows the plan in force.
///
/// An object stays in its stored form until it is first used. So a node with 100,000 domains starts in a second or two.
package final class CustomerDirectory: Sendable {
    /// What has changed. `old` is nil for a new object, and `new` for a removed one.
    package typealias Change = (old: ObjectRecord?, new: ObjectRecord?)

    final class Item: Sendable {
        let record: ObjectRecord
        /// The revision since which `record.index` is the same.
        let since: UInt64
        private let meaning: Mutex<(any Sendable)?>
        /// The meaning of a domain is read several times for each message, so it needs no lock and no cast.
        let parsedDomain = AtomicLazyReference<ParsedDomain>()

        init(_ record: ObjectRecord, since: UInt64, meaning: (any Sendable)? = nil) {
            (self.record, self.since) = (record, since)
            self.meaning = Mutex(meaning)
        }

        /// What the record means to mail. It is computed once for all plans, so it may refer only to `inForce`.
        func value<Value: Sendable>(_ make: (ObjectRecord) -> Value) -> Value {
            if let known = meaning.withLock({ $0 }) { return known as! Value }
            let value = make(record)
            meaning.withLock { $0 = value }
            return value
        }
    }

    /// The objects of one kind that belong to a tenant, or that have an index.
    enum Group: Hashable {
        case tenant(String?, kind: String)
        case index(String, kind: String)
    }

    /// One configuration's objects, and what was computed from both layers.
    private final class FileLayer: Sendable {
        let objects: FileObjects
        let hasTenants: Bool
        let hasDomains: Bool
        let isEmpty: Bool
        let derived = Mutex<[Group: (revision: UInt64?, value: any Sendable)]>([:])

        init(_ objects: FileObjects) {
            (self.objects, hasTenants) = (objects, objects.table.count(of: .tenant) > 0)
            (hasDomains, isEmpty) = (!objects.domains.isEmpty, objects.table.items.isEmpty)
        }
    }

    package let stored: StoredObjects
    /// These two are nil in the node's directory.
    private let base: CustomerDirectory?
    private let planned: FileLayer?
    private let adopted = Mutex(FileLayer(FileObjects()))
    let sentToday: Hook<String, Int>
    /// When a tenant of this name was last removed.
    package let lastRemoval: Hook<String, Timestamp?>
    package let fileRemovals: Hook<String, FileRemovals>
    let clock: @Sendable () -> Timestamp

    package init(clock: @escaping @Sendable () -> Timestamp) {
        (stored, base, planned) = (StoredObjects(), nil, nil)
        sentToday = Hook<String, Int> { _ in 0 }
        lastRemoval = Hook<String, Timestamp?> { _ in nil }
        fileRemovals = Hook<String, FileRemovals> { _ in FileRemovals() }
        self.clock = clock
    }

    /// The directory of a plan: its objects, above the stored ones of `other`.
    package init(_ objects: FileObjects, above other: CustomerDirectory) {
        (stored, base, planned) = (other.stored, other.inForce, FileLayer(objects))
        (sentToday, lastRemoval, clock) = (other.sentToday, other.lastRemoval, other.clock)
        fileRemovals = other.fileRemovals
    }

    /// The node's directory.
    package var inForce: CustomerDirectory { base ?? self }
    package var file: FileObjects { layer.objects }
    private var layer: FileLayer { planned ?? adopted.withLock { $0 } }

    /// As `file.domains`, without a copy of the other tables.
    func fileItem(of domain: Domain) -> Item? {
        let layer = layer
        return layer.hasDomains ? layer.objects.domains.value(for: domain) : nil
    }

    package var isEmpty: Bool { stored.isEmpty && layer.isEmpty }
    package var hasTenants: Bool { stored.hasTenants || layer.hasTenants }
    package var isUsed: Bool { !stored.isEmpty || layer.hasTenants }
    /// Grows with each change of the stored objects.
    package var revision: UInt64 { stored.revision }

    /// The watcher gets later changes of the stored objects, on the thread that applies them. For a new configuration,
    /// it gets an empty list.
    package func watch(_ watcher: @escaping @Sendable ([Change]) -> Void) {
        stored.watchers.withLock { $0.append(watcher) }
    }

    /// Returns when there is a stored object or a tenant. False if the task is cancelled.
    package func waitUntilUsed() async -> Bool {
        let (changes, inbox) = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))
        defer { inbox.finish() }
        watch { _ in inbox.yield() }
        inbox.yield()
        return await changes.contains { [self] in isUsed }
    }

    /// Sets the source of the numbers that the daily quotas are compared with.
    package func countSending(with count: @escaping @Sendable (_ tenant: String) -> Int) {
        sentToday.set(count)
    }

    // MARK: Reading both layers

    package func record(_ kind: ObjectKind, _ name: String, tenant: String? = nil) -> ObjectRecord? {
        item(ObjectRecord.Key(kind, name, tenant: tenant))?.record
    }

    /// What is older belongs to an earlier tenant of the name. Nil if the tenant does not exist.
    package func start(ofTenant name: String) -> Timestamp? {
        stored.record(.tenant, name)?.createdAt
            ?? record(.tenant, name).map { lastRemoval(name) ?? $0.createdAt }
    }

    /// It includes hidden objects.
    package func count(of kind: ObjectKind) -> Int { file.table.count(of: kind) + stored.count(of: kind) }

    package func count(of kind: ObjectKind, tenant: String?) -> Int {
        let group = Group.tenant(tenant, kind: kind.rawValue)
        return (file.table.groups[group]?.count ?? 0) + stored.count(in: group)
    }

    /// In no order.
    package func records(of kind: ObjectKind) -> [ObjectRecord] { items(of: kind).map(\.record) }

    package func records(of kind: ObjectKind, tenant: String?) -> [ObjectRecord] {
        items(in: .tenant(tenant, kind: kind.rawValue)).map(\.record)
    }

    func item(_ key: ObjectRecord.Key) -> Item? {
        guard let upper = file.table[key] else { return stored.item(key) }
        return upper.record.origin?.yields == true ? stored.item(key) ?? upper : upper
    }

    func items(of kind: ObjectKind) -> [Item] {
        let upper = file.table
        return visible(upper.items(of: kind.rawValue), stored.items(of: kind), upper)
    }

    func items(in group: Group) -> [Item] {
        let upper = file.table
        return visible(upper.items(in: group), stored.items(in: group), upper)
    }

    private func visible(_ upper: [Item], _ lower: [Item], _ table: ObjectTable) -> [Item] {
        upper.filter { $0.record.origin?.yields != true || stored.item($0.record.key) == nil }
            + lower.filter { table[$0.record.key]?.record.origin?.yields ?? true }
    }

    /// A value that is computed from the objects of a group, and kept until one of them changes. Nil for an empty group.
    func derived<Value: Sendable>(from group: Group, _ make: ([Item]) -> Value) -> Value? {
        let (layer, revision) = (layer, stored.revision(of: group))
        guard revision != nil || layer.objects.table.groups[group] != nil else { return nil }
        if let known = layer.derived.withLock({ $0[group] }), known.revision == revision {
            return known.value as? Value
        }
        let value = make(items(in: group))
        layer.derived.withLock { $0[group] = (revision, value) }
        return value
    }

    /// Gives the node's directory the objects of this plan.
    package func putInForce() {
        guard let base, let planned else { return }
        let former = base.adopted.withLock { exchange(&$0, with: planned) }
        if former !== planned { stored.announce([]) }
    }

    // MARK: For the customers' log, which has only the stored objects

    package subscript(key: ObjectRecord.Key) -> ObjectRecord? { stored.item(key)?.record }

    package var allRecords: [ObjectRecord] { stored.allRecords }

    /// Only one thread at a time may call it.
    package func apply(_ records: [ObjectRecord]) {
        let layer = layer
        // Otherwise the values of removed groups would stay until the next reload.
        for group in records.lazy.filter(\.isRemoval).flatMap({ self[$0.key]?.groups ?? [] }) {
            layer.derived.withLock { $0[group] = nil }
        }
        stored.apply(records)
    }
}
