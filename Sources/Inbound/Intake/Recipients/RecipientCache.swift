package import MailValues
package import RoutingPolicy

/// What one source has answered, and how often it may still be asked.
package struct RecipientCache: Sendable {
    package static let knownMost = 500_000
    /// A table of its own, so that guesses do not push out recipients that exist.
    static let unknownMost = 20_000
    /// How long an expired yes still counts while the source gives no answer.
    static let fallbackLife = Duration.seconds(30 * 86_400)
    /// Lookups of this time may be used at once.
    static let burstSeconds = 10.0
    /// A lookup that finds a recipient costs less, so that a mailing to all staff passes.
    static let costOfKnown = 0.1
    /// A network with so many unknown recipients, each within `guessMemory` of the last, cannot use the second half
    /// of a burst.
    static let guessesMost = 10
    static let guessMemory = Duration.seconds(60)

    private let settings: RecipientSource
    /// With the time of the answer.
    private var known = RecentTable<LookupAddress, Timestamp>(capacity: knownMost)
    private var unknown = RecentTable<LookupAddress, Timestamp>(capacity: unknownMost)
    private var guesses = RecentTable<IPAddress, (count: Int, at: Timestamp)>(capacity: unknownMost)
    private var spent = (lookups: 0.0, at: Timestamp(seconds: 0))

    package init(_ settings: RecipientSource) { self.settings = settings }

    /// Nil if there is no answer, or if it has expired.
    package func answer(for address: LookupAddress, now: Timestamp) -> Bool? {
        if let at = known[address] { return now < at + settings.knownLife ? true : nil }
        return unknown[address].flatMap { now < $0 + settings.unknownLife ? false : nil }
    }

    package func wasKnown(_ address: LookupAddress, now: Timestamp) -> Bool {
        known[address].map { now < $0 + Self.fallbackLife } ?? false
    }

    /// Counts one lookup, or returns false if it would exceed the limit.
    package mutating func beginLookup(for client: IPAddress, now: Timestamp) -> Bool {
        let rate = Double(settings.lookupsPerSecond)
        spent = (max(0, spent.lookups - rate * Double(now.milliseconds - spent.at.milliseconds) / 1000), now)
        let share = guessCount(of: client, now) < Self.guessesMost ? 1 : 0.5
        guard spent.lookups + 1 <= rate * Self.burstSeconds * share else { return false }
        spent.lookups += 1
        return true
    }

    /// - Parameter client: As in `beginLookup`. Nil if no client has asked.
    package mutating func note(
        _ address: LookupAddress, exists: Bool, client: IPAddress? = nil, now: Timestamp
    ) {
        (known[address], unknown[address]) = exists ? (now, nil) : (nil, now)
        guard let client else { return }
        if exists {
            spent.lookups = max(0, spent.lookups - 1 + Self.costOfKnown)
        } else {
            guesses[SessionCensus.network(of: client)] = (guessCount(of: client, now) + 1, now)
        }
    }

    private func guessCount(of client: IPAddress, _ now: Timestamp) -> Int {
        guesses[SessionCensus.network(of: client)].map { now < $0.at + Self.guessMemory ? $0.count : 0 } ?? 0
    }
}
