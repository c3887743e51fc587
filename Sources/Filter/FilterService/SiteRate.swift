import AdminProtocol
import ClusterInterface
import FilterPolicy
import FilterValues
import MailValues
import Synchronization

/// Collects the scores of the mail that proves good on all members, from which the site's rate of false positives follows.
final class SiteRate: Sendable {
    /// For each sender in 30 days, so that one allowed newsletter cannot move the thresholds.
    static let messagesPerSender = 5
    static let interval = Duration.seconds(10)
    private static let lifetime = Duration.seconds(400 * 86_400)
    /// `GoodMail` uses key 1 of the same table.
    private static let key: [UInt8] = [2]

    private struct State {
        var allowance = Allowance(each: SiteRate.messagesPerSender, per: .seconds(30 * 86_400))
        var unpublished: [Double] = []
        var all = GoodScores()
        var hasUnreadable = false
    }

    private let environment: FilterEnvironment
    private let state = Mutex(State())

    init(_ environment: FilterEnvironment) { self.environment = environment }

    /// Of all members, as of the last `share`.
    var scores: GoodScores { state.withLock { $0.all } }

    var problems: [NodeStatus.Problem] {
        guard state.withLock({ $0.hasUnreadable }) else { return [] }
        return [
            NodeStatus.Problem(
                .ok, "the scores of good mail of a member cannot be read; they are kept, and do not count",
                advice: "run the same version on all members")
        ]
    }

    func add(score: Double, from sender: String) {
        let now = environment.clock()
        state.withLock { if $0.allowance.take(for: sender, now: now) { $0.unpublished.append(score) } }
    }

    /// Publishes this member's scores and reads those of the others. An own record that cannot be read is kept.
    func share() {
        guard let cluster = environment.cluster else { return }
        let (id, now) = (cluster.ownMember.id, environment.clock())
        let values = cluster.values(key: Self.key, in: .goodMail)
        var others = values.filter { $0.origin != id }.map { GoodScores($0.octets) }
        var own: GoodScores? = GoodScores()
        if let stored = values.first(where: { $0.origin == id }) { own = GoodScores(stored.octets) }
        own?.advance(to: now)
        let new = state.withLock { exchange(&$0.unpublished, with: []) }
        for score in new { own?.add(score: score) }
        if let own, !new.isEmpty {
            cluster.publish(own.octets, key: Self.key, in: .goodMail, lifetime: Self.lifetime)
        }
        others.append(own)
        var all = GoodScores()
        for case var each? in others {
            each.advance(to: now)
            all.add(each)
        }
        let hasUnreadable = others.contains(nil)
        state.withLock { [all] in ($0.all, $0.hasUnreadable) = (all, hasUnreadable) }
    }
}

extension CheckResult {
    /// The score that a stranger would get for the same message. Bonuses would hide how the filter treats good mail.
    func withoutBonuses(_ score: Double) -> Double { score - trustBonus - min(learnedPoints, 0) }

    /// A correspondent or an allowed sender wrote the message, and nothing proves it bad.
    var isProvenGood: Bool {
        (isFromCorrespondent || entries.contains(where: \.isAllowed))
            && !findings.contains { $0.hardReason != nil }
    }
}
