import Bounces
import MailValues
import MessageFormat
import QueueEngine
import Telemetry

/// The host and connection of an attempt, for events.
struct AttemptPlace: Sendable, Equatable {
    var host: String?
    var address: String?
    var tls: String?
    var tlsPolicy: String?
    var isReused = false
    /// Nil unless the attempt used an address of a pool.
    var source: IPAddress?
    /// Nil for mail to our own servers.
    var pool: String?

    /// - Parameter indices: the recipients that it is about, by place in the envelope.
    func event(
        _ kind: EventKind, _ envelope: Envelope, _ indices: [Int], _ reply: Reply, attempts: UInt32,
        bounceClass: BounceClass? = nil, now: Timestamp
    ) -> Event {
        let recipients = indices.map { envelope.shownAddress(of: envelope.recipients[$0]) }
        let to: Event.Value = recipients.count == 1 ? .text(recipients[0]) : .list(recipients)
        var event = Event(kind, at: now, message: envelope.id)
        event.add("from", .text(envelope.reversePath.description))
        event.add("to", to)
        event.add("rcpt_to", .list(recipients))
        event.add("host", host)
        event.add("address", address)
        if let source { event.add("source", .text(source.description)) }
        event.add("source_pool", pool)
        event.add("tls", tls)
        event.add("tls_policy", tlsPolicy)
        event.add("reply", .text(reply.eventText))
        event.add("attempt", .number(Int64(attempts)))
        event.add("age_ms", .number((now - envelope.acceptedAt).wholeMilliseconds))
        if let start = envelope.notBefore, start > envelope.acceptedAt {
            event.add("scheduled_ms", .number((start - envelope.acceptedAt).wholeMilliseconds))
        }
        if let bounceClass { event.add("class", .text(bounceClass.rawValue)) }
        if isReused { event.add("reused", .flag(true)) }
        guard !indices.contains(where: { envelope.isArchiveCopy($0) }) else {
            event.add("archive_copy", .flag(true))
            event.add("message_id", envelope.labels?.messageID)
            return event
        }
        envelope.describeLabels { event.add($0, $1) }
        if envelope.changesOwner {
            event.add(indices.map { envelope.eventPath(of: envelope.recipients[$0]) })
        } else if envelope.tenant != nil, let first = indices.first, envelope.recipients[first].isAliasTarget,
            let approach = envelope.recipients[first].approach, approach.sender == nil
        {
            event.add("forwarded", .flag(true))
        }
        return event
    }

    /// A line for each different outcome, with the recipients that met it.
    func lines(
        _ envelope: Envelope, _ results: [RecipientResult],
        _ progress: [(index: Int, progress: Recipient.Progress)],
        replies: ReplyCatalogue, now: Timestamp
    ) -> [[UInt8]] {
        struct Outcome: Hashable {
            var kind: EventKind
            var reply: Reply
            var host: String?
            var isArchiveCopy: Bool
        }
        var order: [Outcome] = []
        var indices: [Outcome: [Int]] = [:]
        for (result, (index, progress)) in zip(results, progress) {
            let kind: EventKind =
                switch progress.state {
                case .delivered: .delivery
                case .bounced: result.kind == .bounced ? .bounce : .expiration
                case .deleted: .deletion
                case .waiting: .deferral
                }
            let outcome = Outcome(
                kind: kind, reply: result.reply, host: result.host,
                isArchiveCopy: envelope.isArchiveCopy(index))
            if indices[outcome] == nil { order.append(outcome) }
            indices[outcome, default: []].append(index)
        }
        return order.map { outcome in
            let places = indices[outcome] ?? []
            let attempts = places.map { envelope.recipients[$0].progress.attempts + 1 }.max() ?? 1
            var place = self
            if outcome.host != host {
                // Said of another host than the last, or by ourselves.
                place = AttemptPlace(host: outcome.host, source: source, pool: pool)
            }
            let bounceClass: BounceClass? =
                switch outcome.kind {
                case .bounce: replies.bounceClass(of: outcome.reply)
                case .expiration: .expired
                default: nil
                }
            return place.event(
                outcome.kind, envelope, places, outcome.reply, attempts: attempts, bounceClass: bounceClass,
                now: now
            ).encoded()
        }
    }

    func reportEvent(
        _ report: NewMessage, about envelope: Envelope, _ recipients: [DeliveryReport.Recipient],
        now: Timestamp
    ) -> Event {
        var event = Event(.dsn, at: now, message: envelope.id)
        event.add("report", .text(report.envelope.id.description))
        let to = report.envelope.recipients[0].mailbox.description
        event.add("to", .text(to))
        event.add("rcpt_to", .list([to]))
        guard !envelope.hidesTargets else { return event }
        event.add("about", .list(recipients.map { "\($0.action.rawValue) \($0.mailbox)" }))
        return event
    }
}
