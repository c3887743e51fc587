import Bounces
package import QueueEngine

extension BounceService {
    private static let keptPerCommit = 10_000

    /// Copies the entries that are newer than the backup's, and returns their number. No node may use either store.
    ///
    /// Removals are not copied, because the operator may restore in order to undo them.
    package static func keepSuppressions(
        of present: any QueueStore, in restored: any QueueStore
    ) async throws(StoreError) -> Int {
        var (changes, count) = ([QueueChange](), 0)
        for bucket in 0..<SuppressionList.bucketCount {
            let prefix = SuppressionList.name(ofBucket: bucket)
            var versions: [[UInt8]: UInt64] = [:]
            try restored.notes(under: prefix) { key, record in
                versions[key] = Suppression.Stamp(record: record)?.version
                return true
            }
            try present.notes(under: prefix) { key, record in
                if let stamp = Suppression.Stamp(record: record), stamp.reason != .removed,
                    stamp.version > versions[key] ?? 0
                {
                    changes.append(.note(key: key, value: record))
                    count += 1
                }
                return true
            }
            if changes.count >= keptPerCommit { try await restored.commit(exchange(&changes, with: [])) }
        }
        if !changes.isEmpty { try await restored.commit(changes) }
        return count
    }
}
