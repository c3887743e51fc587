import AdminProtocol
package import MailValues
import Telemetry

/// What one event about outgoing mail adds to the figures.
package struct CountedEvent: Sendable, Equatable {
    /// The other types of RFC 5965 §7.3 do not say that the recipient objects.
    private static let complaintTypes = ["abuse", "fraud"]
    private static let invalidClasses = ["invalid-recipient", "inactive-mailbox", "bad-domain"]

    package let at: Timestamp
    package var row: Row
    package var counts: Counts

    /// A quick test, for each line of the history.
    package static func isAttempt(_ line: [UInt8]) -> Bool {
        line.withUnsafeBytes { line in
            (EventLine.has(kind: "delivery", line) || EventLine.has(kind: "deferral", line)
                || EventLine.has(kind: "bounce", line) || EventLine.has(kind: "expiration", line))
                && EventLine.has(field: "source_pool", line)
        }
    }

    /// Is equal for the repetitions of a complaint or a bounce from another host. Nil for other lines.
    ///
    /// Whoever has a message can report it any number of times, and can name any recipient that its id does not name.
    package static func identity(ofReport line: [UInt8]) -> String? {
        let (isFeedback, isBounce) = line.withUnsafeBytes {
            (EventLine.has(kind: "feedback", $0), EventLine.has(kind: "asyncBounce", $0))
        }
        func text(_ name: StaticString) -> String { EventLine.text(name, in: line) ?? "" }
        guard isBounce || isFeedback && complaintTypes.contains(text("feedback_type")),
            EventLine.value("verified", in: line) == "true"
        else { return nil }
        let recipient = EventLine.value("recipient_verified", in: line) == "true" ? text("rcpt_to") : ""
        return "\(isFeedback) \(text("id")) \(recipient)"
    }

    package init?(_ line: [UInt8], providers: inout Providers) {
        func text(_ name: StaticString, longest: Int = FigureReader.textOctetsLongest) -> String {
            EventLine.text(name, in: line).map { $0.utf8.count <= longest ? $0 : Row.other } ?? ""
        }
        func number(_ name: StaticString) -> Int {
            EventLine.value(name, in: line).flatMap { Int($0) }.map { max($0, 0) } ?? 0
        }
        guard let moment = Moment(EventLine.timeText(of: line)) else { return nil }
        let (kind, recipients) = (EventLine.kind(of: line), EventLine.count(of: "rcpt_to", in: line))
        switch kind {
        case .delivery?:
            counts = Counts(sent: recipients, afterMilliseconds: number("age_ms") - number("scheduled_ms"))
        case .deferral?: counts = Counts(.deferred, recipients)
        case .bounce?, .expiration?: counts = Counts(.bounced, recipients)
        case .asyncBounce?: counts = Counts(.bouncedLater, 1)
        case .feedback?: counts = Counts(.complaints, 1)
        default: return nil
        }
        if kind != .delivery, Self.invalidClasses.contains(text("class")) {
            counts[.invalid] = counts[.bounced] + counts[.bouncedLater]
        }
        let domain = text("rcpt_to", longest: .max).withOctets {
            String(decoding: $0[(($0.lastIndex(of: 0x40) ?? -1) + 1)...], as: UTF8.self).lowercased()
        }
        at = moment.timestamp
        row = Row(
            mailing: text("mailing"),
            provider: providers.name(host: EventLine.text("host", in: line), domain: domain),
            pool: text("source_pool"), address: text("source"),
            reply: kind == .delivery ? "" : Row.general(text("reply", longest: .max)))
    }
}
