import Bounces
import ClusterSharing
import MailValues
import QueueEngine
import Synchronization
import Timers

/// This node's copy of the suppression list. The entries are notes in the store, and their stamps are in memory.
final class SuppressionList: Sendable {
    /// The result of a change.
    struct Outcome {
        var records: [[UInt8]] = []
        /// Entries that did not fit.
        var droppedCount = 0
    }

    private struct State {
        var index = SuppressionIndex()
        var isLoaded = false
    }

    static let bucketCount = 1 << KeyRange.bucketBits
    /// A bucket is read in one pass if more than one of this many of its records is wanted.
    private static let recordsPerSeek = 16
    private static let prefix = Array("suppress/".utf8)

    let loading = Condition()
    private let store: any QueueStore
    private let state = Mutex(State())

    init(store: any QueueStore) { self.store = store }

    var isLoaded: Bool { state.withLock { $0.isLoaded } }
    var count: Int { state.withLock { $0.index.count } }
    var digests: [UInt64] { state.withLock { $0.index.stamps.checksums } }

    /// Each with the number of this node's entries in it.
    func buckets(differingFrom theirs: [UInt64]) -> [(range: KeyRange, count: Int)] {
        state.withLock { state in
            let stamps = state.index.stamps
            return stamps.differing(from: theirs).map { (KeyRange(bucket: $0), stamps.entries[$0].count) }
        }
    }

    func buckets(of owner: UInt32) -> [KeyRange] {
        state.withLock { $0.index.buckets(of: owner) }.map(KeyRange.init(bucket:))
    }

    /// The ranges must be in order.
    func summaries(of ranges: [KeyRange]) -> [SuppressionIndex.Summary] {
        Self.byBucket(ranges).flatMap { group in state.withLock { $0.index.summaries(of: group) } }
    }

    /// Intake needs the lock for each recipient, so it is held for one bucket at a time.
    private static func byBucket(_ ranges: [KeyRange]) -> [[KeyRange]] {
        ranges.reduce(into: []) { groups, range in
            if groups.last?[0].bucket != range.bucket { groups.append([]) }
            groups[groups.count - 1].append(range)
        }
    }

    /// The bucket comes first, so that one bucket can be read by a prefix.
    static func name(ofBucket number: Int) -> [UInt8] {
        prefix + [UInt8(number >> 8), UInt8(number & 255)]
    }

    private static func name(of key: UInt64) -> [UInt8] {
        name(ofBucket: KeyRange.bucket(of: key)) + key.bigEndianOctets
    }

    // MARK: Reading

    /// Reads all stamps, and waits for the disk. Nothing may be changed before.
    func load() throws(StoreError) {
        var index = SuppressionIndex()
        let failure = store.readRecords(under: Self.prefix) { name, record in
            try Task.checkCancellation()
            guard let stamp = Suppression.Stamp(record: record) else { throw RecordError.malformed }
            index[UInt64(bigEndian: name.suffix(8))] = stamp
        }
        if let failure { throw failure }
        if !Task.isCancelled { state.withLock { $0 = State(index: index, isLoaded: true) } }
        loading.changed()
    }

    /// Reads the disk only while the list is not loaded, so that a long list does not delay a start.
    func stamp(of address: ListAddress) throws(StoreError) -> Suppression.Stamp? {
        let key = address.key
        let (isLoaded, stamp) = state.withLock { ($0.isLoaded, $0.index[key]) }
        return isLoaded ? stamp : try entry(for: address).flatMap { Suppression.Stamp(record: $0.record) }
    }

    func entry(for address: ListAddress) throws(StoreError) -> Suppression? {
        var found: Suppression?
        try store.notes(under: Self.name(of: address.key)) { _, record in
            found = Suppression(record: record)
            return false
        }
        return found
    }

    /// Reads the wanted records of some ranges, in the order of their keys, until `body` returns false.
    ///
    /// - Parameter isWanted: Runs under the lock.
    /// - Returns: the key to continue after, or nil at the end.
    func scan(
        _ ranges: [KeyRange], after: UInt64, where isWanted: (Suppression.Stamp) -> Bool,
        _ body: ([UInt8]) -> Bool
    ) throws(StoreError) -> UInt64? {
        var last: UInt64?
        for group in Self.byBucket(ranges.filter { $0.last > after }) where last == nil {
            var keys = Set<UInt64>()
            let bucket = group[0].bucket
            let count = state.withLock { state in
                state.index.visit(group) { _, key, stamp in
                    if key > after, isWanted(stamp) { keys.insert(key) }
                }
                return state.index.stamps.entries[bucket].count
            }
            let isDense = keys.count * Self.recordsPerSeek > count
            let prefixes = isDense ? [Self.name(ofBucket: bucket)] : keys.sorted().map(Self.name(of:))
            for prefix in prefixes where last == nil {
                try store.notes(under: prefix) { name, record in
                    let key = UInt64(bigEndian: name.suffix(8))
                    if keys.contains(key), !body(record) { last = key }
                    return last == nil
                }
            }
        }
        return last
    }

    // MARK: Changing

    /// Stores the entries that `decide` returns, and returns after the sync. `decide` gets the present stamp.
    ///
    /// Removals of unknown addresses have their own limit of the same size. A merge ignores it, or the lists could not become
    /// equal. It also ignores the owners, because another member's entries arrive in any order.
    func change(
        _ entries: [Suppression], countMost: Int, isMerge: Bool = false,
        decide: (Suppression, Suppression.Stamp?) -> Suppression?
    ) async throws(StoreError) -> Outcome {
        let keys = entries.map(\.address.key)
        var outcome = Outcome()
        var steps: [(key: UInt64, old: Suppression.Stamp?, new: Suppression.Stamp)] = []
        let failure = await write { index in
            for (key, entry) in zip(keys, entries) {
                let old = index[key]
                guard let record = decide(entry, old)?.record, let new = Suppression.Stamp(record: record),
                    new.version > old?.version ?? 0
                else { continue }
                let isFull =
                    new.reason == .removed
                    ? !isMerge && old == nil && index.removalCount >= countMost
                    : old?.reason ?? .removed == .removed
                        && !index.hasRoom(for: isMerge ? nil : new.owner, countMost: countMost)
                guard !isFull else {
                    outcome.droppedCount += 1
                    continue
                }
                index[key] = new
                steps.append((key, old, new))
                outcome.records.append(record)
            }
            return zip(steps, outcome.records).map { .note(key: Self.name(of: $0.key), value: $1) }
        }
        guard let failure else { return outcome }
        state.withLock {
            for step in steps.reversed() where $0.index[step.key] == step.new {
                $0.index[step.key] = step.old
            }
        }
        throw failure
    }

    /// Deletes the entries on this node, unless they have changed.
    func delete(_ entries: [Suppression]) async throws(StoreError) {
        var old = entries.map { (key: $0.address.key, stamp: Suppression.Stamp(record: $0.record)) }
        let failure = await write { index in
            old.removeAll { index[$0.key]?.changedAt != $0.stamp?.changedAt }
            for (key, _) in old { index[key] = nil }
            return old.map { .note(key: Self.name(of: $0.key), value: nil) }
        }
        guard let failure else { return }
        state.withLock { for (key, stamp) in old where $0.index[key] == nil { $0.index[key] = stamp } }
        throw failure
    }

    /// If the store cannot write, the entries are dropped again after the next start.
    func dropObsolete(now: Timestamp) async {
        let batch = 64
        for first in stride(from: 0, to: Self.bucketCount, by: batch) where !Task.isCancelled {
            _ = await write { index in
                let keys = index.stamps.entries[first..<first + batch].flatMap { bucket in
                    bucket.compactMap { $0.value.isObsolete(at: now) ? $0.key : nil }
                }
                for key in keys { index[key] = nil }
                return keys.map { .note(key: Self.name(of: $0), value: nil) }
            }
        }
    }

    /// Commits under the lock, so that the store gets the changes in the same order as the index.
    private func write(_ body: (inout SuppressionIndex) -> [QueueChange]) async -> StoreError? {
        await withCheckedContinuation { continuation in
            state.withLock { state in
                guard state.isLoaded else {
                    return continuation.resume(
                        returning: .sick(detail: "the suppression list is not loaded yet"))
                }
                let changes = body(&state.index)
                guard !changes.isEmpty else { return continuation.resume(returning: nil) }
                store.commit(changes, lane: StoreThreadLane()) { result in
                    if case .failure(let error) = result { return continuation.resume(returning: error) }
                    continuation.resume(returning: nil)
                }
            }
        }
    }
}
