import ClusterInterface
import FilterPolicy
import FilterValues
import MailValues
import Synchronization
import Timers

/// Keeps the cluster's `GoodMailCount`, which switches rejecting by score on.
final class GoodMail: Sendable {
    private static let interval = Duration.seconds(10)
    /// A member renews its count daily, so only that of a former member expires.
    private static let lifetime = Duration.seconds(30 * 86_400)
    private static let renewal = Duration.seconds(86_400)
    private static let key: [UInt8] = [1]

    private let environment: FilterEnvironment
    private let unpublished = Atomic(0)
    private let published = Atomic(0)
    private let publishedAt = Mutex(Timestamp(seconds: 0))

    init(_ environment: FilterEnvironment) { self.environment = environment }

    var total: Int { published.load(ordering: .relaxed) + unpublished.load(ordering: .relaxed) }

    func count() { unpublished.wrappingAdd(1, ordering: .relaxed) }

    func run() async { await repeating(every: Self.interval, endsWithRound: true) { share() } }

    /// Publishes this member's count and reads those of the others.
    func share(hasFalsePositive: Bool = false) {
        guard let cluster = environment.cluster else { return }
        publishedAt.withLock { publishedAt in
            let (id, now) = (cluster.ownMember.id, environment.clock())
            let values = cluster.values(key: Self.key, in: .goodMail)
            let others = values.filter { $0.origin != id }.compactMap { GoodMailCount($0.octets) }
            let before =
                values.first { $0.origin == id }.flatMap { GoodMailCount($0.octets) } ?? GoodMailCount()
            var own = before
            own.add(
                unpublished.exchange(0, ordering: .relaxed), hasFalsePositive: hasFalsePositive,
                others: others)
            published.store(GoodMailCount.total(others + [own]), ordering: .relaxed)
            guard own != before || (own != GoodMailCount() && now - publishedAt > Self.renewal) else {
                return
            }
            cluster.publish(own.octets, key: Self.key, in: .goodMail, lifetime: Self.lifetime)
            publishedAt = now
        }
    }
}
