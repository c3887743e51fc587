package import AdminProtocol
import MailValues

/// How often each finding occurred, and how often its message turned out to be good: what `chappe rules top` shows.
package struct RuleOutcomes: Codable, Sendable, Equatable {
    package struct Counts: Codable, Sendable, Equatable {
        package var hits = 0
        /// From the quarantine.
        package var released = 0
        package var answered = 0
        /// By an allow entry.
        package var allowed = 0

        package var good: Int { released + answered + allowed }
    }

    package var schema = AdminAPI.schema
    package var since: Moment
    package var messages = 0
    package var rules: [String: Counts] = [:]
    package var unanswered: [String: String] = [:]

    init(since: Timestamp) { self.since = Moment(since) }

    mutating func add(_ other: RuleOutcomes) {
        // Another member's figures must not overflow.
        func bounded(_ count: Int) -> Int { min(max(count, 0), 1 << 50) }
        since = min(since, other.since)
        messages += bounded(other.messages)
        for (name, more) in other.rules {
            let counts = rules[name] ?? Counts()
            rules[name] = Counts(
                hits: counts.hits + bounded(more.hits), released: counts.released + bounded(more.released),
                answered: counts.answered + bounded(more.answered),
                allowed: counts.allowed + bounded(more.allowed))
        }
    }
}
