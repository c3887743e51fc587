package import MailValues
import Synchronization

/// The objects of the customers' log: the lower layer of the directory.
package final class StoredObjects: Sendable {
    typealias Item = CustomerDirectory.Item
    typealias Group = CustomerDirectory.Group

    private struct State {
        var table = ObjectTable()
        /// The revision of each group's last change.
        var changed: [Group: UInt64] = [:]
        var revision: UInt64 = 0
    }

    private static let recordsPerLock = 256

    private let state = Mutex(State())
    private let total = Atomic(0)
    private let tenants = Atomic(0)
    let watchers = Mutex<[@Sendable ([CustomerDirectory.Change]) -> Void]>([])
    /// Gets the change that replaces an imported hash, after a login.
    package let conversion = Hook<ObjectChange, Void> { _ in }

    package var isEmpty: Bool { total.load(ordering: .acquiring) == 0 }
    var hasTenants: Bool { tenants.load(ordering: .acquiring) > 0 }
    var revision: UInt64 { state.withLock { $0.revision } }

    package func record(_ kind: ObjectKind, _ name: String, tenant: String? = nil) -> ObjectRecord? {
        item(ObjectRecord.Key(kind, name, tenant: tenant))?.record
    }

    package func count(of kind: ObjectKind) -> Int {
        isEmpty ? 0 : state.withLock { $0.table.count(of: kind) }
    }

    /// In no order.
    package func records(of kind: ObjectKind) -> [ObjectRecord] { items(of: kind).map(\.record) }

    package func records(of kind: ObjectKind, tenant: String?) -> [ObjectRecord] {
        items(in: .tenant(tenant, kind: kind.rawValue)).map(\.record)
    }

    var allRecords: [ObjectRecord] {
        state.withLock { $0.table.items }.values.flatMap { $0.values.map(\.record) }
    }

    func item(_ key: ObjectRecord.Key) -> Item? { isEmpty ? nil : state.withLock { $0.table[key] } }

    /// Also finds a record that has no `ObjectKind`, which `isEmpty` does not count.
    func itemOfAnyKind(_ key: ObjectRecord.Key) -> Item? { state.withLock { $0.table[key] } }

    func items(of kind: ObjectKind) -> [Item] {
        state.withLock { $0.table.items[kind.rawValue] }.map { Array($0.values) } ?? []
    }

    func items(in group: Group) -> [Item] {
        let (names, items) = state.withLock { ($0.table.groups[group], $0.table.items[group.kind]) }
        return names?.compactMap { items?[$0] } ?? []
    }

    func count(in group: Group) -> Int { isEmpty ? 0 : state.withLock { $0.table.groups[group]?.count ?? 0 } }

    /// Nil for an empty group.
    func revision(of group: Group) -> UInt64? { isEmpty ? nil : state.withLock { $0.changed[group] } }

    func apply(_ records: [ObjectRecord]) {
        var changes: [CustomerDirectory.Change] = []
        for start in stride(from: 0, to: records.count, by: Self.recordsPerLock) {
            state.withLock { state in
                state.revision += 1
                for record in records[start...].prefix(Self.recordsPerLock) {
                    changes.append((Self.apply(record, to: &state), record.isRemoval ? nil : record))
                }
                total.store(state.table.count, ordering: .releasing)
                tenants.store(state.table.count(of: .tenant), ordering: .releasing)
            }
        }
        announce(changes)
    }

    func announce(_ changes: [CustomerDirectory.Change]) {
        for watcher in watchers.withLock({ $0 }) { watcher(changes) }
    }

    /// Returns the record that it replaces.
    private static func apply(_ record: ObjectRecord, to state: inout State) -> ObjectRecord? {
        let old = state.table[record.key]
        let since = old.flatMap { $0.record.index == record.index ? $0.since : nil } ?? state.revision
        state.table[record.key] = record.isRemoval ? nil : Item(record, since: since)
        for group in (old?.record.groups ?? []) + record.groups {
            state.changed[group] = state.table.groups[group] == nil ? nil : state.revision
        }
        return old?.record
    }
}
