package import MailValues

/// What is usual for one sender: its busiest hour, and the countries of its logins.
///
/// What a sender does today becomes usual tomorrow, so a thief cannot raise the limits while at work.
package struct Habits: Sendable, Equatable, Codable {
    package struct Peak: Sendable, Equatable, Codable {
        package var recipients = 0
        package var newRecipients = 0
        package var helloNames = 0
        package var senderDomains = 0
        package var networks = 0
        package var countries: [String] = []

        fileprivate func merged(with other: Peak) -> Peak {
            Peak(
                recipients: max(recipients, other.recipients),
                newRecipients: max(newRecipients, other.newRecipients),
                helloNames: max(helloNames, other.helloNames),
                senderDomains: max(senderDomains, other.senderDomains),
                networks: max(networks, other.networks),
                countries: Array(Set(countries + other.countries).sorted().prefix(Activity.distinctMost)))
        }
    }

    /// A peak is kept at least this long, so that a yearly newsletter is still usual.
    static let periodDays: Int64 = 400

    /// Days with mail. One quiet day is no habit.
    package static let daysLeast = 5

    /// Days since 1970, in UTC.
    private var day: Int64
    /// Up to `daysLeast`. Nil in a record of version 0.2.0, whose habits apply.
    private var daysLearned: Int? = 0
    private var today: Peak?
    private var thisPeriod: Peak?
    private var lastPeriod: Peak?

    package init(now: Timestamp) { day = Self.day(of: now) }

    /// Nil on the sender's first day.
    package func usual(now: Timestamp) -> Peak? {
        let current = advanced(to: now)
        return Self.merged(current.thisPeriod, current.lastPeriod)
    }

    package func isSettled(now: Timestamp) -> Bool {
        advanced(to: now).daysLearned ?? Self.daysLeast >= Self.daysLeast
    }

    /// Records an hour in which the sender showed no sign of abuse.
    package mutating func learn(_ activity: Activity, now: Timestamp) {
        self = advanced(to: now)
        let peak = Peak(
            recipients: activity.outsideRecipients, newRecipients: activity.newRecipients,
            helloNames: activity.helloNames.count, senderDomains: activity.senderDomains.count,
            networks: activity.networks.count, countries: activity.countries.sorted())
        today = Self.merged(today, peak)
    }

    package mutating func forgetToday(now: Timestamp) {
        self = advanced(to: now)
        today = nil
    }

    private func advanced(to now: Timestamp) -> Habits {
        var next = self
        next.day = Self.day(of: now)
        guard next.day > day else { return self }
        if today != nil { next.daysLearned = daysLearned.map { min($0, Self.daysLeast - 1) + 1 } }
        (next.today, next.thisPeriod) = (nil, Self.merged(thisPeriod, today))
        if next.day / Self.periodDays > day / Self.periodDays {
            (next.thisPeriod, next.lastPeriod) = (nil, next.thisPeriod)
        }
        return next
    }

    private static func merged(_ first: Peak?, _ second: Peak?) -> Peak? {
        guard let first, let second else { return first ?? second }
        return first.merged(with: second)
    }

    private static func day(of moment: Timestamp) -> Int64 { moment.milliseconds / 86_400_000 }
}
