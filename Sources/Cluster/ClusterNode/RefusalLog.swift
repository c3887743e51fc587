import MailValues

/// Reports refusals with sender and reason: the first at once, later ones periodically with a count.
///
/// Otherwise a peer could fill the disk with events by sending invalid frames.
struct RefusalLog {
    private struct Key: Hashable {
        var bearer: NodeID
        var reason: String
    }

    private struct Entry {
        var toldAt: Uptime
        var untold: UInt64 = 0
    }

    static let pause: Duration = .seconds(60)
    /// The limit on pairs of member and reason. Further pairs appear only in the metrics.
    private static let entriesMost = 4096

    private var entries: [Key: Entry] = [:]

    /// The number of refusals to report now, including this one; nil if no report is due.
    mutating func count(_ reason: String, of bearer: NodeID, now: Uptime) -> UInt64? {
        let key = Key(bearer: bearer, reason: reason)
        guard var entry = entries[key] else {
            guard entries.count < Self.entriesMost else { return nil }
            entries[key] = Entry(toldAt: now)
            return 1
        }
        entry.untold += 1
        guard now - entry.toldAt >= Self.pause else {
            entries[key] = entry
            return nil
        }
        entries[key] = Entry(toldAt: now)
        return entry.untold
    }
}
