import CustomerObjects
import MailValues
package import QueueEngine

/// The changes of the customers that a backup lacks.
package struct NewerChanges: Sendable {
    package let replacedCount: Int
    package let erasureCount: Int
    /// Names the objects that only the backup has. A tenant stands for its objects.
    package let removals: [String]
    /// Erased tenants that the backup has. They return whole, because they must not send without their suppressions.
    package let unerasedTenants: [String]

    init(replacedCount: Int, erasureCount: Int, removed: [ObjectRecord], unerasedTenants: [String]) {
        self.unerasedTenants = unerasedTenants
        (self.replacedCount, self.erasureCount) = (replacedCount, erasureCount)
        let tenants = Set(removed.filter { $0.kind == .tenant }.map(\.name))
        removals = removed.filter { $0.kind != nil }.compactMap { record -> String? in
            let name = "\(record.key.kind) \(record.name)"
            guard record.kind != .tenant else { return "\(name) with its objects" }
            guard let tenant = record.tenant else { return name }
            return tenants.contains(tenant) ? nil : "\(name) of \(tenant)"
        }.sorted()
    }
}

extension CustomerService {
    /// Keeps the erasures in force, and sets the objects that a restore undoes aside for `export --replaced`.
    ///
    /// No node may use either store. A kept object goes when the same one arrives from a member or from an import.
    package static func keepReplaced(
        of present: any QueueStore, in restored: any QueueStore, isOfOtherNode: Bool = false
    ) async throws(StoreError) -> NewerChanges {
        func log(_ store: any QueueStore) -> LogStore {
            LogStore(store, CustomerDirectory { Timestamp(seconds: 0) })
        }
        var target = log(restored)
        return try await target.keepReplaced(of: log(present), isOfOtherNode: isOfOtherNode)
    }
}
