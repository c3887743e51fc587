import ClusterInterface
import ClusterSharing
import MailValues
import Synchronization

/// Carries calls to the keepers in batches, because all services share the few calls that a member serves at once.
final class KeyCalls: Sendable {
    static let batchCountMost = 256
    private static let batchOctets = CallLimits.octetsLongest / 2
    private static let batchesInFlightMost = 3
    private static let timeout = Duration.seconds(3)

    private typealias Waiting = (call: KeyCall, continuation: CheckedContinuation<KeyCall.Result, Never>)

    private let cluster: any ClusterAccess
    private let keeper: KeyKeeper
    private let queues = Mutex<[NodeID: (waiting: [Waiting], senders: Int)]>([:])

    init(cluster: any ClusterAccess, keeper: KeyKeeper) {
        (self.cluster, self.keeper) = (cluster, keeper)
        cluster.answer(KeyCall.name) { request, _ in
            let calls = Array(KeyCall.calls(in: request).prefix(Self.batchCountMost))
            return KeyCall.list(await keeper.perform(calls).map(\.octets))
        }
    }

    /// Cancellation does not end the call, so a record is stored even if its client has gone.
    func send(_ call: KeyCall, to member: NodeID) async -> KeyCall.Result {
        await withCheckedContinuation { continuation in
            let needsSender = queues.withLock { queues in
                queues[member, default: ([], 0)].waiting.append((call, continuation))
                guard queues[member]?.senders ?? 0 < Self.batchesInFlightMost else { return false }
                queues[member]?.senders += 1
                return true
            }
            if needsSender { Task { await drain(to: member) } }
        }
    }

    private func drain(to member: NodeID) async {
        while let batch = takeBatch(for: member) {
            let results = await results(of: batch.map(\.call), from: member)
            for (waiting, result) in zip(batch, results) { waiting.continuation.resume(returning: result) }
        }
    }

    /// After nil, the sender must end.
    private func takeBatch(for member: NodeID) -> [Waiting]? {
        queues.withLock { queues in
            var octets = 0
            let batch = Array(
                (queues[member]?.waiting ?? []).prefix(Self.batchCountMost).prefix { waiting in
                    defer { octets += waiting.call.record.count + 1 }
                    return octets == 0 || octets + waiting.call.record.count <= Self.batchOctets
                })
            queues[member]?.waiting.removeFirst(batch.count)
            guard batch.isEmpty else { return batch }
            queues[member]?.senders -= 1
            if queues[member]?.senders == 0 { queues[member] = nil }
            return nil
        }
    }

    private func results(of calls: [KeyCall], from member: NodeID) async -> [KeyCall.Result] {
        guard member != cluster.ownMember.id else { return await keeper.perform(calls) }
        do {
            let answer = try await cluster.call(
                KeyCall.name, on: member, KeyCall.octets(of: calls), timeout: Self.timeout)
            let results = KeyCall.elements(of: answer).map(KeyCall.Result.init(octets:))
            return results.count == calls.count ? results : calls.map { _ in .unable }
        } catch {
            let result: KeyCall.Result = error.isUnknownCall ? .unable : .busy
            return calls.map { _ in result }
        }
    }
}
