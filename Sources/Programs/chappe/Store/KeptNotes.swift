import Pacing
import QueueEngine

/// A kind of notes about what the node has done. A restore cannot undo that, so it keeps them.
struct KeptNotes: Sendable {
    static let all = [
        KeptNotes(prefix: Array("idempotency/".utf8)),
        KeptNotes(prefix: Pacer.notePrefix, merge: withEarlierWarmUp),
        KeptNotes(prefix: MemberCounts.noteKey),
    ]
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

    /// The first line is the start of the warm-up. A node that has run with an empty store has begun it again.
    @Sendable private static func withEarlierWarmUp(present: [UInt8], saved: [UInt8]) -> [UInt8] {
        let lines = [present, saved].map { note in note.prefix { $0 != 0x0A } }
        let starts = lines.compactMap { Int64(String(decoding: $0, as: UTF8.self)) }
        guard let start = starts.min() else { return present }
        return Array("\(start)".utf8) + present.dropFirst(lines[0].count)
    }
}
