package import MailValues

// A restore has two notes for one key, and either can be the newer one.

extension Pacer {
    /// The earlier start of the warm-up, and counts that are at no time lower than either.
    package static func merged(note: [UInt8], _ other: [UInt8], now: Timestamp) -> [UInt8] {
        let lanes = [note, other].map { PaceLane(note: $0, ahead: 0, now: now) }
        let counts = Dictionary(lanes.flatMap(\.messages.all).map { ($0.period, $0) }) { $0.merged(with: $1) }
        var merged = PaceLane(warmSince: lanes.compactMap(\.warmSince).min())
        merged.messages = SlidingCounts(counts.values.sorted { $0.period < $1.period })
        return merged.note(ahead: 0)
    }
}

extension MemberCounts {
    /// The higher of each count. A note that cannot be read is left out.
    package static func merged(note: [UInt8], _ other: [UInt8], now: Timestamp) -> [UInt8] {
        guard var counts = MemberCounts(note: note, ahead: .zero, now: now) else { return other }
        guard let more = MemberCounts(note: other, ahead: .zero, now: now) else { return note }
        counts.merge(more, now: now)
        return counts.note(ahead: .zero)
    }
}
