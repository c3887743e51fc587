import MailValues

/// Finds the signs of abuse in one hour of a sender. `ops/runbooks/hosts.md` has the same figures as a table.
package struct SignRules: Sendable, Equatable {
    /// A sender may exceed its busiest hour by this factor.
    static let headroom = 3
    /// Further recipients that isolate a sender whose mail is held because its recipients do not exist.
    static let guessesWhileHeld = 10
    /// The same for messages like spam.
    static let spamWhileHeld = 5

    /// The learned limit is never lower.
    package var recipientsLeast = 500
    /// Above it, mail is held whatever is usual.
    package var recipientsMost: Int?

    package init() {}

    package func recipientLimit(_ usual: Habits.Peak?) -> Int {
        Self.limit(usual?.recipients, least: recipientsLeast)
    }

    /// - Parameter part: nil for a whole client. Only a client has limits.
    package func signs(in hour: SenderHour, of part: SenderPart? = nil) -> [Sign] {
        let abuse = hour.signsOfAbuse(of: part)
        guard part == nil, !hour.isLifted else { return abuse }
        return abuse + [volume(hour), names(hour), countries(hour)].compactMap { $0 }
    }

    /// A held sender that goes on would fill the disk.
    ///
    /// Held mail causes no more bounces, so a bot that guesses addresses cannot reach the last step of that sign.
    package func sign(whileHeld held: Activity, in hour: SenderHour) -> Sign? {
        func sign(_ text: String) -> Sign { Sign(.whileHeld, points: Restriction.isolate.points, text) }
        if held.spam >= Self.spamWhileHeld, hour.evidence.contains(where: { $0.kind == .spam }) {
            return sign("\(held.spam) more messages like spam while its mail was held")
        }
        let (count, unknown) = (held.outsideRecipients, hour.activity.unknownRecipients)
        let isGuessing =
            SenderHour.points(unknown: unknown, of: hour.activity.recipients - held.recipients)
            >= Restriction.hold.points
        let limit = isGuessing ? Self.guessesWhileHeld : recipientLimit(hour.usual)
        // A hold for volume alone stays a hold.
        guard count > limit, isGuessing || hour.activity.outsideRecipients <= recipientsMost ?? .max else {
            return nil
        }
        return sign("\(count) more recipients while its mail was held; the limit is \(limit)")
    }

    private func volume(_ hour: SenderHour) -> Sign? {
        let (activity, count) = (hour.activity, hour.activity.outsideRecipients)
        if let recipientsMost, count > recipientsMost {
            return Sign(
                .holdAbove, points: Restriction.hold.points,
                "\(count) recipients in an hour; the limit is \(recipientsMost)")
        }
        let isNewsletter = activity.bulkRecipients * 10 >= count * 9
        let points = hour.hasHabits && !isNewsletter ? 1 : 0
        let limit = recipientLimit(hour.usual)
        if count > limit {
            return Sign(.change, points: points, "\(count) recipients in an hour; the limit is \(limit)")
        }
        let newLimit = Self.limit(hour.usual?.newRecipients, least: recipientsLeast / 2)
        guard activity.newRecipients > newLimit, !isNewsletter else { return nil }
        return Sign(
            .change, points: points,
            "\(activity.newRecipients) new recipients in an hour; the limit is \(newLimit)")
    }

    private func names(_ hour: SenderHour) -> Sign? {
        func sign(_ names: DistinctHashes, _ usual: Int?, _ noun: String) -> Sign? {
            let limit = Self.limit(usual, least: 5)
            guard names.count > limit else { return nil }
            return Sign(
                .change, points: hour.hasHabits ? 1 : 0, "\(names.count) \(noun); the limit is \(limit)")
        }
        return sign(hour.activity.senderDomains, hour.usual?.senderDomains, "different sender domains")
            ?? sign(hour.activity.helloNames, hour.usual?.helloNames, "different HELO names")
            ?? sign(hour.activity.networks, hour.usual?.networks, "networks of logins")
    }

    /// A service can log in from several countries, so only a change from the usual ones is evidence.
    private func countries(_ hour: SenderHour) -> Sign? {
        let known = hour.usual?.countries ?? []
        let new = hour.activity.countries.count { !known.contains($0) }
        guard new >= (known.isEmpty ? 3 : 1) else { return nil }
        let text = "logins from \(new.counted("new country", "new countries"))"
        if known.isEmpty { return Sign(.change, points: 0, text) }
        return new >= 3 ? Sign(.countries, points: 3, text) : Sign(.change, points: 1, text)
    }

    private static func limit(_ usual: Int?, least: Int) -> Int {
        max(least, headroom * min(max(usual ?? 0, 0), 1 << 40))
    }
}
