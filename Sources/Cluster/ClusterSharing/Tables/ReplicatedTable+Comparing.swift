package import ClusterInterface
import Dispatch
package import MailValues
import Synchronization
import Timers

/// A member fetches what it lacks in three steps: checksums of the buckets, versions in a bucket, records.
extension ReplicatedTable {
    package static let timeout = Duration.seconds(5)
    /// With 24 octets each, they fit into one call.
    private static let versionsMost = 20_000
    private static let keysPerCall = 4096
    private static let handOverTimeout = Duration.seconds(30)

    func answerComparisons() {
        // The request is the sum of the caller's checksums, or empty from version 0.3.0.
        cluster.answer(name + "checksums") { [weak self] request, _ in
            self?.trim()
            let checksums = self?.content.withLock { $0.checksums } ?? []
            return request == checksums.reduce(0, &+).bigEndianOctets ? [] : [UInt8](words: checksums)
        }
        cluster.answer(name + "versions") { [weak self] request, _ in
            guard let self, let number = request.first else { return [] }
            return content.withLock { content in
                [UInt8](
                    words: content.entries[Int(number)].values.prefix(Self.versionsMost).flatMap {
                        [$0.key, $0.version.milliseconds, $0.version.checksum]
                    })
            }
        }
        cluster.answer(name + "records") { [weak self] request, _ in
            let records = request.words.prefix(Self.keysPerCall).compactMap { self?[$0]?.octets }
            return Broadcast.batches(of: records).first ?? []
        }
        cluster.answer(name + "adopt") { [weak self] _, caller async throws(CallFailure) in
            try await self?.fetch(from: caller.id)
            await self?.flush()
            return []
        }
    }

    /// Lets the living members fetch and store what they lack, before this node leaves.
    package func handOver() async {
        // A member of version 0.3.0 takes only the new writes.
        await pushAndWait()
        _ = await cluster.call(
            name + "adopt", onEach: Set(cluster.livingOthers), [], timeout: Self.handOverTimeout)
    }

    package func fetch(from member: NodeID) async throws(CallFailure) {
        trim()
        let sum = content.withLock { $0.checksums }.reduce(0, &+).bigEndianOctets
        let theirs = try await cluster.call(name + "checksums", on: member, sum, timeout: Self.timeout).words
        for number in content.withLock({ $0.differing(from: theirs) }) {
            let words = try await cluster.call(
                name + "versions", on: member, [UInt8(number)], timeout: Self.timeout
            ).words
            var wanted = content.withLock { content in
                stride(from: 0, to: words.count - 2, by: 3).filter {
                    content.lacks(.init(milliseconds: words[$0 + 1], checksum: words[$0 + 2]), of: words[$0])
                }.map { words[$0] }
            }[...]
            while !wanted.isEmpty {
                let request = [UInt8](words: Array(wanted.prefix(Self.keysPerCall)))
                let records = Broadcast.records(
                    in: try await cluster.call(name + "records", on: member, request, timeout: Self.timeout))
                merge(records)
                wanted = records.isEmpty ? [] : wanted.dropFirst(records.count)
            }
        }
    }
}

extension ContinuousClock.Instant {
    /// Tables that are compared at such times share their wake-ups, with each other and with `SharedTimer`.
    fileprivate static func nextMultiple(of interval: Duration) -> Self {
        let step = UInt64(max(1, interval.wholeMilliseconds)) * 1_000_000
        let rest = step - DispatchTime.now().uptimeNanoseconds % step
        return .now + .nanoseconds(rest)
    }
}

extension ClusterAccess {
    /// Fetches from the living members by a `ComparisonSchedule`, until the task is cancelled.
    ///
    /// - Parameter isOn: must wait until the table is in use, so that no timer runs meanwhile.
    package func compareTables(
        every interval: Duration, hasBackups: Bool = false, isOn: () async -> Bool = { true },
        fetch: (NodeID) async throws -> Void
    ) async {
        var schedule = ComparisonSchedule(hasBackups: hasBackups)
        let (changes, node) = (Wakeup(), self as? SharedCluster)
        node?.wakeForMembers(changes)
        changes.request()
        // Only a `SharedCluster` reports changes of its members.
        let timeout = { node == nil ? Duration.seconds(1) : schedule.next.map { $0 - .now } }
        await changes.run(pause: .zero, timeout: timeout) {
            let others = await isOn() ? livingOthers : []
            schedule.adopt(living: others, own: ownMember.id)
            for member in others where schedule.isDue(member, now: .now) {
                if (try? await fetch(member)) != nil {
                    schedule.compared(with: member, interval: interval) { .nextMultiple(of: $0) }
                } else {
                    schedule.failed(
                        with: member, retryAt: .nextMultiple(of: min(interval, ReplicatedTable.timeout)))
                }
            }
        }
    }
}
