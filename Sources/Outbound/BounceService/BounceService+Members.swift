import Bounces
import ClusterInterface
import ClusterSharing
import HostSystem
import MailValues
import QueueEngine
import Services
import Synchronization

/// The list is a replicated table with values on disk, so it has its own calls to read them.
extension BounceService {
    /// A change that is dated later would win against all corrections.
    static let clockLeadLongest = Duration.seconds(86_400)
    /// If this node has no more entries in a range, fetching them again costs less than comparing its parts.
    private static let refetchedMost = 1

    func answerCalls() {
        // The request is a batch of records.
        answer("suppress.put") { service, request in
            try await service.merge(RecordBatch.records(in: request[...]))
            return []
        }
        // The request is the sum of the caller's digests. The answer is empty if this node has the same sum.
        answer("suppress.digests") { service, request in
            // Two new members must not end their first comparison with each other.
            guard !service.isFetching else { throw CallFailure.noList }
            let digests = service.list.digests
            return request == digests.reduce(0, &+).bigEndianOctets ? [] : [UInt8](words: digests)
        }
        // The request is a cursor and one octet for each bucket. The answer is a cursor and a batch of records.
        answer("suppress.read") { service, request in
            let wanted = request.dropFirst(8).prefix(SuppressionList.bucketCount).enumerated()
            return try service.batch(
                of: wanted.filter { $1 != 0 }.map { KeyRange(bucket: $0.offset) }, after: request.prefix(8))
        }
        // The same for a cursor and ranges. Release 0.3.0 has neither this call nor the next.
        answer("suppress.ranges") { service, request in
            try service.batch(of: Self.ranges(in: Array(request.dropFirst(8))), after: request.prefix(8))
        }
        // The request is ranges. The answer is the digest of each of their parts.
        answer("suppress.parts") { service, request in
            let parts = try Self.ranges(in: request).flatMap(\.parts)
            return [UInt8](words: service.list.summaries(of: parts).map(\.digest))
        }
    }

    private static func ranges(in request: [UInt8]) throws(CallFailure) -> [KeyRange] {
        guard let ranges = KeyRange.list(request.words) else {
            throw CallFailure("it cannot read the ranges")
        }
        return ranges
    }

    private func batch(of ranges: [KeyRange], after cursor: ArraySlice<UInt8>) throws(StoreError) -> [UInt8] {
        var batch: [UInt8] = []
        func add(_ record: [UInt8]) -> Bool {
            RecordBatch.append(record, to: &batch)
            return batch.count < Broadcast.batchOctets
        }
        let next = try list.scan(ranges, after: UInt64(bigEndian: cursor), where: { _ in true }, add)
        return (next ?? 0).bigEndianOctets + batch
    }

    private func answer(
        _ name: String, with body: @escaping @Sendable (BounceService, [UInt8]) async throws -> [UInt8]
    ) {
        context.cluster.answer(name) { [weak self] request, _ async throws(CallFailure) in
            guard let self, suppresses else { throw .noList }
            guard list.isLoaded else { throw CallFailure("its suppression list is not loaded yet") }
            do {
                return try await withTaskExecutorPreference(DiskExecutor.shared) {
                    try await body(self, request)
                }
            } catch { throw CallFailure("\(error)") }
        }
    }

    /// Returns the number of changes.
    @discardableResult
    private func merge(_ records: [[UInt8]]) async throws(StoreError) -> Int {
        let (now, trusted) = (context.clock(), context.expiry().now)
        let entries = records.compactMap { record -> Suppression? in
            guard let stamp = Suppression.Stamp(record: record), !stamp.isObsolete(at: trusted),
                stamp.changedAt.isPlausible(now: now, lead: Self.clockLeadLongest)
            else { return nil }
            return Suppression(record: record)
        }
        return try await change(entries, isMerge: true) { entry, _ in entry }.records.count
    }

    /// Fetches the entries of these addresses from all members. Returns whether all have answered.
    func fetch(_ addresses: [ListAddress]) async -> Bool {
        // The smallest `KeyRange` has two keys.
        let words = Set(addresses.map { 1 << 63 | $0.key >> 1 }).sorted()
        return await withTaskGroup(of: Bool.self) { group in
            for member in context.cluster.otherMembers {
                group.addTask {
                    for start in stride(from: 0, to: words.count, by: KeyRange.countMost) {
                        let wanted = [UInt8](words: Array(words[start...].prefix(KeyRange.countMost)))
                        do { try await self.fetchBatches("suppress.ranges", from: member.id, wanted) } catch {
                            return false
                        }
                    }
                    return true
                }
            }
            return await group.allSatisfy { $0 }
        }
    }

    func fetch(from member: NodeID) async throws {
        guard list.isLoaded else { return }
        let theirs = try await call(
            "suppress.digests", on: member, list.digests.reduce(0, &+).bigEndianOctets)
        guard theirs.count == 8 * SuppressionList.bucketCount,
            case let buckets = list.buckets(differingFrom: theirs.words), !buckets.isEmpty
        else { return }
        if await comparesParts(member) {
            return try await repair(buckets, from: member)
        }
        // A member of release 0.3.0 can only send whole buckets.
        var wanted = [UInt8](repeating: 0, count: SuppressionList.bucketCount)
        for (range, _) in buckets { wanted[range.bucket] = 1 }
        try await fetchBatches("suppress.read", from: member, wanted)
    }

    /// False for a member of release 0.3.0.
    func comparesParts(_ member: NodeID) async -> Bool {
        (try? await call("suppress.parts", on: member, [])) != nil
    }

    /// Divides the ranges that differ until this node has almost nothing in them, and fetches those.
    private func repair(_ differing: [(range: KeyRange, count: Int)], from member: NodeID) async throws {
        for start in stride(from: 0, to: differing.count, by: KeyRange.countMost) where !Task.isCancelled {
            var (small, large) = ([KeyRange](), [KeyRange]())
            for (range, count) in differing[start...].prefix(KeyRange.countMost) {
                if count <= Self.refetchedMost || range.parts.isEmpty {
                    small.append(range)
                } else {
                    large.append(range)
                }
            }
            if !small.isEmpty {
                try await fetchBatches("suppress.ranges", from: member, [UInt8](words: small.map(\.word)))
            }
            if !large.isEmpty { try await repair(differingParts(of: large, on: member), from: member) }
        }
    }

    private func differingParts(
        of ranges: [KeyRange], on member: NodeID
    ) async throws -> [(range: KeyRange, count: Int)] {
        let theirs = try await call("suppress.parts", on: member, [UInt8](words: ranges.map(\.word))).words
        let parts = ranges.flatMap(\.parts)
        let own = list.summaries(of: parts)
        return zip(parts.indices, theirs).compactMap { position, digest in
            digest == 0 || digest == own[position].digest ? nil : (parts[position], own[position].count)
        }
    }

    private func call(_ name: String, on member: NodeID, _ request: [UInt8]) async throws -> [UInt8] {
        try await context.cluster.call(name, on: member, request, timeout: ReplicatedTable.timeout)
    }

    private func fetchBatches(_ name: String, from member: NodeID, _ wanted: [UInt8]) async throws {
        var cursor: UInt64 = 0
        while !Task.isCancelled {
            let answer = try await call(name, on: member, cursor.bigEndianOctets + wanted)
            let count = try await merge(RecordBatch.records(in: answer.dropFirst(8)))
            state.withLock { $0.firstComparison.fetchedCount += count }
            let next = UInt64(bigEndian: answer.prefix(8))
            guard next > cursor else { return }
            cursor = next
        }
    }
}
