import MailValues
import Pacing
import QueueEngine

/// A kind of notes about what the node has done. A restore cannot undo that, so it keeps them.
struct KeptNotes: Sendable {
    static func all(now: Timestamp) -> [KeptNotes] {
        [
            KeptNotes(prefix: Array("idempotency/".utf8)),
            KeptNotes(prefix: Pacer.notePrefix) { Pacer.merged(note: $0, $1, now: now) },
            KeptNotes(prefix: MemberCounts.noteKey) { MemberCounts.merged(note: $0, $1, now: now) },
        ]
    }

    private static let notesPerCommit = 10_000

    let prefix: [UInt8]
    /// For a note that both stores have. Nil if the present one replaces the backup's.
    var merge: (@Sendable (_ present: [UInt8], _ saved: [UInt8]) -> [UInt8])?

    func copy(
        from present: any QueueStore, to restored: any QueueStore, commit: ([QueueChange]) throws -> Void
    ) throws {
        var saved: [[UInt8]: [UInt8]] = [:]
        if merge != nil {
            try restored.notes(under: prefix) { key, note in
                saved[key] = note
                return true
            }
        }
        var changes: [QueueChange] = []
        var failure: (any Error)?
        try present.notes(under: prefix) { key, note in
            changes.append(.note(key: key, value: saved[key].flatMap { merge?(note, $0) } ?? note))
            guard changes.count >= Self.notesPerCommit else { return true }
            do { try commit(exchange(&changes, with: [])) } catch { failure = error }
            return failure == nil
        }
        if let failure { throw failure }
        if !changes.isEmpty { try commit(changes) }
    }
}
