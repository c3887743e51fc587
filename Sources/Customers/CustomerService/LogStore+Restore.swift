import CustomerObjects
import MailValues
import QueueEngine

/// What a restored store keeps of the store that it replaces, called `other` here. Either of them can be the newer one.
extension LogStore {
    mutating func keepReplaced(
        of other: LogStore, isOfOtherNode: Bool
    ) async throws(StoreError) -> NewerChanges {
        // In another cluster, the same name is another tenant.
        let isRelated = state.cluster == nil ? !isOfOtherNode : state.cluster == other.state.cluster
        let (changed, removed) = contains(other) ? ([], []) : changes(onlyIn: other)
        var lost = other.replaced.filter { !hasContent(of: $0.value) }
        for record in changed { lost[record.key] = record }
        var erasures = isRelated ? erasures(onlyIn: other) : [:]
        let unerased = erasures.compactMapValues(existingTenant(erasedBy:))
        for key in unerased.keys { erasures[key] = nil }
        try await keep(
            replaced: lost, erasures: erasures, awaitsImport: !changed.isEmpty || other.awaitsImport)
        let undone = isRelated ? try await keepRemovals(of: other, known: removed) : []
        return NewerChanges(
            replacedCount: lost.count, erasureCount: erasures.count, removed: undone,
            unerasedTenants: unerased.values.sorted())
    }

    /// Returns the objects of this store that were removed in the other one, also before an earlier restore.
    private func keepRemovals(
        of other: LogStore, known: [ObjectRecord]
    ) async throws(StoreError) -> [ObjectRecord] {
        var removals = try EarlierRemovals(in: other)
        // The other log may no longer have the entries of these.
        for record in known { removals.insert(record, at: record.stamp.createdAt) }
        try await removals.add(to: store)
        return directory.allRecords.filter(removals.contains)
    }

    private func contains(_ other: LogStore) -> Bool {
        let head = other.state.head
        return other.state.cluster != nil && other.state.cluster == state.cluster && head.term.order > 0
            && (entries(after: head) != nil || entry(head.number)?.position == head)
    }

    /// Each difference counts, unless the object is known to be newer in this log.
    private func changes(onlyIn other: LogStore) -> (changed: [ObjectRecord], removed: [ObjectRecord]) {
        guard other.state.head.number > 0 else { return ([], []) }
        let newerHere = keys(newerThanIn: other)
        return (
            other.directory.allRecords.filter {
                $0.kind != nil && !hasContent(of: $0) && !newerHere.contains($0.key)
            },
            directory.allRecords.filter { other.directory[$0.key] == nil && !newerHere.contains($0.key) }
        )
    }

    /// The objects that only this log has changed since the last common entry.
    private func keys(newerThanIn other: LogStore) -> Set<ObjectRecord.Key> {
        if let shared = lastNumber(sharedWith: other) {
            return keys(changedAfter: shared).subtracting(other.keys(changedAfter: shared))
        }
        // This log no longer has the entries with which the other one ends, so only the times remain.
        guard state.cluster == other.state.cluster, state.first > other.state.head.number,
            let end = entry(state.head.number)?.at
        else { return [] }
        let older = other.directory.allRecords.filter { $0.stamp.changedAt < end }
        return Set((older + directory.allRecords.filter { other.directory[$0.key] == nil }).map(\.key))
    }

    private func keys(changedAfter number: UInt64) -> Set<ObjectRecord.Key> {
        Set((number..<state.head.number).flatMap { entry($0 + 1)?.records.map(\.key) ?? [] })
    }

    /// After a restore, a single node can use a position a second time. So the times must be equal too.
    private func lastNumber(sharedWith other: LogStore) -> UInt64? {
        let (last, first) = (
            min(state.head.number, other.state.head.number), max(state.first, other.state.first)
        )
        return stride(from: last, through: first, by: -1).first { number in
            guard let own = entry(number), let theirs = other.entry(number) else { return false }
            return own.position == theirs.position && own.at == theirs.at && own.at.milliseconds > 0
        }
    }

    private func erasures(onlyIn other: LogStore) -> [ObjectRecord.Key: ObjectRecord] {
        var erasures = other.keptErasures
        for record in other.directory.allRecords where record.key.kind == Erasure.kind {
            if record.isLater(than: erasures[record.key]) { erasures[record.key] = record }
        }
        return erasures.filter { $1.isLater(than: directory[$0]) && $1.isLater(than: keptErasures[$0]) }
    }

    private func existingTenant(erasedBy record: ObjectRecord) -> String? {
        guard let erasure = Erasure(record), erasure.digest == nil, let name = erasure.tenant else {
            return nil
        }
        return directory[ObjectRecord.Key(.tenant, name, tenant: nil)] == nil ? nil : name
    }

    private func hasContent(of record: ObjectRecord) -> Bool {
        directory[record.key]?.hasContent(of: record) == true
    }
}
