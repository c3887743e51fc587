import MailValues
import QueueEngine
import RoutingPolicy

/// An address is accepted if one of its paths is open. A bounce for the others could go to a forged sender.
extension RecipientGroup {
    /// The Subject and From fields, for the list of the quarantine.
    typealias Headline = (subject: String, author: String)

    /// The same groups, in which no stopped recipient gets the message.
    ///
    /// - Parameter dropsSuppressed: If false, delivery gets the sender's suppressed recipients, and returns them.
    static func applying(
        _ stops: [Int: PathStop], to groups: [Self], _ headline: Headline, dropsSuppressed: Bool
    ) -> [Self] {
        guard !stops.isEmpty else { return groups }
        var parts: [Self] = []
        for group in groups {
            let byStop: [PathStop?: [Int]] = Dictionary(grouping: group.recipients) { stops[$0] }
            for recipients in byStop.values.sorted(by: { $0.lexicographicallyPrecedes($1) }) {
                var part = group
                part.recipients = recipients
                if let stop = stops[recipients[0]] {
                    part.stopCause = stop.cause
                    if dropsSuppressed || stop.cause != .suppressedRecipient { part.apply(stop, headline) }
                }
                parts.append(part)
            }
        }
        // The first part has the id that the client gets.
        let returned = parts.filter { $0.stopCause == .suppressedRecipient }
        return (parts.filter { $0.stopCause != .suppressedRecipient } + returned).sorted { $0.kind < $1.kind }
    }

    private mutating func apply(_ stop: PathStop, _ headline: Headline) {
        guard stop.isQuarantined else { return disposition = .discard(reason: stop.reason) }
        guard kind < .quarantined else { return }
        let record = QuarantineRecord(
            reason: stop.reason, score: 0, subject: headline.subject, author: headline.author,
            findings: [stop.cause == .blocked ? "sender.blocked" : "forward.stopped"])
        disposition = .quarantine(record)
        if let keeper, keeper != stop.owner {
            // Another owner's verdict: the forwarder must neither release its spam nor read its thresholds.
            if isSpam, stop.cause != .blocked { return }
            fields.removeAll { "\($0.name)" != "action" }
        }
        keeper = stop.owner
    }
}
