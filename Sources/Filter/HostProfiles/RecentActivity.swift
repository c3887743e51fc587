package import MailValues

/// The activity of the last hour, in two halves. The older half is dropped every 30 minutes.
package struct RecentActivity: Sendable {
    package static let half = Duration.seconds(1800)

    package private(set) var total = Activity()
    /// `total` covers the time from then on.
    package private(set) var since: Timestamp
    /// The recipients of the two halves before `since`.
    private var earlier = (older: 0, newer: 0)
    private var newer = Activity()
    private var newerSince: Timestamp

    package init(now: Timestamp) { (since, newerSince) = (now, now) }

    package var earlierRecipients: Int { earlier.older + earlier.newer }

    package mutating func add(_ activity: Activity, now: Timestamp) {
        advance(to: now)
        total.add(activity)
        newer.add(activity)
    }

    package mutating func advance(to now: Timestamp) {
        let age = now - newerSince
        // The clock was set back.
        if age < .zero { (since, newerSince) = (min(since, now), now) }
        guard age >= Self.half else { return }
        let isAdjacent = age < Self.half * 2
        earlier = isAdjacent ? (earlier.newer, total.recipients - newer.recipients) : (0, 0)
        since = isAdjacent ? newerSince : now
        (total, newer, newerSince) = (
            isAdjacent ? newer : Activity(), Activity(), isAdjacent ? newerSince + Self.half : now
        )
    }
}
