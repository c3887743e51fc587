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
    /// Addresses that become known for one client in an hour, so that it cannot push the others out of the table.
    static let additionsMost = 2000
    /// Parts of one client that are reported as unusual in an hour.
    static let noticesMost = 10

    struct HourlyAllowance {
        private var used = 0
        private var since = Timestamp(seconds: 0)

        mutating func take(of most: Int, now: Timestamp) -> Bool {
            if !(.zero ..< .seconds(3600)).contains(now - since) { (used, since) = (0, now) }
            used = min(used, most) + 1
            return used <= most
        }
    }

    /// Of the whole cluster.
    var recent: RecentActivity
    var evidence = EvidenceLog()
    private var usual: Habits.Peak?
    private var hasHabits = false
    /// The count for which this node last wrote a mark.
    var ownMark: VolumeMarks.Mark?
    /// It stands for mail that this node has not counted.
    var inheritedMark: VolumeMarks.Mark?
    var additions = HourlyAllowance()
    var notices = HourlyAllowance()
    var whileHeld = Activity()
    /// Hashes of the unknown recipients that this node has counted.
    private(set) var deadAddresses: Set<UInt32> = []
    var lastActive: Timestamp
    /// This node's part of a report.
    var report = HostReport.Node()
    /// When the mail of a slowed sender so far would have been sent at the slow rate.
    private var slowedUntil: Timestamp?

    init(habits: Habits?, now: Timestamp) {
        recent = RecentActivity(now: now)
        lastActive = now
        adopt(habits, now: now)
    }

    /// Without the evidence.
    var hour: SenderHour {
        var hour = SenderHour()
        (hour.activity, hour.earlierRecipients) = (recent.total, recent.earlierRecipients)
        (hour.usual, hour.hasHabits) = (usual, hasHabits)
        return hour
    }

    mutating func adopt(_ habits: Habits?, now: Timestamp) {
        (usual, hasHabits) = (habits?.usual(now: now), habits?.isSettled(now: now) ?? false)
    }

    mutating func add(_ message: HostReport.Message) {
        if report.messages.count >= 2 * Self.samplesMost { report.messages.remove(at: Self.samplesMost) }
        report.messages.append(message)
    }

    mutating func remember(deadAddress hash: UInt32) {
        if deadAddresses.count >= Self.deadAddressesMost { deadAddresses.removeAll() }
        deadAddresses.insert(hash)
    }

    /// Forgets the signs that an operator has seen.
    mutating func reset(now: Timestamp) {
        (recent, whileHeld, deadAddresses) = (RecentActivity(now: now), Activity(), [])
        (evidence, ownMark, inheritedMark) = (EvidenceLog(), nil, nil)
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
