import Bounces
import FilterValues
import HostSystem
import MailValues
import QueueEngine
import Services
import Synchronization

/// Every member stores the whole list. A node sends its changes at once, and fetches what it has missed.
extension BounceService {
    /// A change that is dated later would win against all corrections.
    static let clockLeadLongest = Duration.seconds(86_400)
    /// Octets of the records in one call.
    static let batchOctetsMost = CallLimits.octetsLongest / 2
    private static let timeout = Duration.seconds(5)

    func answerCalls() {
        // The request is a batch of records.
        answer("suppress.put") { service, request in
            try await service.merge(RecordBatch.records(in: request[...]))
            return []
        }
        // The request is the sum of the caller's digests. The answer is empty if this node has the same sum.
        answer("suppress.digests") { service, request in
            let digests = service.list.digests
            return request == digests.reduce(0, &+).bigEndianOctets ? [] : digests.flatMap(\.bigEndianOctets)
        }
        // The request is a cursor and one octet for each bucket. The answer is a cursor and a batch of records.
        answer("suppress.read") { service, request in
            let wanted = request.dropFirst(8).prefix(SuppressionIndex.bucketCount).enumerated()
            let cursor = UInt64(bigEndian: request.prefix(8))
            var batch: [UInt8] = []
            let next = try service.list.scan(buckets: wanted.filter { $1 != 0 }.map(\.offset), after: cursor)
            {
                RecordBatch.append($0, to: &batch)
                return batch.count < Self.batchOctetsMost
            }
            return (next ?? 0).bigEndianOctets + batch
        }
    }

    private func answer(
        _ name: String, with body: @escaping @Sendable (BounceService, [UInt8]) async throws -> [UInt8]
    ) {
        context.cluster.answer(name) { [weak self] request, _ async throws(CallFailure) in
            guard let self, settings?.suppresses == true, list.isLoaded else {
                throw CallFailure("its suppression list is off or not loaded yet")
            }
            do {
                return try await withTaskExecutorPreference(DiskExecutor.shared) {
                    try await body(self, request)
                }
            } catch { throw CallFailure("\(error)") }
        }
    }

    private var others: [MemberIdentity] {
        let own = context.cluster.ownMember.id
        return context.cluster.members.filter { $0.id != own }
    }

    private func merge(_ records: [[UInt8]]) async throws(StoreError) {
        let now = context.clock()
        let entries = records.compactMap { record -> Suppression? in
            guard let stamp = Suppression.Stamp(record: record), !stamp.isObsolete(at: now),
                stamp.changedAt - now < Self.clockLeadLongest
            else { return nil }
            return Suppression(record: record)
        }
        _ = try await change(entries) { entry, _ in entry }
    }

    func sendUnsent() async { _ = await send(state.withLock { exchange(&$0.unsent, with: []) }) }

    /// Returns the names of the members that have not stored all records.
    func send(_ records: [[UInt8]]) async -> [String] {
        var batches: [[UInt8]] = []
        for record in records {
            if batches.last?.count ?? .max >= Self.batchOctetsMost { batches.append([]) }
            RecordBatch.append(record, to: &batches[batches.count - 1])
        }
        guard !batches.isEmpty else { return [] }
        return await withTaskGroup(of: String?.self) { [batches, context] group in
            for member in others {
                group.addTask {
                    for batch in batches {
                        let answer = try? await context.cluster.call(
                            "suppress.put", on: member.id, batch, timeout: Self.timeout)
                        if answer == nil { return member.name }
                    }
                    return nil
                }
            }
            var names: [String] = []
            for await case let name? in group { names.append(name) }
            return names.sorted()
        }
    }

    /// After a failure, the next comparison continues.
    func compareWithMembers() async {
        for member in others where member.isAlive && list.isLoaded { try? await fetch(from: member.id) }
    }

    private func fetch(from member: NodeID) async throws {
        let sum = list.digests.reduce(0, &+).bigEndianOctets
        let theirs = try await context.cluster.call(
            "suppress.digests", on: member, sum, timeout: Self.timeout)
        guard theirs.count == 8 * SuppressionIndex.bucketCount else { return }
        let wanted = list.digests.enumerated().map { number, own -> UInt8 in
            let other = UInt64(bigEndian: theirs[(8 * number)...].prefix(8))
            return other != own && other != 0 ? 1 : 0
        }
        var cursor: UInt64 = 0
        while wanted.contains(1), !Task.isCancelled {
            let answer = try await context.cluster.call(
                "suppress.read", on: member, cursor.bigEndianOctets + wanted, timeout: Self.timeout)
            try await merge(RecordBatch.records(in: answer.dropFirst(8)))
            let next = UInt64(bigEndian: answer.prefix(8))
            guard next > cursor else { return }
            cursor = next
        }
    }
}
