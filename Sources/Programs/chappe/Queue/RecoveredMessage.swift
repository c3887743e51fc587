import AdminProtocol
import QueueEngine

/// A message that a recovery holds, and what is known about it. It may be out of date, or a duplicate.
struct RecoveredMessage {
    /// Only proof leads to a deletion. After any other sign that the message was stopped, an operator decides.
    enum Verdict: Equatable {
        case release
        case delete(reason: String)
        case keep(reason: String)
    }

    /// Begins the reason of each deletion. A later sorting ignores these, because they say nothing about other copies.
    static let duplicatePrefix = "duplicate: "

    let entry: QueueEntry
    /// From all members, in any order. Some may be repeated.
    var events: [EventRecord] = []
    /// The same message in the queues of other members, by their names.
    var elsewhere: [String: QueueEntry] = [:]
    /// Each report about it is finished, or still queued.
    var hasAllReports = true
    /// It is one of several releases of a quarantined message to the same recipient.
    var isRepeatedRelease = false

    /// The ids of the reports that were made for its sender.
    var reports: Set<String> { Set(events(of: "dsn").compactMap { $0.fields["report"]?.description }) }

    var verdict: Verdict {
        let undelivered = entry.waiting.subtracting(recipients(in: events(of: "delivery")))
        if undelivered.isEmpty { return duplicate("already delivered") }
        if let member = elsewhere.filter({ $1.replaces(entry) }).keys.min() {
            return duplicate("queued on \(member)")
        }
        let failed = undelivered.intersection(recipients(in: events(of: "bounce", "expiration")))
        if !failed.isEmpty, !hasAllReports { return .keep(reason: "it failed, but the bounce may be lost") }
        if let move = events(of: "hold").first(where: { $0.operation == "quarantine" }), !failed.isEmpty {
            return .keep(reason: "it failed, and went to the quarantine as \(move.text("copies"))")
        }
        if failed == undelivered { return duplicate("already bounced") }
        if let stop { return .keep(reason: stop) }
        return isRepeatedRelease
            ? .keep(reason: "it was released from the quarantine more than once") : .release
    }

    /// A deletion or a hold that nothing has undone. A deletion may have been meant for another copy.
    private var stop: String? {
        let releases = events(of: "release").filter { $0.fields["still_held_by"] == nil }
        let deletions = events(of: "deletion").filter {
            $0.operation == "delete" && !$0.text("reason").hasPrefix(Self.duplicatePrefix)
        }
        if let deletion = deletions.last(after: releases + events(of: "deferral")) {
            return "deleted by \(deletion.author)"
        }
        let holds = events(of: "hold").filter {
            $0.operation == "hold" && !Envelope.Hold.recoveryOwners.contains($0.text("by"))
        }
        guard entry.otherOwners.isEmpty, let hold = holds.last(after: releases) else { return nil }
        return "held by \(hold.author)"
    }

    private func duplicate(_ reason: String) -> Verdict { .delete(reason: Self.duplicatePrefix + reason) }

    private func events(of kinds: String...) -> [EventRecord] { events.filter { kinds.contains($0.kind) } }

    private func recipients(in events: [EventRecord]) -> [String] { events.flatMap { $0.list("rcpt_to") } }
}

extension QueueEntry {
    /// The owners of the holds that the next releases remove, as far as they are those of a recovery.
    var leadingRecoveryOwners: [String] { owners.prefix(while: Envelope.Hold.recoveryOwners.contains) }

    fileprivate var otherOwners: [String] { owners.filter { !Envelope.Hold.recoveryOwners.contains($0) } }
    fileprivate var waiting: Set<String> { Set(recipients.filter { $0.state == .waiting }.map(\.address)) }
    private var owners: [String] { ((hold.map { [$0] } ?? []) + (otherHolds ?? [])).map(\.by) }

    /// † This is a strict order, so two members never both delete their copies. A copy that is being handed over may go away.
    fileprivate func replaces(_ other: QueueEntry) -> Bool {
        func rank(_ entry: QueueEntry) -> (Int, Int, Int) {
            (entry.otherOwners.count, entry.otherOwners == entry.owners ? 1 : 0, -entry.waiting.count)
        }
        return offeredTo == nil && rank(self) > rank(other)
    }
}

extension EventRecord {
    fileprivate var operation: String { text("operation") }
    fileprivate var author: String { "\(Caller.displayName(of: text("by"))): \(text("reason"))" }
    fileprivate func text(_ name: String) -> String { fields[name]?.description ?? "" }
}

extension [EventRecord] {
    /// The newest event, unless one of the others is newer.
    fileprivate func last(after others: [EventRecord]) -> EventRecord? {
        guard let time = compactMap(\.at).max(), !others.compactMap(\.at).contains(where: { $0 > time })
        else {
            return nil
        }
        return first { $0.at == time }
    }
}
