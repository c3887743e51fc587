import ClusterInterface
import HostSystem
import MailValues
import QueueEngine
import Services
import Synchronization

/// The idempotency keys that this node keeps for the cluster: claims in memory, and records in the store.
final class KeyKeeper: Sendable {
    /// Bounds the memory that other members can use.
    static let claimsMost = 100_000
    private static let prefix = Array("idempotency/".utf8)
    private static let deletionsPerCommit = 1000
    /// Leaves room for the framing of a full batch.
    private static let recordOctetsPerAnswer = CallLimits.octetsLongest - 8 * KeyCalls.batchCountMost

    private let context: ServiceContext
    private let claimLifetime: Duration
    private let uptime: @Sendable () -> ContinuousClock.Instant
    private let claims = Mutex<[[UInt8]: (claimant: UInt64, end: ContinuousClock.Instant)]>([:])

    init(
        _ context: ServiceContext, claimLifetime: Duration,
        uptime: @escaping @Sendable () -> ContinuousClock.Instant
    ) {
        (self.context, self.claimLifetime, self.uptime) = (context, claimLifetime, uptime)
    }

    /// Returns after the new records are synced.
    func perform(_ calls: [KeyCall?]) async -> [KeyCall.Result] {
        let finished = calls.compactMap { $0?.action == .finish ? $0 : nil }
        let day = today
        let notes = finished.map { QueueChange.note(key: Self.name(day: day) + $0.key, value: $0.record) }
        let isStored = notes.isEmpty ? true : await context.store.failure(committing: notes) == nil
        return await withTaskExecutorPreference(DiskExecutor.shared) {
            var room = Self.recordOctetsPerAnswer
            return calls.map { call -> KeyCall.Result in
                guard let call else { return .unable }
                guard call.action == .claim else {
                    endClaim(of: call)
                    return call.action == .finish && !isStored ? .unable : .done
                }
                let result = claim(call)
                guard case .known(let record) = result else { return result }
                guard record.count <= room else { return .busy }
                room -= record.count
                return result
            }
        }
    }

    /// A record is stored before its claim ends. So a request that gets the claim first and reads then cannot miss it.
    private func claim(_ call: KeyCall) -> KeyCall.Result {
        let now = uptime()
        let isGranted = claims.withLock { claims in
            if let other = claims[call.key] {
                guard other.claimant == call.claimant || other.end <= now else { return false }
            } else if claims.count >= Self.claimsMost {
                return false
            }
            claims[call.key] = (call.claimant, now + claimLifetime)
            return true
        }
        let result: KeyCall.Result
        do {
            guard let record = try record(of: call.key) else { return isGranted ? .done : .busy }
            result = .known(record)
        } catch { result = .unable }
        endClaim(of: call)
        return result
    }

    private func endClaim(of call: KeyCall) {
        claims.withLock { if $0[call.key]?.claimant == call.claimant { $0[call.key] = nil } }
    }

    // MARK: Records

    /// A record is stored under its day, and applies on that day and the next. So cleaning reads only what it deletes.
    private var today: UInt64 { UInt64(clamping: context.expiry().now.milliseconds / 86_400_000) }

    private static func name(day: UInt64) -> [UInt8] { prefix + day.bigEndianOctets }

    private func record(of key: [UInt8]) throws(StoreError) -> [UInt8]? {
        var found: [UInt8]?
        let day = today
        for day in [day, day &- 1] where found == nil {
            try context.store.notes(under: Self.name(day: day) + key) { _, record in
                found = record
                return false
            }
        }
        return found
    }

    /// Deletes the records of one day that has expired, and the claims of members that have died.
    func clean() async {
        let now = uptime()
        claims.withLock { $0 = $0.filter { $0.value.end > now } }
        let firstKept = Self.name(day: max(today, 1) - 1)
        await withTaskExecutorPreference(DiskExecutor.shared) {
            var oldest: [UInt8]?
            try? context.store.notes(under: Self.prefix) { name, _ in
                if name.lexicographicallyPrecedes(firstKept) { oldest = Array(name.prefix(firstKept.count)) }
                return false
            }
            guard let day = oldest else { return }
            // In parts, because a search from the day's start would pass all earlier deletions again.
            for part in UInt8.min...UInt8.max { await deleteRecords(under: day + [part]) }
        }
    }

    private func deleteRecords(under prefix: [UInt8]) async {
        while !Task.isCancelled {
            var changes: [QueueChange] = []
            try? context.store.notes(under: prefix) { name, _ in
                changes.append(.note(key: name, value: nil))
                return changes.count < Self.deletionsPerCommit
            }
            guard !changes.isEmpty, await context.store.failure(committing: changes) == nil else { return }
        }
    }
}
