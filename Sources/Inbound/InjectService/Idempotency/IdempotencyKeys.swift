import ClusterInterface
import Cryptography
import HTTPMessages
import MailValues
package import Services
import Timers

/// Performs a request with an `Idempotency-Key` once, whichever members get it.
///
/// Two living members keep each key. A request needs a claim at both before it queues mail, and stores its replies at
/// both before it answers. `ops/decisions/0054` says what holds while a node dies.
package final class IdempotencyKeys: Service {
    struct Timing: Sendable {
        /// After this time without a renewal, a keeper assumes that the claimant has died.
        var claimLifetime = Duration.seconds(30)
        var renewalInterval = Duration.seconds(5)
        /// How long a request waits for another one with the same key, or for a keeper.
        var waitLongest = Duration.seconds(10)
        var uptime: @Sendable () -> ContinuousClock.Instant = { .now }
    }

    private enum Claim {
        case granted, busy
        case known(KeyRecord)
    }

    static let recipientsMost = 2000
    private static let keeperCount = 2
    private static let (pauseFirst, pauseLongest) = (Duration.milliseconds(5), Duration.milliseconds(250))
    private static let cleaningInterval = Duration.seconds(600)

    let keeper: KeyKeeper
    private let cluster: any ClusterAccess
    private let calls: KeyCalls
    private let timing: Timing

    package convenience init(_ context: ServiceContext) { self.init(context, timing: Timing()) }

    init(_ context: ServiceContext, timing: Timing) {
        (cluster, self.timing) = (context.cluster, timing)
        keeper = KeyKeeper(context, claimLifetime: timing.claimLifetime, uptime: timing.uptime)
        calls = KeyCalls(cluster: context.cluster, keeper: keeper)
    }

    package func run() async { await repeating(every: Self.cleaningInterval) { await keeper.clean() } }

    /// Returns the replies of `submit`, or those of an earlier request with this key.
    ///
    /// If no message was queued, the key stays unused.
    func once(
        _ key: String, of account: String, body: [UInt8], recipientCount: Int, submit: () async -> [Reply]
    ) async throws(RequestError) -> (replies: [Reply], isReplayed: Bool) {
        guard recipientCount <= Self.recipientsMost else {
            throw RequestError(
                413,
                "with Idempotency-Key, a request can have \(Self.recipientsMost) recipients; send several")
        }
        let digest = Array(SHA256.digest(of: Array("\(account)\n\(key)".utf8)).prefix(KeyCall.keyOctets))
        let call = KeyCall(action: .claim, key: digest, claimant: .random(in: 1 ... .max))
        let bodyDigest = Array(SHA256.digest(of: body).prefix(KeyCall.keyOctets))
        if let record = try await awaitClaim(call) {
            guard record.bodyDigest == bodyDigest, record.replies.count == recipientCount else {
                throw RequestError(422, "this Idempotency-Key was used for another body; use a new key")
            }
            return (record.replies, true)
        }
        let replies = await renewing(call, during: submit)
        guard replies.contains(where: \.isPositive) else {
            await tell(call.with(.release), to: ranking(for: digest))
            return (replies, false)
        }
        let record = KeyRecord(bodyDigest: bodyDigest, replies: replies)
        await tell(call.with(.finish, record.octets), to: ranking(for: digest))
        return (record.replies, false)
    }

    /// The living members, in an order that each node computes alike. If one fails or joins, a keeper remains a keeper.
    private func ranking(for key: [UInt8]) -> [NodeID] {
        let ranked = (cluster.livingOthers + [cluster.ownMember.id]).map {
            (id: $0, rank: SHA256.digest(of: $0.octets + key))
        }
        return ranked.sorted { $0.rank.lexicographicallyPrecedes($1.rank) }.map(\.id)
    }

    /// Returns nil if the request has the claim.
    private func awaitClaim(_ call: KeyCall) async throws(RequestError) -> KeyRecord? {
        let end = ContinuousClock.now + timing.waitLongest
        var pause = Self.pauseFirst
        while true {  // ends: after `waitLongest`
            switch await claim(call) {
            case .granted: return nil
            case .known(let record): return record
            case .busy: break
            }
            guard .now < end, (try? await Task.sleep(for: pause)) != nil else {
                throw RequestError(
                    409,
                    "a request with this Idempotency-Key is in progress, or a node that keeps the key does not answer; send it again"
                )
            }
            pause = min(pause * 2, Self.pauseLongest)
        }
    }

    /// Asks the keepers one after the other, so that the first decides between two requests.
    private func claim(_ call: KeyCall) async -> Claim {
        var granting: [NodeID] = []
        for member in ranking(for: call.key) where granting.count < Self.keeperCount {
            switch await calls.send(call, to: member) {
            case .done: granting.append(member)
            case .unable: continue
            case .known(let octets):
                guard let record = KeyRecord(octets: octets) else { continue }
                await tell(call.with(.finish, octets), to: granting)
                return .known(record)
            case .busy:
                await tell(call.with(.release), to: granting)
                return .busy
            }
        }
        return granting.isEmpty ? .busy : .granted
    }

    /// The renewals have ended when this returns, so none follows the end of the claim.
    private func renewing(_ call: KeyCall, during work: () async -> [Reply]) async -> [Reply] {
        await withDiscardingTaskGroup { group in
            group.addTask {
                while (try? await Task.sleep(for: self.timing.renewalInterval)) != nil {
                    await self.tell(call, to: self.ranking(for: call.key))
                }
            }
            defer { group.cancelAll() }
            return await work()
        }
    }

    /// Sends the call to the first `keeperCount` members at once. For each that fails, it goes to the next member.
    private func tell(_ call: KeyCall, to members: [NodeID]) async {
        await withTaskGroup(of: KeyCall.Result.self) { [calls] group in
            var rest = members.dropFirst(Self.keeperCount)
            for member in members.prefix(Self.keeperCount) {
                group.addTask { await calls.send(call, to: member) }
            }
            for await result in group where result == .unable || result == .busy && call.action == .finish {
                guard let member = rest.popFirst() else { continue }
                group.addTask { await calls.send(call, to: member) }
            }
        }
    }
}

extension KeyCall {
    fileprivate func with(_ action: Action, _ record: [UInt8] = []) -> KeyCall {
        KeyCall(action: action, key: key, claimant: claimant, record: record)
    }
}
