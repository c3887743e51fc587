import MailValues

/// What one source address, or one tenant, has sent to one provider.
struct PaceLane: Sendable, Equatable {
    /// A rule that a reply has put in force.
    struct Restriction: Sendable, Equatable {
        var rule: ReplyRule
        var reply: Reply
        var until: Timestamp
    }

    /// Counts of shorter periods are not stored.
    static let storedPeriodShortest: Int64 = 60_000

    var messages = SlidingCounts()
    var openings = SlidingCounts()
    var connectionCount = 0
    /// When closed connections stop counting.
    var closings: [Timestamp] = []
    /// The first message, if the address is in warm-up.
    var warmSince: Timestamp?
    /// At most one for each rule.
    var restrictions: [Restriction] = []
    /// The replies that have matched each rule with a threshold, by its name.
    var matches: [String: SlidingCounts] = [:]
    /// For a tenant: one bit for each of its last recipients, set if the provider does not know the address.
    var unknownRecipients: UInt32 = 0
    var unknownKeptUntil: Timestamp?
    /// The store has a note for this lane.
    var isStored = false

    var hasLongMemory: Bool {
        warmSince != nil || messages.all.contains { $0.period >= Self.storedPeriodShortest }
    }

    func connections(at now: Timestamp) -> Int { connectionCount + closings.count { $0 > now } }

    func isIdle(at now: Timestamp) -> Bool {
        connections(at: now) == 0 && unknownKeptUntil ?? now <= now
            && !restrictions.contains { $0.until > now }
            && messages.isEmpty(at: now.milliseconds) && openings.isEmpty(at: now.milliseconds)
            && matches.values.allSatisfy { $0.isEmpty(at: now.milliseconds) }
    }

    /// Counts a reply that matches the rule. Returns whether the rule's threshold is reached.
    mutating func countMatch(of rule: ReplyRule, now: Timestamp) -> Bool {
        guard let threshold = rule.threshold else { return true }
        matches[rule.name, default: SlidingCounts()].add(at: now.milliseconds, for: [threshold])
        return matches[rule.name]?[threshold]?.count(at: now.milliseconds) ?? 0 >= threshold.count
    }
}

/// The stored form has decimal numbers. The first line is the start of the warm-up, or empty. Each further line is a
/// period, and then time and count of each bucket. Times are milliseconds since 1970.
extension PaceLane {
    /// - Parameter ahead: How far the wall clock is ahead of the pacer's clock, in milliseconds.
    func note(ahead: Int64) -> [UInt8] {
        let counts = messages.all.filter { $0.period >= Self.storedPeriodShortest }.map { count in
            ([count.period] + count.moved { $0 + ahead }.numbers).map(String.init).joined(separator: " ")
        }
        return Array(
            ([warmSince.map { "\($0.milliseconds + ahead)" } ?? ""] + counts).joined(separator: "\n").utf8)
    }

    /// What cannot be read is left out. A time in the future counts as now, because the clock was wrong.
    init(note: [UInt8], ahead: Int64, now: Timestamp) {
        let lines = StoredWord.lines(note).map { $0.compactMap(\.number).filter { $0 > 0 } }
        func time(_ stored: Int64) -> Int64 { min(stored - ahead, now.milliseconds) }
        self.init(warmSince: lines.first?.first.map { Timestamp(milliseconds: time($0)) }, isStored: true)
        messages = SlidingCounts(
            lines.dropFirst().filter { $0.count % 2 == 1 }.map {
                SlidingCount(period: $0[0], numbers: $0[1...]).moved(time)
            })
    }
}
