import HostProfiles
import MailValues

/// What this node keeps in memory about one active sender.
struct Profile {
    /// Of the first suspicious messages, and of the latest, a report shows this many each.
    static let samplesMost = 5
    /// A slowed sender may write to this many recipients at once.
    static let burst = 40.0
    /// Far below the 5 minutes that a client waits for the reply to MAIL.
    static let delayLongest = Duration.seconds(30)
    /// With more, the sender begins a new set.
    static let deadAddressesMost = 128

    /// Of the whole cluster.
    var recent: RecentActivity
    var usual: Habits.Peak?
    var whileHeld = Activity()
    /// Hashes of the unknown recipients that this node has counted.
    private(set) var deadAddresses: Set<UInt32> = []
    var lastActive: Timestamp
    /// This node's part of a report.
    var report = HostReport.Node()
    /// When the mail of a slowed sender so far would have been sent at the slow rate.
    private var slowedUntil: Timestamp?

    init(usual: Habits.Peak?, now: Timestamp) {
        recent = RecentActivity(now: now)
        self.usual = usual
        lastActive = now
    }

    mutating func add(_ message: HostReport.Message) {
        if report.messages.count >= 2 * Self.samplesMost { report.messages.remove(at: Self.samplesMost) }
        report.messages.append(message)
    }

    func signs(by rules: SignRules, isLifted: Bool) -> [Sign] {
        rules.sign(recipientsWhileHeld: whileHeld.recipients, in: recent.total, usual: usual).map { [$0] }
            ?? rules.signs(in: recent.total, usual: usual, isLifted: isLifted)
    }

    mutating func remember(deadAddress hash: UInt32) {
        if deadAddresses.count >= Self.deadAddressesMost { deadAddresses.removeAll() }
        deadAddresses.insert(hash)
    }

    /// Forgets the signs that an operator has seen.
    mutating func reset(now: Timestamp) {
        (recent, whileHeld, deadAddresses) = (RecentActivity(now: now), Activity(), [])
    }

    mutating func nextDelay(perMinute: Int, now: Timestamp) -> Duration? {
        let delay = addToBacklog(recipients: 1, perMinute: perMinute, now: now)
        return delay > .zero ? delay : nil
    }

    /// Returns how far the sender is ahead of the slow rate and the burst.
    @discardableResult
    mutating func addToBacklog(recipients: Int, perMinute: Int, now: Timestamp) -> Duration {
        let interval = Duration.seconds(60) / perMinute
        let backlog = min(
            max((slowedUntil ?? now) - now, .zero) + interval * recipients,
            interval * Self.burst + Self.delayLongest)
        slowedUntil = now + backlog
        return backlog - interval * Self.burst
    }
}
