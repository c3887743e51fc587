/// Finds the signs of abuse in one hour of a sender. `ops/runbooks/hosts.md` has the same figures as a table.
package struct SignRules: Sendable, Equatable {
    /// A sender may exceed its busiest hour by this factor.
    static let headroom = 3

    /// Further recipients that isolate a sender whose mail is held because its recipients do not exist.
    static let guessesWhileHeld = 10

    /// The learned limit is never lower.
    package var recipientsLeast = 500
    /// Above it, mail is held whatever is usual.
    package var recipientsMost: Int?

    package init() {}

    package func recipientLimit(_ usual: Habits.Peak?) -> Int {
        Self.limit(usual?.recipients, least: recipientsLeast)
    }

    /// - Parameter isLifted: the operator has announced a mailing. Only clear abuse counts then.
    package func signs(in hour: Activity, usual: Habits.Peak?, isLifted: Bool) -> [Sign] {
        var signs: [Sign] = []
        func add(_ kind: Sign.Kind, _ points: Int, _ count: Int, _ base: Int) {
            if points > 0 { signs.append(Sign(kind: kind, points: points, count: count, base: base)) }
        }
        // Shares, so that one user behind a busy mail server does not stop everybody's mail.
        let spam = isLifted ? min(hour.stopped, hour.spam) : hour.spam
        add(
            .spam, Self.points(spam, of: hour.messages, [(3, 30, 2), (5, 40, 3), (8, 50, 4)]), spam,
            hour.messages)
        func addClearAbuse(_ kind: Sign.Kind, _ count: Int) {
            add(
                kind, Self.points(count, of: hour.messages, [(1, 0, 1), (1, 10, 2), (2, 10, 4)]), count,
                hour.messages)
        }
        addClearAbuse(.viruses, hour.viruses)
        addClearAbuse(.traps, hour.traps)
        guard !isLifted else { return signs }
        let tried = max(hour.recipients, hour.unknownRecipients)
        add(
            .unknownRecipients, Self.points(unknown: hour.unknownRecipients, of: tried),
            hour.unknownRecipients, tried)
        if let sign = volume(hour, usual) { signs.append(sign) }
        // Without habits, many names are normal for a gateway that several machines share.
        var widest: (kind: Sign.Kind, count: Int, limit: Int)?
        func compare(_ kind: Sign.Kind, _ count: Int, with usual: Int?) {
            let limit = Self.limit(usual, least: 5)
            if count - limit > widest.map({ $0.count - $0.limit }) ?? 0 { widest = (kind, count, limit) }
        }
        compare(.helloNames, hour.helloNames.count, with: usual?.helloNames)
        compare(.senderDomains, hour.senderDomains.count, with: usual?.senderDomains)
        compare(.networks, hour.networks.count, with: usual?.networks)
        if let widest {
            add(
                widest.kind, usual != nil && widest.count > 4 * widest.limit ? 2 : 1, widest.count,
                widest.limit)
        }
        let known = usual?.countries ?? []
        let new = hour.countries.count { !known.contains($0) }
        add(.countries, new >= 3 ? 3 : known.isEmpty ? 0 : min(new, 1), new, known.count)
        return signs
    }

    /// A held sender that goes on would fill the disk.
    ///
    /// Held mail causes no more bounces, so a bot that guesses addresses cannot reach the last step of that sign.
    package func sign(recipientsWhileHeld count: Int, in hour: Activity, usual: Habits.Peak?) -> Sign? {
        let tried = max(hour.recipients - count, hour.unknownRecipients)
        let isGuessing = Self.points(unknown: hour.unknownRecipients, of: tried) >= Restriction.hold.points
        let limit = isGuessing ? Self.guessesWhileHeld : recipientLimit(usual)
        // A hold for volume alone stays a hold.
        guard count > limit, isGuessing || hour.recipients <= recipientsMost ?? .max else { return nil }
        return Sign(kind: .whileHeld, points: Restriction.isolate.points, count: count, base: limit)
    }

    /// Volume alone slows a sender at most, and only one whose habits are known.
    private func volume(_ hour: Activity, _ usual: Habits.Peak?) -> Sign? {
        if let recipientsMost, hour.recipients > recipientsMost {
            return Sign(
                kind: .volume, points: Restriction.hold.points, count: hour.recipients,
                base: recipientsMost)
        }
        let isNewsletter = hour.bulkRecipients * 10 >= hour.recipients * 9
        let limit = recipientLimit(usual)
        if hour.recipients > limit {
            return Sign(
                kind: .volume, points: usual == nil || isNewsletter ? 1 : 2, count: hour.recipients,
                base: limit)
        }
        let newLimit = Self.limit(usual?.newRecipients, least: recipientsLeast / 2)
        guard hour.newRecipients > newLimit, !isNewsletter else { return nil }
        return Sign(kind: .newRecipients, points: 1, count: hour.newRecipients, base: newLimit)
    }

    private static func limit(_ usual: Int?, least: Int) -> Int {
        max(least, headroom * min(max(usual ?? 0, 0), 1 << 40))
    }

    private static func points(unknown: Int, of tried: Int) -> Int {
        points(unknown, of: tried, [(15, 30, 2), (25, 50, 3), (35, 70, 4)])
    }

    /// The points of the last step whose count and share are reached.
    private static func points(
        _ count: Int, of whole: Int, _ steps: @autoclosure () -> [(count: Int, percent: Int, points: Int)]
    ) -> Int {
        count == 0 ? 0 : steps().last { count >= $0.count && count * 100 >= whole * $0.percent }?.points ?? 0
    }
}
