import AdminProtocol
import QueueEngine

/// A message that a recovery holds, and what is known about it. It may be out of date, or a duplicate.
struct RecoveredMessage {
    /// A deletion and a release both need evidence. Without it, an operator decides.
    enum Verdict: Equatable {
        case release(warning: String? = nil)
        case delete(reason: String)
        case keep(reason: String)
        /// Another member's copy must be dealt with first.
        case postpone(reason: String)
    }

    /// Begins the reason of each change. A later sorting ignores these, because no person has decided them.
    static let reasonPrefix = "queue sort: "

    let entry: QueueEntry
    /// This node's name. It decides between equal copies.
    var member = ""
    /// From all members, in any order. Some may be repeated.
    var events: [EventRecord] = []
    /// The same message in the queues of other members, by their names.
    var elsewhere: [String: QueueEntry] = [:]
    /// The event files show its reception, its creation or an attempt.
    var isInFiles = true
    /// Each report about it is finished, or still queued.
    var hasAllReports = true
    /// It is one of several releases of a quarantined message to the same recipient.
    var isRepeatedRelease = false

    /// The ids of the reports that were made for its sender.
    var reports: Set<String> { Set(events(of: "dsn").compactMap { $0.fields["report"]?.description }) }

    var verdict: Verdict {
        let undelivered = entry.waiting.subtracting(recipients(in: events(of: "delivery")))
        if undelivered.isEmpty { return .delete(reason: "already delivered") }
        if let verdictByCopies { return verdictByCopies }
        let failed = undelivered.intersection(recipients(in: events(of: "bounce", "expiration")))
        if !failed.isEmpty, !hasAllReports { return .keep(reason: "it failed, but the bounce may be lost") }
        if let move = events(of: "hold").first(where: { $0.operation == "quarantine" }), !failed.isEmpty {
            return .keep(reason: "it failed, and went to the quarantine as \(move.text("copies"))")
        }
        if failed == undelivered { return .delete(reason: "already bounced") }
        if let stop { return .keep(reason: stop) }
        if isRepeatedRelease { return .keep(reason: "it was released from the quarantine more than once") }
        guard isInFiles else {
            return .keep(reason: "the files lack its events, so it may have been delivered")
        }
        var warnings = entry.otherOwners.map { "it stays held by \(Caller.displayName(of: $0))" }
        if case let again = entry.waiting.count - undelivered.count, again > 0 {
            warnings.append("it is sent again to \(Wording.count(again, "recipient"))")
        }
        return .release(warning: warnings.isEmpty ? nil : warnings.joined(separator: "; "))
    }

    /// † Only a copy that no recovery holds replaces this one. No sorting deletes such a copy, so one always remains.
    private var verdictByCopies: Verdict? {
        let others = elsewhere.filter { $0.value.isReadable }.sorted { $0.key < $1.key }
        if let (name, other) = others.first(where: { $1.offeredTo == nil && !$1.isDoubtful }) {
            let lacks = entry.otherOwners.contains {
                $0 != Envelope.Hold.damageOwner && !other.owners.contains($0)
            }
            return lacks
                ? .keep(reason: "it is also queued on \(name), and lacks a hold there")
                : .delete(reason: "queued on \(name)")
        }
        if let (name, _) = others.first(where: { $1.offeredTo != nil }) {
            return .postpone(reason: "\(name) is handing it over")
        }
        return others.first { $1.rank(on: $0) > entry.rank(on: member) }.map {
            .postpone(reason: "it is also held on \($0.key)")
        }
    }

    /// Why the events forbid a release. A deletion is only reported, because it may have been meant for another copy.
    private var stop: String? {
        if events(of: "amendment").contains(where: { $0.operation == "erase-recipient" }) {
            return "a recipient was erased, and the others got a message with a new id"
        }
        let releases = events(of: "release").filter { !$0.isBySorting }
        if let split = releases.first(where: { !$0.list("copies").isEmpty }) {
            return "recipients were moved to \(split.text("copies"))"
        }
        let deletions = events(of: "deletion").filter { $0.operation == "delete" && !$0.isBySorting }
        if let deletion = deletions.last(notUndoneBy: releases.filter { $0.operation == "recover" }) {
            return "deleted by \(deletion.author)"
        }
        let holds = Dictionary(grouping: events(of: "hold").filter { $0.operation == "hold" }) {
            $0.text("by")
        }
        for (owner, holds) in holds.sorted(by: { $0.key < $1.key })
        where !Envelope.Hold.recoveryOwners.contains(owner) && !entry.owners.contains(owner) {
            if let hold = holds.last(notUndoneBy: releases.filter { $0.endsHold(of: owner) }) {
                return "held by \(hold.author)"
            }
        }
        return nil
    }

    private func events(of kinds: String...) -> [EventRecord] { events.filter { kinds.contains($0.kind) } }

    private func recipients(in events: [EventRecord]) -> [[UInt8]] {
        events.flatMap { $0.list("rcpt_to") }.map { Array($0.utf8) }
    }
}

extension QueueEntry {
    /// The owners of the holds that the next releases remove, as far as they are those of a recovery.
    var leadingRecoveryOwners: [String] { owners.prefix(while: Envelope.Hold.recoveryOwners.contains) }

    fileprivate var owners: [String] { ((hold.map { [$0] } ?? []) + (otherHolds ?? [])).map(\.by) }
    fileprivate var otherOwners: [String] { owners.filter { !Envelope.Hold.recoveryOwners.contains($0) } }
    fileprivate var isDoubtful: Bool { otherOwners != owners }
    fileprivate var isReadable: Bool { !owners.contains(Envelope.Hold.damageOwner) }

    /// As octets, because equal strings can be different mailboxes.
    fileprivate var waiting: Set<[UInt8]> {
        Set(recipients.filter { $0.state == .waiting }.map { Array($0.address.utf8) })
    }

    /// Of several doubtful copies, only the highest is released.
    fileprivate func rank(on member: String) -> (Int, Int, Int, String) {
        (isReadable ? 1 : 0, otherOwners.count, -waiting.count, member)
    }
}

extension EventRecord {
    fileprivate var operation: String { text("operation") }
    fileprivate var isBySorting: Bool { text("reason").hasPrefix(RecoveredMessage.reasonPrefix) }
    fileprivate var author: String { "\(Caller.displayName(of: text("by"))): \(text("reason"))" }
    fileprivate func text(_ name: String) -> String { fields[name]?.description ?? "" }

    /// A restore can lose the owner's hold. So while a recovery holds the message, only that owner's release counts.
    fileprivate func endsHold(of owner: String) -> Bool {
        let remaining = list("still_held_by")
        return !remaining.contains(owner)
            && (text("by") == owner || Envelope.Hold.recoveryOwners.isDisjoint(with: remaining))
    }
}

extension [EventRecord] {
    /// The newest event, unless a release is newer. A clock can go back, so there must also be a release for each event.
    fileprivate func last(notUndoneBy releases: [EventRecord]) -> EventRecord? {
        let (times, ends) = (Set(compactMap(\.at)), Set(releases.compactMap(\.at)))
        guard let time = times.max(), ends.count < times.count || ends.allSatisfy({ $0 <= time }) else {
            return nil
        }
        return first { $0.at == time }
    }
}
